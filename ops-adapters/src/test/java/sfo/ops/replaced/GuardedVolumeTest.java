package sfo.ops.replaced;

import java.nio.file.Path;
import sfo.ops.Sandbox;
import sfo.ops.server.GroupServers;
import sfo.ops.share.ServerHost;

/** A base class that provides a real file system, a group's network namespace and one agent's restore guards. */
abstract class GuardedVolumeTest extends Sandbox {
    final ServerHost host = new ServerHost(this, "mkfs.ext4");
    final Path tank = mountNew("tank", "ext4 -m 0", 128);
    final GroupServers servers = host.servers("run");
    RestoreGuards guards = newGuards();

    final RestoreGuards newGuards() {
        RestoreGuards created = new RestoreGuards(EXEC, servers, dir.resolve("run/restore"), (group, volume) -> tank);
        atEnd(created::close);
        return created;
    }
}
