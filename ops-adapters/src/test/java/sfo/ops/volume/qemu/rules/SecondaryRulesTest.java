package sfo.ops.volume.qemu.rules;

import static org.assertj.core.api.Assertions.assertThat;
import static sfo.ops.volume.qemu.rules.Effects.effects;

import java.time.Instant;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import sfo.ops.Samples;
import sfo.ops.volume.state.MirrorRecord;
import sfo.protocol.model.MirrorState.Role;
import sfo.protocol.model.MirrorState.Sync;
import sfo.protocol.model.Volume;

class SecondaryRulesTest {
    @Test
    void forgetsTheSessionBeforeItRestoresTheOlderCopyAndDropsItLast() {
        MirrorRecord resyncing = MirrorRecord.fresh("g1", Samples.volume("tank", 64 << 20, Volume.FileSystem.EXT4))
                .linked("session", "base", Optional.empty())
                .was(Role.SECONDARY, Sync.INCONSISTENT, Instant.EPOCH, "earlier boot");
        CopyFacts facts = new CopyFacts(resyncing, Instant.MAX, "boot", Instant.EPOCH, true, false);
        MirrorRecord unlinked = resyncing.linked("", ExportName.UNKNOWN_BASE, Optional.empty());
        MirrorRecord outdated = unlinked.was(Role.SECONDARY, Sync.OUTDATED, Instant.EPOCH, "earlier boot");

        assertThat(effects(SecondaryRules.restoreOlderCopy(facts, true)))
                .containsExactly(unlinked, Command.Kind.RESTORE_OLDER_COPY, outdated, Command.Kind.DROP_OLDER_COPY);
        assertThat(effects(SecondaryRules.restoreOlderCopy(facts, false))).isEmpty();
    }
}
