package sfo.testing;

import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import sfo.protocol.control.Views.NicView;
import sfo.protocol.control.Views.PluginView;
import sfo.protocol.control.Views.SurveyView;
import sfo.protocol.events.SagaEvent.UndoRequested;
import sfo.protocol.model.AutoService;
import sfo.protocol.model.AutoService.Kind;
import sfo.protocol.model.AutoService.Retention;
import sfo.protocol.model.AutoService.Selection;
import sfo.protocol.model.Claim;
import sfo.protocol.model.FailoverInterface;
import sfo.protocol.model.Feature;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Lease;
import sfo.protocol.model.ManagedDrbd.Survey;
import sfo.protocol.model.MirrorState;
import sfo.protocol.model.Share;
import sfo.protocol.model.Volume;
import sfo.protocol.peer.GroupMessage.Acknowledge;
import sfo.protocol.peer.GroupMessage.Beat;

/** Builds the protocol's records from the fields that most tests care about. The others are empty. */
public final class Make {
    private Make() {}

    public static AutoService autoService(
            String name,
            Kind kind,
            String volume,
            String schedule,
            String zone,
            Retention retention,
            String path,
            String destination,
            boolean deletes,
            Selection selection,
            boolean enabled,
            Instant since) {
        return new AutoService(
                name,
                kind,
                volume,
                schedule,
                zone,
                retention,
                path,
                destination,
                deletes,
                selection,
                enabled,
                since,
                Optional.empty(),
                Optional.empty());
    }

    public static GroupDefinition groupDefinition(
            String name,
            long version,
            String home,
            List<String> members,
            List<FailoverInterface> interfaces,
            List<Volume> volumes,
            List<Share> shares,
            Optional<Lease> lease) {
        return new GroupDefinition(
                name,
                version,
                home,
                members,
                interfaces,
                volumes,
                shares,
                lease,
                List.of(),
                Optional.empty(),
                List.of(),
                List.of(),
                List.of(),
                List.of(),
                Optional.empty(),
                List.of(),
                List.of(),
                0,
                List.of(),
                Optional.empty(),
                Optional.empty(),
                List.of(),
                Optional.empty(),
                Optional.empty(),
                List.of());
    }

    public static Survey survey(String address, long bytes, List<Integer> minors, List<Integer> ports) {
        return new Survey(address, bytes, minors, ports, 0, false, 0, Optional.empty());
    }

    public static UndoRequested undoRequested(long ordinal, String to, String user, String reason, Instant at) {
        return new UndoRequested(ordinal, to, user, reason, at, false, false);
    }

    public static SurveyView surveyView(
            String appliance, List<NicView> nics, List<PluginView> plugins, boolean witness, List<String> peers) {
        return new SurveyView(appliance, nics, plugins, witness, peers, List.of(), Feature.supported());
    }

    public static SurveyView surveyView(String appliance, List<NicView> nics, List<PluginView> plugins) {
        return new SurveyView(appliance, nics, plugins, false, List.of(), List.of(), Feature.supported());
    }

    public static Beat beat(
            String from,
            String group,
            String boot,
            long definitionVersion,
            Claim claim,
            boolean serving,
            boolean standingBy,
            List<MirrorState> mirrors,
            List<String> connections,
            String mark,
            Map<String, String> heard,
            boolean abstains) {
        return new Beat(
                from,
                group,
                boot,
                definitionVersion,
                claim,
                serving,
                standingBy,
                mirrors,
                connections,
                mark,
                heard,
                abstains,
                false,
                "",
                "",
                Optional.empty(),
                Optional.empty(),
                List.of(),
                List.of(),
                false,
                Optional.empty(),
                Optional.empty());
    }

    public static Acknowledge acknowledge(String from, String group, Claim proposed, Claim highest) {
        return new Acknowledge(from, group, proposed, highest, Optional.empty(), "");
    }
}
