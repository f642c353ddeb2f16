package sfo.protocol.model;

import java.util.List;
import java.util.Map;

/**
 * The payload of a config backup: the configuration that a peer needs to take over from this appliance.
 *
 * @param claims this appliance's claims, by group name
 * @param files small text files that adapters need on the peer, by name
 */
public record Inventory(
        String appliance, List<GroupDefinition> groups, Map<String, Claim> claims, Map<String, String> files) {}
