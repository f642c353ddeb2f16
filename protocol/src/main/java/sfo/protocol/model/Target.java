package sfo.protocol.model;

/** The export on which a secondary receives writes: its host, TCP port and name. The name contains the claim. */
public record Target(String volume, String host, int port, String export) {}
