// Line icons on a 24 by 24 grid. Each tone has its own shape, so that no state depends on colour.

import { h } from './dom.js';

const RING = 'M12 3a9 9 0 1 0 0 18 9 9 0 0 0 0-18';
const PATHS = {
  ok: `${RING}M8 12.4l2.8 2.8L16 9.5`,
  warning: 'M12 3.5 2.5 20h19zM12 10v4.5M12 17.2v.1',
  critical: 'M8.3 3h7.4L21 8.3v7.4L15.7 21H8.3L3 15.7V8.3zM9 9l6 6M15 9l-6 6',
  busy: 'M20 12a8 8 0 1 1-2.6-5.9M18 2.5v4h-4',
  info: `${RING}M12 11v5.5M12 7.7v.1`,
  neutral: `${RING}M8.5 12h7`,
  waiting: RING,
  undone: 'M8 5 4 9l4 4M4 9h10a5.5 5.5 0 0 1 0 11H9',
  copy: 'M9 9h11v11H9zM5 15H4V4h11v1',
  logo: 'M4 8h15m-4-4 4 4-4 4M20 17H5m4-4-4 4 4 4',
  theme: `${RING}v18M12 8h7.5M12 12h9M12 16h7.5`,
  overview: 'M4 4h7v9H4zM15 4h5v5h-5zM15 13h5v7h-5zM4 17h7v3H4z',
  volumes: 'M4 6c0-4 16-4 16 0s-16 4-16 0v12c0 4 16 4 16 0V6M4 12c0 4 16 4 16 0',
  charts: 'M4 4v16h16M8 15l4-6 3 4 5-7',
  clients: 'M3 5h18v11H3zM12 16v4M8 20h8',
  users: 'M12 4a4 4 0 1 0 0 8 4 4 0 0 0 0-8M4 21c0-8 16-8 16 0',
  shares: 'M3 5h6l2 3h10v11H3z',
  targets: `${RING}M12 8a4 4 0 1 0 0 8 4 4 0 0 0 0-8`,
  services: 'M4 5h16v15H4zM4 10h16M8 3v4M16 3v4',
  snapshots: 'M3 7h4l2-3h6l2 3h4v13H3zM12 9.5a3.5 3.5 0 1 0 0 7 3.5 3.5 0 0 0 0-7',
  history: `${RING}M12 7v5l3.5 2`,
  backups: 'M3 4h18v5H3zM5 9v11h14V9M10 13h4',
  system: 'M9 3v5M15 3v5M6 8h12v4a6 6 0 0 1-12 0zM12 18v3',
};

/** Inside a drawing, pass x, y, width and height. */
export function icon(name, placement = {}) {
  return h('svg.icon', { viewBox: '0 0 24 24', width: 18, height: 18, 'aria-hidden': 'true', ...placement }, h('path', { d: PATHS[name] }));
}
