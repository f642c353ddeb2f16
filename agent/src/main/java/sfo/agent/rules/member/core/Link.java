package sfo.agent.rules.member.core;

import sfo.protocol.model.Volume;

/** One connection of a volume's mirror, by the name in its state. */
public record Link(Volume volume, String name) {}
