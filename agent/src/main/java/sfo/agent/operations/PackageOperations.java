package sfo.agent.operations;

import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import sfo.protocol.control.Answer;
import sfo.protocol.control.Requests;

/** Installs and removes the distribution packages of plugins on this appliance. */
public interface PackageOperations {
    enum Action {
        INSTALL,
        REMOVE
    }

    /**
     * The planned effect of an installation or removal.
     *
     * @param packages the plugin's own packages that change
     * @param alsoInstalled other packages that apt would install or upgrade
     * @param alsoRemoved other packages that apt would remove
     * @param kept the plugin's packages that a removal leaves, each with the reason
     */
    record Change(
            Action action,
            String plugin,
            List<String> packages,
            List<String> alsoInstalled,
            List<String> alsoRemoved,
            Map<String, String> kept) {}

    /** Changes nothing. Unless it is a refusal, the answer's body is a {@link Change}. */
    CompletionStage<Answer> preview(Action action, String plugin);

    /** Applies a confirmed change. Refuses it if a new preview differs from the confirmed one. */
    CompletionStage<Answer> apply(Change confirmed, Requests.Operator operator);
}
