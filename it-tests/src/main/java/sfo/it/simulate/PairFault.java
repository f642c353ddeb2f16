package sfo.it.simulate;

import sfo.agent.rules.member.core.Stopping;

/**
 * Faults after which a pair with a tie-breaker must be served without a command. After each, a member with current data
 * reaches the clients, and either reaches the share or has its peer's goodbye.
 */
enum PairFault {
    ACTIVE_LOSES_POWER,
    ACTIVE_IS_ISOLATED,
    STANDBY_LOSES_POWER,
    PARTITION,
    ACTIVE_IS_NOT_HEARD,
    STANDBY_IS_NOT_HEARD,
    /** Held writes make the active appliance win while it still hears its standby. */
    ACTIVE_IS_NOT_HEARD_AND_THE_MIRROR_BREAKS,
    STANDBY_SHUTS_DOWN,
    STANDBY_LOSES_THE_SHARE_AND_THEN_POWER,
    STANDBY_LOSES_THE_SHARE_AND_SHUTS_DOWN,
    SHARE_HANGS_AS_THE_STANDBY_SHUTS_DOWN,
    SHARE_FAILS_AND_THEN_THE_STANDBY;

    /** Longer than a request to the share can wait. */
    private static final long NOTICED = 20_000;

    /** Makes a fault of the share last for a minute. */
    private static final int LONG = 300;

    boolean mustStayOnTheActiveAppliance() {
        return this != ACTIVE_LOSES_POWER && this != ACTIVE_IS_ISOLATED;
    }

    void inject(World world, Participant active, Participant standby) {
        world.log("-- " + this);
        switch (this) {
            case ACTIVE_LOSES_POWER -> active.node.powerCut();
            case ACTIVE_IS_ISOLATED -> world.network.isolate(active.number, world.nodes.size());
            case STANDBY_LOSES_POWER -> standby.node.powerCut();
            case PARTITION -> world.network.cutApart(active.number, standby.number);
            case ACTIVE_IS_NOT_HEARD -> silence(world, active, standby);
            case STANDBY_IS_NOT_HEARD -> silence(world, standby, active);
            case ACTIVE_IS_NOT_HEARD_AND_THE_MIRROR_BREAKS -> {
                silence(world, active, standby);
                world.network.cut(Network.STORAGE, standby.number, active.number);
            }
            case STANDBY_SHUTS_DOWN -> standby.node.stop(Stopping.SYSTEM);
            case STANDBY_LOSES_THE_SHARE_AND_THEN_POWER -> {
                loseShare(world, NOTICED, standby);
                standby.node.powerCut();
            }
            case STANDBY_LOSES_THE_SHARE_AND_SHUTS_DOWN -> {
                loseShare(world, NOTICED, standby);
                standby.node.stop(Stopping.SYSTEM);
            }
            case SHARE_HANGS_AS_THE_STANDBY_SHUTS_DOWN -> {
                loseShare(world, 0, active, standby);
                standby.node.stop(Stopping.SYSTEM);
            }
            case SHARE_FAILS_AND_THEN_THE_STANDBY -> {
                loseShare(world, NOTICED, active, standby);
                standby.node.powerCut();
            }
        }
    }

    private static void silence(World world, Participant from, Participant to) {
        for (int network = 0; network < Network.COUNT; network++) {
            world.network.cut(network, from.number, to.number);
        }
    }

    private static void loseShare(World world, long millis, Participant... members) {
        for (Participant member : members) {
            world.share.inject(member, SimulatedShare.Fault.UNREACHABLE, LONG);
        }
        world.runUntil(world.now() + millis);
    }
}
