package sfo.protocol.model;

import java.util.List;
import java.util.Locale;

/**
 * The Active Directory of which a group's SMB server is a member. Its machine account is no part of this: that lies on the volume.
 *
 * @param realm as Kerberos has it, such as {@code CORP.EXAMPLE.COM}
 * @param workgroup its short name, which stands before those of its users, such as {@code CORP}
 * @param nameServers addresses of those that know its controllers, as the group host reaches them; resolv.conf(5) takes three
 */
public record Domain(String realm, String workgroup, List<String> nameServers) {
    /** By this name surveys say what a member of one lacks. */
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
