// The frame around the pages: navigation, the state of the connection, and keyboard handling.

import { agentTime } from './api.js';
import { backupsPage } from './backups.js';
import { chartsPage } from './charts.js';
import { clientsPage } from './clients.js';
import { command } from './command.js';
import { dialogView, failureNotices, isAsking } from './confirm.js';
import { h, mount, redraw } from './dom.js';
import { span } from './format.js';
import { historyPage } from './history.js';
import { icon } from './icons.js';
import { live, startPolling } from './live.js';
import { clusterOf } from './model.js';
import { overviewPage } from './overview.js';
import { memberLinks } from './reports.js';
import { servicesPage, sharesPage, targetsPage } from './resources.js';
import { signInPage, signOutButton } from './session.js';
import { snapshotsPage } from './snapshots.js';
import { systemPage } from './system.js';
import { startTheme, themeButton } from './theme.js';
import { usersPage } from './users.js';
import { volumesPage } from './volumes.js';
import { badge, empty, note } from './widgets.js';

const PAGES = [
  { id: 'overview', title: 'Overview', render: overviewPage },
  { id: 'volumes', title: 'Volumes', render: volumesPage },
  { id: 'charts', title: 'Charts', render: chartsPage },
  { id: 'clients', title: 'Clients', render: clientsPage },
  { id: 'shares', title: 'Shares', render: sharesPage },
  { id: 'users', title: 'Users', render: usersPage },
  { id: 'targets', title: 'iSCSI targets', render: targetsPage },
  { id: 'services', title: 'Jobs', render: servicesPage },
  { id: 'snapshots', title: 'Snapshots', render: snapshotsPage },
  { id: 'history', title: 'History', render: historyPage },
  { id: 'backups', title: 'Config backups', render: backupsPage },
  { id: 'system', title: 'System', render: systemPage },
];
/** Longer than the slowest polling interval. */
const DELAYED_MILLIS = 8000;

const focusPage = () => document.querySelector('main').focus({ preventScroll: true });

function view() {
  const page = PAGES.find(({ id }) => location.hash === `#${id}`) ?? PAGES[0];
  const cluster = live.outlook && clusterOf(live, agentTime());
  const worst = cluster && !live.lost ? cluster.verdicts[0] : null;
  const headline = live.lost ? 'Connection lost' : worst?.headline;
  const title = [headline, cluster?.self, 'simple-failover'].filter(Boolean).join(' · ');
  if (document.title !== title) document.title = title;
  return [
    h('button.skip', { type: 'button', inert: isAsking(), onclick: focusPage }, 'Skip to the content'),
    h('aside', { inert: isAsking() },
      h('div.brand', {}, h('span.logo', {}, icon('logo')), 'simple-failover'),
      h('nav', { 'aria-label': 'Pages' }, PAGES.map(other => h('a', { href: `#${other.id}`, 'aria-current': other === page && 'page' }, icon(other.id), other.title))),
      h('div.about', {}, themeButton(), !live.signedOut && signOutButton(), cluster && note(`Version ${cluster.version}`))),
    h('main', { tabindex: -1, inert: isAsking() },
      h('header.top', {}, h('h1', {}, page.title), cluster && memberLinks(cluster), cluster && h('span.muted', {}, 'Appliance ', h('strong', {}, cluster.self)), connection()),
      h('div.announcer', { role: 'status' }, headline),
      live.lost && lostBanner(cluster),
      failureNotices(),
      page.id !== 'overview' && ['critical', 'warning', 'busy'].includes(worst?.tone)
        && h('a.notice', { class: worst.tone, href: '#overview' }, icon(worst.tone), `${worst.headline}. Open the overview.`),
      h('div.page', { key: page.id, class: live.lost && 'stale' }, content(page, cluster))),
    dialogView(),
  ];
}

/** A page that cannot be drawn must not leave the previous state on the screen. */
function content(page, cluster) {
  if (!cluster) return !live.lost && (live.signedOut ? signInPage() : empty('Connecting to the agent…'));
  try {
    return page.render(cluster, Boolean(live.lost));
  } catch (error) {
    console.error(error);
    return h('p.notice.critical', {}, icon('critical'), `This page could not be drawn (${error.message}). Reload it, or run: sfo status`);
  }
}

function connection() {
  if (live.lost) return badge({ tone: 'critical', label: 'Disconnected' });
  if (!live.outlook) return badge({ tone: 'neutral', label: live.signedOut ? 'Signed out' : 'Connecting' });
  return badge(Date.now() - live.receivedAt > DELAYED_MILLIS ? { tone: 'warning', label: 'Delayed' } : { tone: 'ok', label: 'Live' });
}

function lostBanner(cluster) {
  const others = cluster?.members.filter(member => !member.self).map(member => member.appliance) ?? [];
  return h('section.verdict.critical.lost', {},
    h('div.emblem', {}, icon('critical')),
    h('div.message', {},
      h('h2', { role: 'alert' }, cluster ? `Connection to the agent on ${cluster.self} lost` : 'Cannot reach the agent'),
      h('p', {}, `${live.lost} The page keeps retrying.`,
        others.length > 0 && ` To see whether the appliance itself is down, open the dashboard of ${others.join(' or ')}.`),
      cluster && h('p', {}, h('strong', {}, `Everything below is ${span(Date.now() - live.receivedAt)} old.`))),
    h('div.next', {}, note(`To check the agent, run on ${cluster?.self ?? 'the appliance'}:`), command('systemctl status sfo-agent', cluster?.self)));
}

addEventListener('hashchange', () => {
  scrollTo(0, 0);
  focusPage();
  redraw();
});
addEventListener('keydown', event => {
  const filter = document.querySelector('input[type=search]');
  if (event.key === '/' && filter && !event.target.matches('input, select') && !event.ctrlKey && !event.metaKey) {
    event.preventDefault();
    filter.focus();
  }
});
addEventListener('resize', redraw);
setInterval(redraw, 1000);
startTheme();
mount(document.getElementById('app'), view);
startPolling();
