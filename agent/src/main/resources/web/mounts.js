// @ts-check
// The commands with which clients mount a share.

import { command } from './command.js';
import { h } from './dom.js';
import { note } from './widgets.js';

/** @typedef {import('./storage.js').Share} Share */

/** @param {string} text */
const forShell = text => (/^[\w%+,./:=@-]+$/.test(text) ? text : `'${text.replaceAll("'", "'\\''")}'`);

/**
 * PowerShell also ends a string at a typographic quote.
 * @param {string} text
 */
const forPowerShell = text => (/^[\w\\.:-]+$/.test(text) ? text : `'${text.replace(/['\u2018-\u201b]/g, '$&$&')}'`);

/**
 * @param {Share} share
 * @param {string} address
 */
function linesOf({ name, protocol, guest, options }, address) {
  const host = address.includes(':') ? `[${address}]` : address;
  const windowsHost = address.includes(':') ? `${address.replaceAll(':', '-')}.ipv6-literal.net` : address;
  if (protocol === 'SMB') {
    return {
      'Windows (PowerShell)': `net use Z: ${forPowerShell(`\\\\${windowsHost}\\${name}`)}${guest ? '' : ' /user:USER'}`,
      macOS: `open ${forShell(`smb://${host}/${encodeURIComponent(name)}`)}`,
      Linux: `mount -t cifs -o vers=3,hard,iocharset=utf8,${guest ? 'username=guest,password=' : 'username=USER'} ${forShell(`//${address}/${name}`)} /mnt`,
    };
  }
  const path = options.Mount_Path ?? `/${name}`;
  const only3 = options.Mount_Path_V4 === 'none' || options.Protocols === '3';
  const source = forShell(`${host}:${only3 ? path : options.Mount_Path_V4 ?? path}`);
  return {
    'Windows (PowerShell, with Client for NFS)': options.Protocols !== '4' && `mount.exe -o mtype=hard ${forPowerShell(`\\\\${windowsHost}${path.replaceAll('/', '\\')}`)} Z:`,
    macOS: `mkdir -p ~/mnt && sudo mount -t nfs -o resvport,hard,vers=${only3 ? 3 : 4} ${source} ~/mnt`,
    Linux: `mount -t nfs -o vers=${only3 ? 3 : 4.2},hard ${source} /mnt`,
  };
}

/**
 * @param {Share} share
 * @param {import('./reports.js').Group[]} groups
 */
export function mountLines(share, groups) {
  const address = groups.find(group => group.name === share.group)?.addresses[0]?.split('/')[0];
  return address && h('details.mounts', {}, h('summary', {}, 'How to connect'),
    h('div.remedy', {}, share.protocol === 'SMB' && !share.guest && note('Replace USER with a user\'s name.'), Object.entries(linesOf(share, address)).map(([system, line]) => line && [note(system), command(line)])));
}
