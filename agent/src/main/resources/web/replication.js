// Describes a volume's replication as this appliance sees it.

const STATES = {
  REPLICATING: ['ok', 'Up to date'],
  SYNCING: ['busy', 'Resyncing'],
  SOLO: ['warning', 'Not replicating'],
  BLOCKED: ['critical', 'Writes blocked'],
  INCONSISTENT: ['warning', 'Resync incomplete'],
  LOST: ['warning', 'Disconnected'],
  OUTDATED: ['warning', 'Outdated'],
  CLEAN: ['neutral', 'Stopped cleanly'],
  FAILED: ['critical', 'Failed'],
  NEW: ['warning', 'Never synchronised'],
};
const KINDS = { 'drbd:': 'DRBD', 'shared:': 'Shared disk', 'btrfs:': 'btrfs snapshots', 'zfs:': 'ZFS snapshots' };

/** From the most to the least urgent. */
export const TONES = ['critical', 'warning', 'busy', 'neutral', 'info', 'ok'];

export const byUrgency = (x, y) => TONES.indexOf(x.tone) - TONES.indexOf(y.tone);

export function kindOf(volume) {
  const prefix = Object.keys(KINDS).find(start => Object.values(volume.backing).some(backing => backing.startsWith(start)));
  return KINDS[prefix] ?? 'Built-in mirror';
}

export const bySnapshots = volume => kindOf(volume).endsWith('snapshots');

export const isSharedDisk = volume => kindOf(volume) === KINDS['shared:'];

export function replicationOf(volume) {
  const { mirror } = volume;
  if (mirror?.resync) return { tone: 'busy', label: 'Resyncing' };
  if (mirror?.sync === 'REPLICATING') {
    if (isSharedDisk(volume)) return { tone: 'ok', label: 'Shared disk' };
    if (bySnapshots(volume)) return { tone: 'info', label: 'By snapshots' };
    if (volume.mode !== 'SYNCHRONOUS') return { tone: 'info', label: 'Asynchronous' };
  }
  const [tone, label] = STATES[mirror?.sync] ?? ['neutral', 'Unknown'];
  return { tone, label };
}

export const isReplicating = group => group.volumes.every(volume => volume.mirror?.sync === 'REPLICATING');
