package sfo.agent.demo;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.Test;

class DemoInputTest {
    @Test
    void quotesKeepArgumentsTogether() {
        assertThat(DemoInput.arguments("  failover\t--reason \"a's power\" --comment='<b>\"x\"</b>' '' "))
                .containsExactly("failover", "--reason", "a's power", "--comment=<b>\"x\"</b>", "");
        assertThat(DemoInput.arguments("   ")).isEmpty();
    }

    @Test
    void anOpenQuoteIsAnError() {
        assertThatThrownBy(() -> DemoInput.arguments("undo --reason \"a is")).hasMessage("The closing \" is missing.");
    }
}
