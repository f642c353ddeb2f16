// Decides what to tell the operator about a group, and which command comes next. A standby repeats what the active
// appliance reports about its clients. No command here accepts data loss or overrides a check.

import { isOperating, reasonsOf } from './model.js';
import { replicaHolders } from './protection.js';
import { isReplicating } from './replication.js';

const OUTAGES = ['NOT-SERVED', 'RESOURCE-OFFLINE'];
const NO_OUTAGE = ['ERRORS', 'UNKNOWN', 'OTHER'];

/** Returns {tone, headline, detail, next}, where next is {purpose, on, command} or absent. */
export function adviceFor(group, cluster) {
  const byState = adviceByState(group, cluster);
  if (!['ok', 'info', 'neutral'].includes(byState.tone)) return byState;
  const others = cluster.groups.filter(other => other !== group);
  // The agent lists the most urgent alert first.
  const alert = cluster.observed?.alerts.find(({ clearing, subject }) => !clearing && !others.some(({ name }) => subject.split('/')[0] === name));
  if (!alert) return byState;
  return advice(alert.severity.toLowerCase(), `${byState.headline}, but ${alert.summary}`, alert.detail,
    next('For the next step', alert.appliance, alert.command));
}

function adviceByState(group, cluster) {
  const { name, active } = group;
  const { self } = cluster;
  if (group.state === 'NEEDS_ATTENTION') {
    return advice('critical', `Group ${name} needs attention`, 'The agent cannot continue without an operator.',
      next('To see what happened', self, `sfo history ${name} -v`));
  }
  if (isOperating(group)) return duringOperation(group, self);
  if (group.health?.faults.some(fault => !NO_OUTAGE.includes(fault.kind)) && !cluster.isDown(active)) return onFault(group);
  if (!active || (active === self && !group.servedHere)) {
    return advice('critical', `Group ${name} is not served${active ? ` by ${self}` : ''}`,
      active ? `Appliance ${self} owns the group but has not started it.` : `Appliance ${self} knows of no active appliance.`,
      next('To see what it is waiting for', self, 'sfo status'));
  }
  if (group.servedHere) return onActive(group, cluster);
  if (group.state === 'WITNESS') return onBystander('witness', group, cluster);
  return replicaHolders(group.definition).includes(self) ? onStandby(group, cluster) : onBystander('spare', group, cluster);
}

const advice = (tone, headline, detail, step) => ({ tone, headline, detail, next: step });

const next = (purpose, on, command) => ({ purpose, on, command });

function duringOperation({ name, state, operation }, self) {
  if (state === 'ROLLING_BACK') {
    return advice('critical', `Rolling back the ${operation?.kind ?? 'operation'} of ${name}`, `Appliance ${self} is reverting the completed steps.`);
  }
  const headline = state === 'UNDOING' ? `Appliance ${self} is handing ${name} over`
    : operation?.kind === 'failover' ? `Failing ${name} over to ${self}` : `Starting ${name} on ${self}`;
  return advice('busy', headline, 'Clients are interrupted until the operation ends.');
}

function onFault({ name, active, health }) {
  const purpose = health.advice.charAt(0).toUpperCase() + health.advice.slice(1);
  return advice('critical', `Some or all resources of ${name} are unavailable`,
    `On ${active}, ${health.faults.map(fault => fault.text).join('; ')}.${health.command ? '' : ` ${purpose}.`}`,
    health.command ? next(purpose, active, health.command) : undefined);
}

function reported({ active, health }) {
  if (!health) return `The active appliance, ${active}, has not reported whether clients are served.`;
  return health.served ? `Appliance ${active} reports that clients are served.` : `Appliance ${active} does not serve all resources.`;
}

function onBystander(role, group, { self, isDown }) {
  const { name, active, definition } = group;
  if (!isDown(active)) {
    return advice('neutral', `Appliance ${self} is a ${role} of ${name}`, reported(group));
  }
  const standby = replicaHolders(definition).find(member => member !== active && !isDown(member));
  return advice('critical', `Appliance ${active} is not responding`, `Clients of group ${name} may be without service. A ${role} cannot take over.`,
    standby && next('To check whether a failover is possible', standby, `sfo check ${name}`));
}

function onStandby(group, { self, isDown }) {
  const { name, active, readiness } = group;
  const reasons = reasonsOf(group);
  const blocked = reasons.some(reason => reason.weight === 'BLOCKS');
  const lossy = reasons.filter(reason => reason.weight === 'LOSSY');
  const check = next('For a fresh check', self, `sfo check ${name}`);
  if (isDown(active)) {
    const down = (verdict, step) => advice('critical', `Appliance ${active} is not responding`,
      `Clients of group ${name} may be without service. ${verdict}`, step);
    if (reasons.some(reason => reason.code === 'PEER-ALIVE')) {
      return down('It still answers probes, so only its agent may be stopped.', next('To start the agent', active, 'systemctl restart sfo-agent'));
    }
    if (blocked) return down(`A failover to ${self} would be refused; see the reasons below.`, check);
    if (!readiness) return down(`Whether ${self} can take over is not known yet.`, check);
    if (lossy.length > 0) {
      return down(`A failover to ${self} may lose writes; read the reasons below first.`,
        next('To see what would be lost', self, `sfo check ${name}`));
    }
    return down(`Appliance ${self} is ready to take over, with no known data loss.`, next('To fail over', self, `sfo failover ${name}`));
  }
  if (reasons.some(reason => OUTAGES.includes(reason.code))) {
    return advice('critical', `Some or all resources of ${name} are unavailable`, `Appliance ${active} is active. See the reasons below.`, check);
  }
  const detail = reported(group);
  if (blocked) return advice('warning', `Appliance ${self} cannot take over ${name}`, detail, check);
  if (!readiness) return advice('neutral', `Appliance ${self} is a standby for ${name}`, detail, check);
  if (lossy.some(reason => reason.code !== 'BY-SNAPSHOTS')) {
    return advice('warning', `A failover of ${name} to ${self} may lose writes`, detail, check);
  }
  const headline = `Appliance ${self} is ready to take over ${name}${lossy.length > 0 ? ' from the last snapshot' : ''}`;
  return advice('ok', headline, detail, group.home === self && returnHome(group));
}

function onActive(group, { self, isDown }) {
  const { name, home } = group;
  const reasons = reasonsOf(group);
  const check = next('For a fresh check', self, `sfo check ${name}`);
  if (group.waiting) {
    return advice('critical', `Clients of ${name} may be interrupted`, `Appliance ${self} is active but is waiting.`,
      next('To see which appliances respond', self, 'sfo members'));
  }
  if (reasons.some(reason => OUTAGES.includes(reason.code))) {
    return advice('critical', `Some or all resources of ${name} are unavailable`, `Appliance ${self} is active. See the reasons below.`, check);
  }
  if (group.volumes.some(volume => volume.mirror?.sync === 'BLOCKED')) {
    return advice('critical', `Writes to ${name} are blocked`, 'A volume is waiting for its replication link.', check);
  }
  if (group.reasons.some(reason => reason.code === 'CHECK-INCOMPLETE')) {
    return advice('warning', `Group ${name} could not be verified`, `Appliance ${self} is active, but a probe failed.`, check);
  }
  const serves = `Appliance ${self} is serving ${name}`;
  const awaited = group.reasons.filter(reason => reason.code === 'NFS-GRACE');
  if (awaited.length > 0) {
    return advice('warning', `${serves}, but some NFS requests wait`,
      awaited.length === 1 ? awaited[0].text : `The NFS server waits for ${awaited.length} clients; see the reasons below.`,
      next('If the awaited clients are switched off', self, `sfo share end-grace ${name}`));
  }
  const silent = group.definition.members.filter(isDown);
  if (silent.length > 0) {
    const alone = silent.length === group.definition.members.length - 1;
    return advice('warning', alone ? `${serves} without a standby` : serves,
      `There is no response from ${silent.length > 1 ? 'appliances' : 'appliance'} ${silent.join(' and ')}.`,
      next('If only the agent is stopped', silent[0], 'systemctl start sfo-agent'));
  }
  if (!isReplicating(group)) {
    return advice('warning', `A replica of ${name} is not up to date`, `${serves}. A failover now would be refused or may lose writes.`, check);
  }
  if (reasons.some(reason => reason.weight === 'BLOCKS')) {
    return advice('warning', `${serves}, but a failover would be refused`, 'See the reasons below.', check);
  }
  if (home !== self) return advice('info', `${serves} away from its home`, `Its home, ${home}, is responding.`, returnHome(group));
  return reasons.length > 0
    ? advice('warning', `${serves}, with warnings`, 'See the reasons below.', check)
    : advice('ok', serves, 'This appliance knows of no problem. No action is needed.');
}

function returnHome({ name, home, active, definition }) {
  return definition.maintenance?.includes(home)
    ? next(`When the work on ${home} is finished`, active, `sfo maintenance off ${home}`)
    : next(`To return the group to ${home}`, active, `sfo undo ${name}`);
}
