// @ts-check
// The software that an administrator chooses, and the plugin that stands for each item.

/** @typedef {{ name: string, usable: boolean, lacks: string[], version: string }} Plugin */

const SOFTWARE = [
  ['SmbServer', 'SMB', 'File shares, with Samba'],
  ['PreviousVersions', 'Previous Versions', 'Snapshots in Windows Explorer'],
  ['DomainMember', 'Active Directory', 'The users of a domain, with Winbind'],
  ['NfsServer', 'NFS', 'File shares, with NFS-Ganesha'],
  ['KernelNfs', 'NFS in the kernel', 'The alternative NFS server'],
  ['IscsiServer', 'iSCSI', 'Block storage, with tgt'],
  ['KernelIscsi', 'iSCSI in the kernel', 'The alternative iSCSI server, LIO'],
  ['Drbd', 'DRBD', 'The default mirror engine'],
  ['PrimaryVolume', 'Built-in mirror', 'The mirror engine that needs no DRBD'],
  ['Ext4', 'ext4', 'A file system'],
  ['Xfs', 'XFS', 'A file system'],
  ['Btrfs', 'btrfs', 'A file system with snapshots'],
  ['ImportedPool', 'ZFS', 'A file system with snapshots'],
  ['auto-sync', 'rsync', 'Off-site copies, tiering and restores'],
  ['IsolationLease', 'nftables', 'The lease that stops an isolated appliance'],
  ['DiskReservations', 'SCSI reservations', 'Volumes on a shared disk'],
  ['IscsiSessions', 'iSCSI initiator', 'Shared disks on another iSCSI server'],
];

/** @param {Plugin[]} plugins */
export const softwareOf = plugins => SOFTWARE.flatMap(([name, title, purpose]) => plugins
  .filter(plugin => plugin.name.split(',')[0] === name).map(plugin => ({ ...plugin, name, title, purpose })));
