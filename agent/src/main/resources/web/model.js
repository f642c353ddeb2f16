// Combines the agent's outlook with the monitor's cached overview into what the pages show.

const OPERATING = ['FAILING_OVER', 'ROLLING_BACK', 'UNDOING'];
/** The monitor renews its overview every 30 s. */
const STALE_MILLIS = 120000;

/** The state changes a moment before the status contains the operation's steps. */
export const isOperating = group => OPERATING.includes(group.state);

export function clusterOf({ outlook, overview, cluster, overviewError, lost }, now) {
  const { status } = outlook;
  const problem = overviewError ?? (overview && now - Date.parse(overview.at) > STALE_MILLIS ? 'The last check is out of date.' : null);
  // After a lost connection the whole page is marked as old, and keeps what was last known.
  const observed = problem && !lost ? null : overview;
  const members = status.members.map(member => ({
    ...member,
    down: outlook.down.includes(member.appliance),
    maintenance: status.groups.some(group => group.definition.maintenance?.includes(member.appliance)),
  })).sort((x, y) => x.appliance.localeCompare(y.appliance));
  return {
    now,
    self: status.appliance,
    version: status.version,
    members,
    isDown: name => members.some(member => member.appliance === name && member.down),
    groups: status.groups.map(group => groupOf(group, outlook, cluster)),
    verdicts: outlook.verdicts.map(verdict => ({ ...verdict, tone: verdict.tone.toLowerCase() })),
    reports: cluster?.members ?? [],
    observed,
    problem,
  };
}

function groupOf(group, outlook, cluster) {
  const { definition } = group;
  const { name } = definition;
  return {
    ...group,
    name,
    home: definition.home,
    active: group.claim.generation > 0 ? group.claim.appliance : null,
    shares: definition.shares,
    targets: definition.targets ?? [],
    services: definition.services ?? [],
    addresses: definition.interfaces.flatMap(slot => slot.addresses),
    volumes: definition.volumes.map(volume => ({
      ...volume,
      group: name,
      mirror: group.mirrors.find(mirror => mirror.volume === volume.name),
      usage: cluster?.usage.find(usage => usage.group === name && usage.volume === volume.name),
    })),
    readiness: outlook.readiness[name],
    latest: group.operation ?? outlook.operations[name],
    drill: outlook.drills[name],
  };
}

/** The reasons of the status and of the readiness check, each once, the most serious first. */
export function reasonsOf(group) {
  const order = ['BLOCKS', 'LOSSY', 'WARNS'];
  const all = [...group.reasons, ...(group.readiness?.reasons ?? [])];
  return [...new Map(all.map(reason => [reason.code + reason.text, reason])).values()]
    .sort((x, y) => order.indexOf(x.weight) - order.indexOf(y.weight));
}
