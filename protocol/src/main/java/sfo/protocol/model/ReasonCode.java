package sfo.protocol.model;

import java.util.List;
import java.util.function.Predicate;
import java.util.stream.Stream;
import sfo.protocol.model.Reason.Weight;

/**
 * The catalogue of the codes in {@link Reason#code}, from which the manual's reason code page is generated. Causes and
 * remedies are Markdown, with links relative to the manual. A newer peer may send a code that is not listed here.
 */
public enum ReasonCode {
    ADDRESS_ANSWERS(
            Area.LIVENESS,
            "A host answers on the failover address",
            "Power the old appliance off, or remove the duplicate address",
            Weight.BLOCKS),
    AUTO_FAILOVER_STOPPED(
            Area.LIVENESS,
            "[Automatic failover](../operate/automatic-failover.md) has stopped after a failed attempt or repeated failovers",
            "Fix the cause, then run `sfo group set GROUP --auto-failover on`",
            Weight.WARNS),
    AUTO_FAILOVER_UNAVAILABLE(
            Area.LIVENESS,
            "No automatic failover can start, because the [tie-breaker](../operate/tiebreaker.md) is unavailable or the group does not use the [replica vote](../operate/automatic-failover.md#the-replica-vote)",
            "Check the tie-breaker's server. Start every voter",
            Weight.WARNS),
    TIEBREAKER_UNUSABLE(
            Area.LIVENESS,
            "A share failed its test as a [tie-breaker](../operate/tiebreaker.md#choosing-a-share)",
            "Correct the share or the credentials, or choose another share",
            Weight.BLOCKS),
    AUTO_FAILOVER_UNSAFE(
            Area.LIVENESS,
            "Automatic failover is on, but a member has neither a lease nor a fence device to rely on",
            "Configure the fence device, or set a lease",
            Weight.BLOCKS,
            Weight.WARNS),
    DEATH_UNPROVED(
            Area.LIVENESS,
            "No channel can confirm that the peer is down",
            "Check local cables and the `witnesses` setting. Use `--override` if the peer is off",
            Weight.BLOCKS),
    DISK_UNGUARDED(
            Area.LIVENESS,
            "An unreachable member may still be using a shared disk",
            "Configure a fence device. If the member is off, fail over with `--override` or resume with `--reason`",
            Weight.BLOCKS),
    FENCE_FAILED(
            Area.LIVENESS,
            "The fence device did not confirm the power-off, and no lease can replace it",
            "Power the peer off manually, then use `--override`",
            Weight.BLOCKS),
    FENCE_SILENT(
            Area.LIVENESS,
            "The fence device does not answer a status query. Only a warning if the lease can replace it",
            "Check the device, its settings and `sfo plugin list`",
            Weight.BLOCKS,
            Weight.WARNS),
    FENCE_WRONG(
            Area.LIVENESS,
            "The device reports \"off\" for a responding peer",
            "Correct the settings; they name another machine",
            Weight.BLOCKS),
    LEASE_EXTENDED(
            Area.LIVENESS,
            "The agent of the active appliance has stopped in order, and that appliance may serve without it for a minute",
            "Start that agent, or wait for the time shown; use `--override` if that appliance is off",
            Weight.BLOCKS,
            Weight.WARNS),
    LEASE_UNKNOWN(
            Area.LIVENESS,
            "The active appliance never reported that the lease applies to its current claim",
            "Use `--override` if that appliance is off",
            Weight.BLOCKS),
    LOOK_FAILED(
            Area.LIVENESS,
            "The pre-flight checks could not run",
            "Retry. Check the host's load and the log",
            Weight.BLOCKS),
    NO_FENCE(
            Area.LIVENESS,
            "`--fence` was given, but the peer has no fence device",
            "Configure one, or power the peer off manually",
            Weight.BLOCKS),
    PORT_BLOCKED(
            Area.LIVENESS,
            "A peer answers pings, but no new connection to its agent or to a mirror's port",
            "Open the [ports](../operate/network.md#ports) in the peer's firewall",
            Weight.WARNS),
    PEER_ALIVE(
            Area.LIVENESS,
            "The peer still responds",
            "For a planned switchover, use `sfo move`. Otherwise power it off, or use `--fence`",
            Weight.BLOCKS),
    ALREADY_HOLDS(Area.OWNERSHIP, "This appliance already serves the group", "No failover is needed", Weight.BLOCKS),
    CHANGE_NOT_REPLICATED(
            Area.OWNERSHIP,
            "A change is in effect, but a member has not stored it. A failover to that member could lose it",
            "Start that member's agent, which then fetches the change",
            Weight.WARNS),
    CHANGE_OVERRULED(
            Area.OWNERSHIP,
            "A change that was made on this appliance was lost, because another member took over without it",
            "Repeat the change if it is still needed, then run `sfo resolve` on this appliance",
            Weight.WARNS),
    DESTINATION_BUSY(
            Area.OWNERSHIP,
            "The destination of a move or failover is running an operation or still joining the cluster",
            "Run `sfo status` on the destination, and retry when it is a standby",
            Weight.BLOCKS),
    DESTINATION_SILENT(
            Area.OWNERSHIP,
            "The destination of a move is unreachable",
            "Start the destination and its agent",
            Weight.BLOCKS),
    FILE_SYSTEM_ERRORS(
            Area.STORAGE,
            "A served file system has recorded errors",
            "Run `sfo resume`, which pauses clients while it [checks and repairs](../operate/health.md#file-system-errors) the volume",
            Weight.WARNS),
    HELD_ELSEWHERE(
            Area.OWNERSHIP,
            "On resume, another member serves the group or knows a higher or conflicting claim",
            "Run `sfo status` on that member",
            Weight.BLOCKS),
    HELD_HERE(
            Area.OWNERSHIP,
            "This appliance owns the claim but is not serving",
            "Start a peer, or run `sfo resume`",
            Weight.BLOCKS),
    HOME_BUSY(
            Area.OWNERSHIP,
            "On undo, the home is serving, running an operation or still joining the cluster",
            "Run `sfo status` on the home, and retry when it is a standby",
            Weight.BLOCKS),
    HOME_SILENT(Area.OWNERSHIP, "On undo, the home is unreachable", "Start the home and its agent", Weight.BLOCKS),
    IN_MAINTENANCE(
            Area.OWNERSHIP,
            "A member is in [maintenance](../operate/maintenance.md). A move or undo to it is refused; a failover is not",
            "Run `sfo maintenance off APPLIANCE` when the work is finished",
            Weight.BLOCKS,
            Weight.WARNS),
    MAINTENANCE_OUTAGE(
            Area.OWNERSHIP,
            "The group's lease, its link-loss policy or a missing voter stops clients while the appliance in maintenance is down",
            "See [Planned maintenance](../operate/maintenance.md)",
            Weight.WARNS),
    MEMBER_SILENT(
            Area.OWNERSHIP, "A member sends no heartbeats", "Start its agent or repair the network", Weight.BLOCKS),
    PEER_ADDRESS_DIFFERS(
            Area.OWNERSHIP,
            "An appliance uses other addresses or ports than a peer's settings list for it",
            "[Correct the settings](../operate/rebuilding.md#an-appliance-gets-new-addresses) and restart that agent",
            Weight.WARNS),
    NO_MAJORITY(
            Area.OWNERSHIP,
            "Too few voters are available for a failover, a move, a change or the lease, or the tie-breaker does not allow a failover",
            "Start the other agents. Use `--override` only if none of them serves the group",
            Weight.BLOCKS),
    OVERRIDDEN(
            Area.OWNERSHIP,
            "An operator used `--override`",
            "Review the outcome, then run `sfo resolve`",
            Weight.WARNS),
    TERMS_CHANGE(
            Area.OWNERSHIP,
            "A change of members, witnesses or lease is waiting for a majority",
            "Check `sfo members`, or restore the previous values with `sfo group set`",
            Weight.BLOCKS,
            Weight.WARNS),
    WITNESS(Area.OWNERSHIP, "The command was run on a witness", "Run it on a member", Weight.BLOCKS),
    WITNESS_SILENT(
            Area.OWNERSHIP, "A witness sends no heartbeats", "Start its agent or repair the network", Weight.WARNS),
    WRITES_HELD(
            Area.OWNERSHIP,
            "The active appliance has lost its replica, and no majority has [recorded that](../operate/automatic-failover.md#the-replica-vote)",
            "Start another voter. Use `sfo resume GROUP --override REASON` only if no other appliance can take over",
            Weight.BLOCKS),
    WRONG_APPLIANCE(
            Area.OWNERSHIP,
            "The command must run on the active appliance",
            "Run it on the appliance named",
            Weight.BLOCKS),
    WRONG_HOLDER(
            Area.OWNERSHIP,
            "`--from` names an appliance that does not own the group",
            "Correct or omit `--from`",
            Weight.BLOCKS),
    BACKING_UNUSABLE(
            Area.STORAGE,
            "A backing is missing, too small, in use or not empty",
            "Choose another disk, erase it with `--wipe`, or use its data with `--keep-data`",
            Weight.BLOCKS),
    BACKING_CHANGED(
            Area.STORAGE,
            "A backing was changed outside the mirror, for example by mounting it",
            "A replica is resynchronised automatically. For the active appliance's backing, run `sfo move` to discard the change or `sfo volume resync` to keep it",
            Weight.LOSSY,
            Weight.WARNS),
    BACKING_UNPROTECTED(
            Area.STORAGE,
            "The agent cannot lock or watch a backing",
            "Fix the cause that the message names. Do not mount the backing",
            Weight.WARNS),
    CONVERSION_UNFINISHED(
            Area.STORAGE,
            "A volume is defined with DRBD, but the built-in mirror still serves it",
            "Repeat `sfo volume convert`",
            Weight.WARNS),
    DATA_OUTDATED(
            Area.STORAGE,
            "The owner of the claim has an old copy of a volume, or none, as after a restore or a reinstallation",
            "[Move the group](../operate/runbook.md#a-machine-was-restored-from-a-backup) to the member that has the newer data",
            Weight.LOSSY,
            Weight.WARNS),
    DISK_DETACHED(
            Area.STORAGE,
            "A disk of the active appliance has failed, and DRBD serves clients from the replica",
            "Move the group, or [replace the disk](../storage/drbd.md#a-failed-disk)",
            Weight.WARNS),
    DISK_ERRORS(
            Area.STORAGE,
            "A disk of the active appliance has failed some reads or writes",
            "Move the group, and [replace or test the disk](../operate/runbook.md#a-disk-has-failed)",
            Weight.WARNS),
    BLOCKS_REPAIRED(
            Area.STORAGE,
            "A disk returned damaged blocks, which were [repaired](../storage/self-healing.md) from the other copy",
            "Test or replace the disk",
            Weight.WARNS),
    BLOCKS_OVERWRITTEN(
            Area.STORAGE,
            "The copies differed where no checksum can decide, and the replica's blocks were [overwritten](../storage/self-healing.md#without-checksums)",
            "Check the files that the finding names, and both disks",
            Weight.WARNS),
    FILES_DAMAGED(
            Area.STORAGE,
            "A volume has [damaged blocks](../storage/self-healing.md#if-both-copies-are-bad) that are not repaired",
            "Make the standby reachable. If it has no good copy, restore the files that the finding names",
            Weight.WARNS),
    VOLUME_UNWRITABLE(
            Area.STORAGE,
            "Clients cannot create files on a volume or in a share",
            "Remove the [cause](../operate/health.md#clients-cannot-create-files) that the finding names",
            Weight.WARNS),
    GROWTH_UNFINISHED(
            Area.STORAGE,
            "A volume has a new size, but its file system has not grown yet",
            "Fix the cause that is shown; the agent retries by itself",
            Weight.WARNS),
    BY_SNAPSHOTS(
            Area.STORAGE,
            "The replica ends at the last snapshot. This is expected and does not fail `sfo check`",
            "Fail over with `--accept-loss`",
            Weight.LOSSY),
    CANNOT_TRAVEL(
            Area.STORAGE,
            "Storage that matches a pattern cannot become a volume",
            "Correct the stated cause, or narrow the pattern",
            Weight.BLOCKS,
            Weight.WARNS),
    CHILD_NOT_REPLICATED(
            Area.STORAGE,
            "A `--btrfs` or `--zfs` volume has nested subvolumes or datasets, which its replica lacks",
            "Replace each with a directory, or move its files to a volume of its own",
            Weight.LOSSY),
    DISK_IS_COPY(
            Area.STORAGE,
            "A shared disk has the volume's file system, but another WWID than on the active appliance",
            "Present the same disk to every member. If the array replicates it, use `--accept-loss`",
            Weight.LOSSY),
    DRBD_HANDLER_OFF(
            Area.STORAGE,
            "The DRBD module or resource runs no handler, so a [failed disk](../storage/drbd.md#a-failed-disk) is not recorded",
            "Set the module parameter `usermode_helper` to `/sbin/drbdadm`, or run `drbdadm adjust`, as the reason says",
            Weight.WARNS),
    DRBD_MAY_STALL(
            Area.STORAGE,
            "DRBD's `ko-count`, `fencing` or `quorum` lets a hung or lost replica stop writes indefinitely",
            "Change the setting named, then run `drbdadm adjust`",
            Weight.WARNS),
    DRBD_NO_QUORUM(
            Area.STORAGE,
            "The DRBD 9 resource has no quorum here",
            "Run `drbdadm adjust` on every node. If the other appliance is off, disable quorum with the command shown",
            Weight.BLOCKS),
    DRBD_PEER_UNKNOWN(
            Area.STORAGE,
            "Several DRBD peers have a disk, and none is named after the other appliance",
            "Use the appliance names as host names, or check `drbdadm status` and use `--accept-loss`",
            Weight.LOSSY),
    LEFT_BEHIND(
            Area.STORAGE,
            "Storage matches a saved pattern but is not in the group",
            "Add it with the command shown, or remove the pattern with `--no-pattern`",
            Weight.WARNS),
    MIRROR_ASYNC(
            Area.STORAGE,
            "The volume uses `--mode async`, or DRBD protocol A or B",
            "Fail over with `--accept-loss`. Use synchronous replication for data that matters",
            Weight.LOSSY),
    MIRROR_BEHIND(
            Area.STORAGE,
            "The replica is or may be out of date",
            "Restore replication, or use `--accept-loss`",
            Weight.LOSSY),
    MIRROR_DIVERGED(
            Area.STORAGE,
            "The standby has writes that the active appliance never received",
            "See [Split brain](../operate/runbook.md#split-brain)",
            Weight.LOSSY),
    MIRROR_FAILED(
            Area.STORAGE,
            "A replica has failed, or its backing is not the recorded disk",
            "Repair the fault, or [rebuild the replica](../operate/rebuilding.md#an-appliance-was-reinstalled-or-has-a-new-disk)",
            Weight.BLOCKS),
    MIRROR_IDLE(
            Area.STORAGE,
            "A volume is not being mirrored, so an undo could not finish",
            "Check `sfo volume show`. After `sfo volume disable`, run `sfo volume enable`",
            Weight.BLOCKS),
    SPARE(
            Area.STORAGE,
            "This member is a [spare](../storage/storage.md#groups-of-three-or-more): the volumes are not mirrored to it",
            "Run the command on the standby that the message names",
            Weight.BLOCKS,
            Weight.LOSSY),
    MIRROR_MISSING(
            Area.STORAGE,
            "A member has no replica of the volume",
            "[Rebuild the replica](../operate/rebuilding.md#an-appliance-was-reinstalled-or-has-a-new-disk)",
            Weight.BLOCKS),
    MIRROR_UNFIT(
            Area.STORAGE,
            "The replica is new, partly resynchronised or failed",
            "Check `sfo volume show`. Repair the fault, or bring the primary back to finish the resync",
            Weight.BLOCKS),
    RESTORE_NO_ROOM(
            Area.STORAGE,
            "The volume has no room for the restored data, or to save what it replaces",
            "Free up space. `--accept-loss` restores without saving",
            Weight.BLOCKS),
    LUN_IN_USE(
            Area.STORAGE,
            "An initiator is logged in to a LUN whose data would be replaced",
            "Unmount the LUN and log out. `--ignore-initiators` goes ahead, and can corrupt a mounted file system",
            Weight.BLOCKS),
    LUN_SPACE_AT_RISK(
            Area.STORAGE,
            "Writes to a LUN need free space: its file is sparse or copy-on-write, or snapshots hold its blocks",
            "Follow the hint, which rewrites the file or makes room on the volume",
            Weight.WARNS),
    QUOTA_NEARLY_FULL(
            Area.STORAGE,
            "A share or a home folder uses at least 90% of its [quota](../shares/quotas.md)",
            "Delete files, also from the recycle bin, or raise the quota",
            Weight.WARNS),
    QUOTA_NOT_ENFORCED(
            Area.STORAGE,
            "btrfs does not limit a folder that has a [quota](../shares/quotas.md)",
            "Run the commands shown",
            Weight.WARNS),
    QUOTA_NEEDS_PAUSE(
            Area.STORAGE,
            "Clients can write to the [existing files](../shares/quotas.md#existing-files) that a new quota would limit",
            "Make their shares read-only first, with the commands shown",
            Weight.BLOCKS),
    QUOTA_UNAVAILABLE(
            Area.STORAGE,
            "A quota cannot be set, because an earlier release started the servers, or the volume has btrfs's simple quotas",
            "Run the command shown",
            Weight.BLOCKS),
    QUOTA_FILES_KEPT(
            Area.STORAGE,
            "Setting a quota was interrupted, or a file was changed just as its directory was replaced",
            "Copy any later changes back from the directory shown, and delete it",
            Weight.WARNS),
    SNAPSHOTS_FILL_VOLUME(
            Area.STORAGE,
            "A volume is at least 80% full, and snapshots hold at least a tenth of it",
            "Destroy snapshots, shorten their retention, or enlarge the volume",
            Weight.WARNS),
    SNAPSHOT_IN_USE(
            Area.STORAGE,
            "The snapshot is mounted, or a restore or a sync needs it",
            "Unmount it, or wait",
            Weight.BLOCKS),
    SNAPSHOTS_UNKNOWN(
            Area.STORAGE,
            "A member that may have the snapshot does not answer",
            "Start or upgrade its agent",
            Weight.BLOCKS,
            Weight.WARNS),
    VOLUME_BUSY(
            Area.STORAGE,
            "A restore, a snapshot command, a job or a unit is working on the volume",
            "Wait, or stop what is named",
            Weight.BLOCKS),
    MOUNT_BUSY(
            Area.STORAGE,
            "A local process or mount is using a volume that must be released",
            "Stop or unmount what is named, or add `--force` to the move or undo",
            Weight.BLOCKS),
    NOT_FOUND(
            Area.COMMANDS,
            "The named object does not exist. As a warning: a volume that matches a saved pattern is absent here",
            "Check the name. For a pattern, check `sfo volume found` and restore the resource",
            Weight.BLOCKS,
            Weight.WARNS),
    NOT_LOOKED_AT(
            Area.STORAGE,
            "Storage discovery failed, so patterns were not checked",
            "Run `sfo volume found` for the error",
            Weight.WARNS),
    REPLICA_FOREIGN(
            Area.STORAGE,
            "Another subvolume or dataset is at the volume's path",
            "Mount or import the correct pool, or move the other one away",
            Weight.BLOCKS),
    REPLICAS_APART(
            Area.STORAGE,
            "The replicas are from different points in time",
            "Use `--accept-loss`, then check applications that span volumes",
            Weight.LOSSY),
    APPLIANCE_DUPLICATED(
            Area.HOST,
            "Within the last hour, two machines have answered as one appliance, such as a virtual machine and its clone",
            "Power the copy off",
            Weight.WARNS),
    RAID_DEGRADED(
            Area.STORAGE,
            "An md array, LVM RAID, ZFS pool or btrfs file system below a volume has [lost a disk](../storage/raid.md)",
            "Replace the disk. The group stays where it is",
            Weight.WARNS),
    FLUSHES_DISABLED(
            Area.STORAGE,
            "A ZFS dataset or a hand-configured DRBD resource ignores flushes, so a power cut can lose acknowledged writes",
            "Set `sync=standard`, or `disk-flushes yes` and `md-flushes yes`",
            Weight.WARNS),
    VOLUME_UNCHECKED(
            Area.STORAGE,
            "A btrfs or ZFS volume could not be inspected",
            "Check the pool and `sfo volume show`",
            Weight.WARNS),
    ZFS_ACLS_OFF(
            Area.STORAGE,
            "The dataset neither stores nor enforces POSIX ACLs",
            "Run `zfs set acltype=posixacl DATASET`",
            Weight.WARNS),
    ZFS_FEATURES(
            Area.STORAGE,
            "The pool has features that OpenZFS 2.1 lacks",
            "Verify that every member supports them, then set the pool's `compatibility` property",
            Weight.WARNS),
    ACCOUNT_DIFFERS(
            Area.HOST,
            "A user of the group, or a user or group named by a share, has different IDs on the members",
            "Run the `usermod` or `groupmod` command shown",
            Weight.WARNS),
    ACCOUNT_MISSING(
            Area.HOST,
            "A user of the group, or a user or group named by a share, is missing. Blocks for `--write`, `--read`, `force user` and `force group`",
            "Correct the name, or run the command shown",
            Weight.BLOCKS,
            Weight.WARNS),
    ACCOUNTS_UNKNOWN(Area.HOST, "The account lookup failed", "Check `getent passwd` and `getent group`", Weight.WARNS),
    ADAPTER_LACKS(
            Area.HOST,
            "A tool, privilege or kernel feature that the group needs is missing",
            "Run the install command shown; see `sfo plugin list`",
            Weight.BLOCKS,
            Weight.WARNS),
    CERTIFICATE_EXPIRING(
            Area.HOST,
            "A certificate has expired or expires within 30 days",
            "Run `sfo cert renew` on that appliance; see [Renewing certificates](../operate/security.md#renewing-certificates)",
            Weight.WARNS),
    CHECK_INCOMPLETE(
            Area.HOST,
            "A probe failed or a member did not answer in time",
            "Retry, and read that member's log",
            Weight.WARNS),
    DISK_UNWRITABLE(
            Area.HOST,
            "The agent's data directory is full or read-only",
            "Free space, or stop the agent and remount",
            Weight.BLOCKS),
    CODE_REPLACED(
            Area.HOST,
            "The agent, a server, a unit or a mirror daemon still runs code that a [package update](../operate/upgrading.md#package-updates) has replaced",
            "Move the group, or restart the agent, as the message says",
            Weight.WARNS),
    GATE_MISSING(
            Area.HOST,
            "The agent cannot load or store the [address gate](../operate/network.md#the-gate)",
            "Correct the cause that the message names; the agent retries",
            Weight.WARNS),
    GATEWAY_SILENT(
            Area.HOST,
            "The gateway does not answer on a member's NIC",
            "Check the gateway, the switch port and the VLAN",
            Weight.BLOCKS,
            Weight.WARNS),
    MAC_FILTERED(
            Area.HOST,
            "A member's switch port or hypervisor drops a second MAC address",
            "Allow it, or use an ipvlan; see [Virtual machines](../operate/network.md#virtual-machines-and-port-security)",
            Weight.BLOCKS,
            Weight.WARNS),
    MAC_UNTESTED(
            Area.HOST,
            "No host answers on a member's NIC, so a second MAC address could not be tested",
            "Check the switch port and the VLAN",
            Weight.WARNS),
    MTU_DIFFERS(
            Area.HOST,
            "The members' NICs for a failover interface have different MTUs",
            "Set the same MTU on every member",
            Weight.WARNS),
    DRILL_FAILED(
            Area.HOST,
            "The last [drill](../operate/drills.md) on this standby failed, or scheduled drills cannot run",
            "Fix the cause, then run `sfo drill GROUP`",
            Weight.WARNS),
    DRILL_IMPOSSIBLE(
            Area.HOST, "A drill cannot run here, now or on this kind of volume", "See the message", Weight.BLOCKS),
    UNIT_UNUSABLE(
            Area.HOST,
            "One of the group's [systemd units](../shares/services.md) is not allowed, not installed, enabled at boot or already running",
            "Run the command in the message, or fail over with `--skip unit:NAME`",
            Weight.BLOCKS,
            Weight.WARNS),
    NIC_MISSING(
            Area.HOST,
            "The NIC for a failover interface does not exist",
            "Restore it, or name another with `sfo group set GROUP --nic MEMBER=DEVICE`",
            Weight.BLOCKS,
            Weight.WARNS),
    NIC_UNUSABLE(
            Area.HOST,
            "The NIC is down, is a port of a bridge or bond, is no longer spare, or cannot carry this kind of interface",
            "Bring it up, or name the bridge or bond with the command shown",
            Weight.BLOCKS,
            Weight.WARNS),
    CHANGES_NOT_DURABLE(
            Area.HOST,
            "A power cut can lose acknowledged changes: an earlier release started the servers, or the kernel NFS server exports a btrfs volume",
            "Restart the servers with the command shown, or use NFS-Ganesha; see [Durability](../storage/durability.md)",
            Weight.WARNS),
    DURABILITY_RELAXED(
            Area.HOST,
            "The group is set to `--durability relaxed`, so a power cut can lose acknowledged changes other than writes",
            "Run `sfo group set GROUP --durability strict`",
            Weight.WARNS),
    DURABILITY_CLIENT(
            Area.HOST,
            "The group or a share is set to `--durability client`, so a power cut can lose what clients have not flushed",
            "Accept that, or set `--durability strict`; see [Durability](../storage/durability.md)",
            Weight.WARNS),
    DURABILITY_OVERRIDDEN(
            Area.HOST,
            "A share with client durability is served strictly, because it overlaps a strict share or the kernel NFS server exports it",
            "Give the share its own directory, or use NFS-Ganesha",
            Weight.WARNS),
    SELF_TEST_PENDING(
            Area.HOST,
            "The installed build of a server has not had its [self-test](../shares/libraries.md#the-self-test), so it runs with safe settings",
            "Wait, or remove the obstacle that the finding names",
            Weight.WARNS),
    SELF_TEST_FAILED(
            Area.HOST,
            "A preloaded library does not work with the installed build of a server, so the server runs with [safe settings](../shares/libraries.md#the-self-test)",
            "Install the build of Debian 12 or 13, or accept the limits that the finding names",
            Weight.WARNS),
    SERVERS_UNMODIFIED(
            Area.HOST,
            "The group runs its servers [without the agent's libraries](../shares/libraries.md#unmodified-servers)",
            "Run `sfo group set GROUP --unmodified-servers off`",
            Weight.WARNS),
    SLOW_FLUSHES(
            Area.HOST,
            "A volume with strict shares is on a disk that flushes slowly, so work on small files is slow",
            "Use [faster disks](../storage/hardware.md), or `--durability client`",
            Weight.WARNS),
    RESERVATIONS_NOT_KEPT(
            Area.HOST,
            "iSCSI initiators have registered for persistent reservations that a move or a failover drops",
            "Use [LIO](../shares/iscsi.md#persistent-reservations) for clustered initiators",
            Weight.WARNS),
    SMB_FILES_OPEN(
            Area.HOST,
            "SMB clients have files open, which they must reopen after a move or an undo. `sfo check` does not report this",
            "Ask the users to save and close their files first",
            Weight.WARNS),
    NFS_RECORDS_DIFFER(
            Area.HOST,
            "Two members have versions of NFS-Ganesha that cannot read each other's client records, so a move or a failover loses NFSv4 locks",
            "Install the same version on both, and stop the programs that hold locks before the next move",
            Weight.WARNS),
    NFS_ACL_IGNORED(
            Area.HOST,
            "NFS-Ganesha runs without the library that [enforces POSIX ACLs](../shares/nfs-locks.md#posix-acls) and hides the agent's directories",
            "Restart the server with `sfo move`. If AppArmor or SELinux confines it, allow `/run/ganesha-access.so` first",
            Weight.WARNS),
    DOMAIN_UNAVAILABLE(
            Area.HOST,
            "The SMB server cannot use a [domain controller](../shares/smb.md#active-directory)",
            "Start a controller, or join again if the group's account was deleted",
            Weight.WARNS),
    NFS_GRACE(
            Area.HOST,
            "The NFS server is [waiting for a client](../shares/nfs-locks.md#the-grace-period) to reclaim its state",
            "Wait. If the client is switched off, run `sfo share end-grace`",
            Weight.WARNS),
    NFS_GRACE_EXPECTED(
            Area.HOST,
            "After a move or an undo, the NFS server will wait for this client. `sfo check` does not report this",
            "If the client is idle, access its mount afterwards",
            Weight.WARNS),
    NFS_LOCKS_REFUSED(
            Area.HOST,
            "NFSv3 locks are on, but a member lacks `rpc.statd`, or the volume had no room for its records",
            "Install `nfs-common` or make room, then move the group",
            Weight.WARNS),
    NFS_REMOUNT_NEEDED(
            Area.HOST,
            "An NFS export is on a snapshot-replicated volume, so its file handles go stale at a failover",
            "Remount on the clients afterwards, or use [another volume type](../shares/nfs.md)",
            Weight.WARNS),
    NOT_SERVED(
            Area.HOST,
            "A resource of the active group is not working",
            "The agent [repairs it or hands the group over](../operate/health.md). Otherwise run the command that `sfo status` shows",
            Weight.WARNS),
    PATH_MTU(
            Area.HOST,
            "The storage network passes small packets and drops full-sized ones",
            "Set the same MTU on both NICs and on every switch port between them",
            Weight.WARNS),
    DRBD_UNENCRYPTED(
            Area.HOST,
            "A DRBD volume is mirrored without encryption, although no setting asks for that",
            "Run [`sfo volume encrypt`](../storage/drbd.md#encryption), or set `encrypt-drbd = false` on every member",
            Weight.WARNS),
    TUNNEL_DOWN(
            Area.HOST,
            "The [tunnel](../storage/drbd.md#encryption) of a DRBD volume cannot be set up, or carries no traffic",
            "Install WireGuard, or free or allow the port that the message names",
            Weight.WARNS),
    RESOURCE_OFFLINE(
            Area.HOST,
            "A share or LUN is broken on the volume, or a resource was skipped",
            "[Repair or remove it](../operate/runbook.md#a-share-or-lun-is-offline). After `--skip`, run `sfo resume`",
            Weight.WARNS),
    LUN_REPLACED(
            Area.HOST,
            "A LUN's file was replaced, renamed or deleted while it was served. Initiators still use the original",
            "[Choose a version](../operate/restoring.md#a-lun) with `sfo target resolve`",
            Weight.WARNS,
            Weight.BLOCKS),
    SHARE_REPLACED(
            Area.HOST,
            "A share's directory was moved away and replaced. Clients may still use the original",
            "[Move it back](../operate/restoring.md#a-share), or run `sfo share reopen`",
            Weight.WARNS),
    START_BLOCKED(
            Area.HOST,
            "A resource could not start, for example because of a duplicate address or a full `/run`",
            "Correct what is named; see [Pre-flight checks](../operate/preflight.md)",
            Weight.BLOCKS),
    WOULD_GO_OFFLINE(
            Area.HOST,
            "After a move or undo, a share, LUN or unit would be offline, or domain users could not log in",
            "Repair or remove it, or add `--force`",
            Weight.BLOCKS),

    CONFIG_EDITED(
            Area.HOST,
            "A server's generated configuration file was edited. The next change or move discards the edit",
            "Make the change with `sfo share set`",
            Weight.WARNS),
    SHARE_UNWRITABLE(
            Area.HOST,
            "Only root can write to the directory of a writable share, and no client acts as root",
            "Change the directory's owner or mode, or make the share read-only",
            Weight.WARNS),
    ACCESS_OPEN(
            Area.HOST,
            "A share or target admits more than a new one would, and nobody has asked for that",
            "Run the command shown",
            Weight.WARNS),
    RIGHTS_NOT_APPLIED(
            Area.HOST,
            "The permissions of a share's directory or files differ from its [rights](../shares/shares.md#rights)",
            "Run the command shown",
            Weight.WARNS),
    SHARE_EXPOSED(
            Area.HOST,
            "A share exposes LUNs, snapshots or the files of a more restricted share, or a bridge floods its traffic. Blocks a change that causes this",
            "Give each share its own directory or the same restrictions, or add `--accept-exposure`",
            Weight.BLOCKS,
            Weight.WARNS),
    SPACE_NOT_RESERVED(
            Area.STORAGE,
            "A backing file is sparse, and its file system has less free space than the volume can still take",
            "Free space there, or [replace the backing](../operate/rebuilding.md)",
            Weight.WARNS),
    SPLIT_BRAIN_COPY(
            Area.STORAGE,
            "A member has saved diverged writes as a split-brain copy",
            "[Recover the files](../operate/runbook.md#split-brain) that you need, and delete the copy",
            Weight.WARNS),
    STANDBY_FAULT(
            Area.HOST,
            "A link or disk of a standby does not work, so it could not serve the group",
            "Repair it on that appliance",
            Weight.WARNS),
    STARTED_AT_BOOT(
            Area.HOST,
            "The operating system also starts one of the group's resources",
            "Remove or disable the entry named",
            Weight.BLOCKS),
    TAKEN_HERE(
            Area.HOST,
            "The host itself uses the failover address or an LIO target name",
            "Remove the conflicting address or target",
            Weight.BLOCKS),
    UPGRADE_NEEDED(
            Area.HOST,
            "A member runs the previous release, which lacks a feature, or a release that is too old to be a peer",
            "[Upgrade](../operate/upgrading.md) that member",
            Weight.BLOCKS,
            Weight.WARNS),
    AUTO_FAILED(
            Area.AUTO_SERVICES,
            "The last run failed",
            "Read `sfo job show`, correct the cause and use `sfo job run`",
            Weight.WARNS),
    AUTO_NOT_RESUMED(
            Area.AUTO_SERVICES,
            "The job's history could not be read",
            "Read `sfo history`, correct the cause, then disable and enable the job",
            Weight.WARNS),
    AUTO_OVERDUE(
            Area.AUTO_SERVICES,
            "A snapshot or copy is [overdue](../operate/monitoring.md#overdue-snapshots-and-copies)",
            "Read `sfo job list`. Use `sfo job run` if no job is running on the volume",
            Weight.WARNS),
    AUTO_RETENTION_TOO_LARGE(
            Area.AUTO_SERVICES,
            "A member or the volume has too little space for the snapshots that a new job keeps",
            "Free up space, keep fewer snapshots, or use btrfs or ZFS",
            Weight.WARNS),
    COPY_KEEPS_NOTHING(
            Area.AUTO_SERVICES,
            "A sync keeps no earlier state, so one run after damage replaces the good version",
            "Use `sfo job set GROUP JOB --keep-deleted 30`, or `--keep-days 30` for a stream",
            Weight.WARNS),
    DESTINATION_UNUSABLE(
            Area.AUTO_SERVICES,
            "A member cannot use the destination of a sync or tiering job, or has not tested it",
            "Give that member [access](../storage/jobs.md#sync)",
            Weight.BLOCKS,
            Weight.WARNS),
    COPY_OMITS(
            Area.AUTO_SERVICES,
            "A copy or a restore leaves something out, such as passwords",
            "Follow the advice in the message",
            Weight.WARNS),
    COPY_HAS_SECRETS(
            Area.AUTO_SERVICES,
            "A stream contains the volume's passwords and CHAP secrets",
            "Protect the destination, or use rsync",
            Weight.WARNS),
    COPY_UNUSABLE(
            Area.AUTO_SERVICES,
            "The copy cannot be read, has no valid description or belongs to another group",
            "See [Restoring data](../operate/restoring.md)",
            Weight.BLOCKS),
    COPY_INCOMPLETE(
            Area.AUTO_SERVICES,
            "The copy is damaged, was interrupted, or lacks a volume, a LUN or files that a sync left out",
            "Repair or delete the named files and sync again. To restore, use another copy, or add `--accept-loss`",
            Weight.BLOCKS,
            Weight.WARNS),
    RESTORE_TARGET_IN_USE(
            Area.AUTO_SERVICES,
            "The group or its data is not an unfinished restore of this copy",
            "Restore on other appliances",
            Weight.BLOCKS),
    RESTORE_UNFINISHED(
            Area.AUTO_SERVICES,
            "A restore from an off-site copy is running or was interrupted",
            "Wait, or repeat `sfo restore`",
            Weight.WARNS),
    AUTO_SUSPENDED(
            Area.AUTO_SERVICES,
            "The destination appliance is unreachable, or the time zone is unknown",
            "Start that appliance. For a time zone, update the JDK or recreate the job",
            Weight.WARNS),
    NO_BACKUP(
            Area.BACKUPS,
            "There is no usable backup of the active appliance here",
            "Run `sfo backup verify` here and `sfo backup now` on that appliance. If it is lost, a failover with both `--override` and `--accept-loss` uses the definition in the local journal",
            Weight.BLOCKS),
    BACKUP_BAD(
            Area.BACKUPS,
            "The newest backup is invalid, so an older one is used",
            "Run `sfo backup now` on its source",
            Weight.WARNS),
    BACKUP_LACKS_GROUP(
            Area.BACKUPS,
            "The newest valid backup does not contain the group",
            "Check the owner with `sfo status`, and run `sfo backup now` there",
            Weight.BLOCKS),
    BACKUP_MISSING(
            Area.BACKUPS,
            "No backup was received, or none is valid",
            "Run `sfo backup now` on its source",
            Weight.BLOCKS),
    BACKUP_NOT_DELIVERED(
            Area.BACKUPS,
            "No peer has stored the active appliance's newest backup, although a member responds",
            "Run `sfo backup now`, which shows each peer's answer",
            Weight.WARNS),
    BACKUP_OLD(
            Area.BACKUPS,
            "The newest backup is older than three `backups.every` intervals",
            "Run `sfo backup now` on its source",
            Weight.WARNS),
    BACKUP_OLD_LINEAGE(
            Area.BACKUPS,
            "The source lost its backups, and only one from before the loss contains the group",
            "Run `sfo backup now` on its source",
            Weight.WARNS),
    ALREADY_EXISTS(
            Area.COMMANDS,
            "The group, volume, share, target, user, unit or job to create exists",
            "Change the existing one, or choose another name",
            Weight.BLOCKS);

    /** A section of the manual's page. */
    public enum Area {
        LIVENESS("Liveness and fencing"),
        OWNERSHIP("Ownership and quorum"),
        STORAGE("Storage"),
        HOST("Host and servers"),
        AUTO_SERVICES("Jobs"),
        BACKUPS("Config backups"),
        COMMANDS("Arguments of commands");

        private final String title;

        Area(String title) {
            this.title = title;
        }

        public String title() {
            return title;
        }
    }

    private final Area area;
    private final String cause;
    private final String remedy;
    private final Weight strongest;
    private final Weight weakest;

    ReasonCode(Area area, String cause, String remedy, Weight weight) {
        this(area, cause, remedy, weight, weight);
    }

    ReasonCode(Area area, String cause, String remedy, Weight strongest, Weight weakest) {
        this.area = area;
        this.cause = cause;
        this.remedy = remedy;
        this.strongest = strongest;
        this.weakest = weakest;
    }

    /** The code as it is printed and sent, with dashes. */
    public String code() {
        return name().replace('_', '-');
    }

    public Reason blocks(String text, String remedy) {
        return as(Weight.BLOCKS, text, remedy);
    }

    public Reason lossy(String text, String remedy) {
        return as(Weight.LOSSY, text, remedy);
    }

    public Reason warns(String text, String remedy) {
        return as(Weight.WARNS, text, remedy);
    }

    public Reason as(Weight weight, String text, String remedy) {
        return new Reason(code(), weight, text, remedy);
    }

    public boolean isOf(Reason reason) {
        return code().equals(reason.code());
    }

    public boolean isIn(List<Reason> reasons) {
        return reasons.stream().anyMatch(this::isOf);
    }

    /** Matches a reason that has one of the codes. */
    public static Predicate<Reason> anyOf(ReasonCode... codes) {
        return reason -> Stream.of(codes).anyMatch(code -> code.isOf(reason));
    }

    public Area area() {
        return area;
    }

    /** The weights with which the code is reported, strongest first. */
    public List<Weight> weights() {
        return strongest == weakest ? List.of(strongest) : List.of(strongest, weakest);
    }

    public String cause() {
        return cause;
    }

    public String remedy() {
        return remedy;
    }
}
