package sfo.protocol.model;

import java.net.InetAddress;

/** A static route in the group's network namespace. The default route is specified as a gateway instead. */
public record Route(Cidr to, InetAddress via) {}
