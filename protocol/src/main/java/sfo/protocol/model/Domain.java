package sfo.protocol.model;

import java.util.List;
import java.util.Locale;

/**
 * The Active Directory domain of a group's SMB server. The machine account is stored on the volume, not here.
 *
 * @param realm the Kerberos realm, such as {@code CORP.EXAMPLE.COM}
 * @param workgroup the short domain name that prefixes user names, such as {@code CORP}
 * @param nameServers the domain's DNS servers, as reached from the group's network namespace; resolv.conf(5) allows
 *     three
 */
public record Domain(String realm, String workgroup, List<String> nameServers) {
    /** The plugin name under which surveys report the prerequisites of a domain member. */
    public static final String PLUGIN = "DomainMember";

    public Domain {
        if (!realm.matches("(?=.{1,253}$)[A-Za-z0-9][A-Za-z0-9-]*(\\.[A-Za-z0-9-]+)+")) {
            throw new Invalid("realm", realm, "the domain's DNS name, such as corp.example.com");
        }
        if (!workgroup.matches("[A-Za-z0-9][A-Za-z0-9_-]{0,14}")) {
            throw new Invalid(
                    "workgroup",
                    workgroup,
                    "the domain's NetBIOS name, at most 15 letters and digits; set it with --workgroup");
        }
        if (nameServers.isEmpty() || nameServers.size() > 3) {
            throw new Invalid(
                    "name servers", String.join(", ", nameServers), "one to three addresses; set them with --dns");
        }
        nameServers.forEach(address -> Cidr.literal("name server", address));
        realm = realm.toUpperCase(Locale.ROOT);
        workgroup = workgroup.toUpperCase(Locale.ROOT);
        nameServers = List.copyOf(nameServers);
    }
}
