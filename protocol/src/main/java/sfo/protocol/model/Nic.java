package sfo.protocol.model;

/** The network device that carries a failover interface on one member. */
public record Nic(String device, Use use) {
    public enum Use {
        /** A macvlan on top of the device, which the host keeps using. */
        SHARED,
        /** The device itself moves into the group's network namespace. Refused if it is in use. */
        SPARE
    }

    public Nic {
        Names.device(device);
    }
}
