package sfo.agent.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Checks that NMC command syntax is accepted. */
class AliasesTest {
    @ParameterizedTest
    @CsvSource({
        "create group simple-failover g1, group create g1",
        "create group simple-failover -h, group create -h",
        "create group simple-failover, group create",
        "setup group simple-failover g1 failover, failover g1",
        "setup group simple-failover g1 failover -m, failover g1 -m",
        "setup group simple-failover g1 failover -m 02:77:00:00:01:00 -y, failover g1 -m 02:77:00:00:01:00 -y",
        "setup group simple-failover g1 undo-failover, undo g1",
        "setup group simple-failover undo-failover, undo",
        "setup group simple-failover failover -h, failover -h",
        "setup group simple-failover g1 destroy -y, group destroy g1 -y",
        "setup group simple-failover g1 property -m auto, group set g1 -m auto",
        "show group, status",
        "show group -v, status -v",
        "show group simple-failover, status",
        "show group simple-failover -v, status -v",
        "show group simple-failover g1 -v, group show g1 -v",
        "create auto-cdp g1/tank --size 1G, volume create g1/tank --size 1G",
        "setup auto-cdp tank enable, volume enable tank",
        "setup auto-cdp tank disable, volume disable tank",
        "setup auto-cdp tank destroy, volume destroy tank",
        "show auto-cdp, volume show",
        "show auto-cdp tank -v, volume show tank -v",
        "create auto-snap g1 nightly --keep 7, job create --snap g1 nightly --keep 7",
        "create auto-scrub -h, job create --scrub -h",
        "create auto-sync -h, job create --sync -h",
        "create auto-tier -h, job create --tier -h",
        "show auto-snap, job list --snap",
        "show auto-scrub weekly -v, job show weekly -v",
        "setup auto-snap nightly run, job run nightly",
        "setup auto-scrub weekly enable, job enable weekly",
        "setup auto-sync offsite disable, job disable offsite",
        "setup auto-tier cold destroy -y, job destroy cold -y",
        "show auto-sync, job list --sync",
        "show auto-tier --json, job list --tier --json",
        "setup group simple-failover g1 add-appliance c --nic eth0, group add g1 c --nic eth0",
        "setup group simple-failover g1 remove-appliance c, group remove g1 c",
        "show plugin, plugin list",
        "show plugin installed, plugin list",
        "show appliance checkpoint g1, checkpoint show g1",
    })
    void rewritesNmcSyntax(String typed, String verb) {
        assertThat(Aliases.rewrite(List.of(typed.split(" ", -1)))).containsExactly(verb.split(" ", -1));
    }

    @ParameterizedTest
    @CsvSource({"status", "failover g1", "group create g1", "setup group simple-failover g1 frobnicate", "show volume x"
    })
    void leavesOtherArgumentsUnchanged(String typed) {
        assertThat(Aliases.rewrite(List.of(typed.split(" ", -1)))).containsExactly(typed.split(" ", -1));
    }
}
