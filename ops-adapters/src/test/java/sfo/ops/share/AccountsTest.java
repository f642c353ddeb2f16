package sfo.ops.share;

import static org.assertj.core.api.Assertions.assertThat;
import static sfo.ops.Sandbox.call;

import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;
import sfo.ops.exec.Exec;
import sfo.testing.HostTest;

class AccountsTest {
    @Test
    @HostTest
    void resolvesOnlyKnownAccounts() throws Exception {
        Set<String> names = Set.of("user root", "user nobody-of-this-name", "group root", "group -x", "user 0");
        assertThat(new Accounts(new Exec()).numbers(names, call()))
                .isEqualTo(Map.of("user root", 0L, "group root", 0L));
        assertThat(new Accounts(new Exec()).numbers(Set.of(), call())).isEmpty();
    }
}
