package sfo.agent.rules.member.core;

import sfo.protocol.model.Volume;

/** One connection of a volume's mirror, identified by the link name in the mirror's state. */
public record Link(Volume volume, String name) {}
