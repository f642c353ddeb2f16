package sfo.protocol.control;

import java.util.List;

/**
 * A client of a group. What its server does not report is empty.
 *
 * @param protocol SMB, NFS or iSCSI
 * @param user the account of an SMB session, or the name of an initiator
 * @param resources the shares or the target that it uses
 */
public record ConnectedClient(String protocol, String address, String user, List<String> resources) {
    public ConnectedClient {
        resources = List.copyOf(resources);
    }
}
