package sfo.agent.boot;

import java.time.Clock;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import sfo.agent.join.JoinService;
import sfo.agent.join.Renewals;
import sfo.agent.membership.Introductions;
import sfo.agent.membership.PeerEndpoint;
import sfo.agent.runtime.AgentContext;
import sfo.agent.runtime.Part;
import sfo.config.load.Settings;

/**
 * Exchanges introductions with the peers. On the appliance that has the CA's key, it also redeems join tokens and
 * renews certificates.
 */
final class JoinPart implements Part {
    private final List<PeerEndpoint<?>> endpoints = new ArrayList<>();
    private Optional<JoinService> service = Optional.empty();

    @Override
    public void open(AgentContext agent) {
        Renewals renewals = new Renewals(agent.settings(), agent.helloClient());
        endpoints.addAll(List.of(renewals.endpoint(), renewals.webEndpoint()));
        Settings.Joining joining = agent.settings().joining();

        Introductions introductions = new Introductions(agent.peerRegistry(), agent.helloClient());
        agent.hellos().add(introductions::sighted);
        endpoints.add(introductions.endpoint());
        if (joining.authorityKey().isPresent()) {
            service = Optional.of(JoinService.start(agent.peerRegistry(), Clock.systemUTC()));
        }
    }

    /** The join service; empty unless this appliance issues tokens. */
    Optional<JoinService> service() {
        return service;
    }

    @Override
    public List<PeerEndpoint<?>> endpoints() {
        return endpoints;
    }

    @Override
    public void close() {
        service.ifPresent(JoinService::close);
    }
}
