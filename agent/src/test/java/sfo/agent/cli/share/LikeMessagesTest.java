package sfo.agent.cli.share;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class LikeMessagesTest {
    private static List<String> lines(boolean all) {
        LikeMessages messages = new LikeMessages();
        for (int i = 0; i < 300; i++) {
            messages.add("s" + i, "Clients also reach /srv/" + i + ".");
            messages.add("s" + i, "Everyone can connect.");
        }
        messages.add("odd", "Something else.");
        List<String> lines = new ArrayList<>();
        messages.forEach(all, (shares, text) -> lines.add(shares + ": " + text));
        return lines;
    }

    @Test
    void shortensSeriesButKeepsEveryKind() {
        assertThat(lines(false))
                .hasSize(6)
                .allMatch(line -> line.length() < 80)
                .anyMatch(line -> line.startsWith("odd"));
    }

    @Test
    void listsEverythingOnRequest() {
        assertThat(lines(true))
                .hasSize(302)
                .filteredOn(line -> line.contains("s299"))
                .hasSize(2);
    }
}
