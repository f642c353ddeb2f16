package sfo.agent.rules;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.function.Consumer;
import sfo.protocol.control.Answer;
import sfo.protocol.control.ExitCode;
import sfo.protocol.model.Reason;

/** Asserts that a message contains the facts an operator needs, without depending on its exact wording. */
public final class Says {
    private Says() {}

    /** @param named commands and options that the remedy must contain, and values that the text must contain */
    public static Consumer<Reason> reason(String code, Reason.Weight weight, String... named) {
        return reason -> {
            assertThat(reason.code()).isEqualTo(code);
            assertThat(reason.weight()).isEqualTo(weight);
            for (String part : named) {
                boolean command = part.matches("(on \\S+, run: |sfo |--).*");
                assertThat(command ? reason.mend() : reason.text()).contains(part);
            }
        };
    }

    /** An answer without reasons. */
    public static Consumer<Answer> answer(ExitCode exit, String... named) {
        return answer -> {
            assertThat(answer.exit()).isEqualTo(exit);
            assertThat(answer.text()).contains(named);
            assertThat(answer.reasons()).isEmpty();
        };
    }

    /** Expects a refusal that has no reasons and says "No changes were made". */
    public static Consumer<Answer> refusal(String... named) {
        return answer(ExitCode.REFUSED, named)
                .andThen(answer -> assertThat(answer.text()).contains("No changes were made"));
    }

    /** Expects a refusal that has exactly one blocking reason and says "No changes were made". */
    public static Consumer<Answer> refusedFor(String code, String... named) {
        return answer -> {
            assertThat(answer.exit()).isEqualTo(ExitCode.REFUSED);
            assertThat(answer.text()).contains("No changes were made");
            assertThat(answer.reasons()).satisfiesExactly(reason(code, Reason.Weight.BLOCKS, named));
        };
    }

    public static Consumer<String> text(String... named) {
        return text -> assertThat(text).contains(named);
    }
}
