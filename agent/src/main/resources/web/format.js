// Sizes, durations and times as text.

export function size(bytes) {
  const units = ['B', 'KiB', 'MiB', 'GiB', 'TiB', 'PiB', 'EiB'];
  const unit = bytes < 1 ? 0 : Math.floor(Math.log2(bytes) / 10);
  const value = bytes / 1024 ** unit;
  return `${Number(value.toFixed(value < 100 ? 1 : 0))} ${units[unit]}`;
}

export function duration(millis) {
  if (millis < 1000) return `${Math.round(millis)} ms`;
  return millis < 10000 ? `${(millis / 1000).toFixed(1)} s` : span(millis);
}

export function span(millis) {
  const seconds = Math.max(0, Math.floor(millis / 1000));
  if (seconds < 120) return `${seconds} s`;
  if (seconds < 7200) return `${Math.floor(seconds / 60)} min`;
  return seconds < 172800 ? `${Math.floor(seconds / 3600)} h` : `${count(Math.floor(seconds / 86400), 'day')}`;
}

/** The agent reports the epoch for a time that it does not know. */
export const ago = (instant, now) => (Date.parse(instant) > 0 ? `${span(now - Date.parse(instant))} ago` : 'at an unknown time');

export function utc(instant) {
  return Date.parse(instant) > 0 ? `${new Date(instant).toISOString().slice(0, 19).replace('T', ' ')} UTC` : 'Unknown';
}

export const number = value => value.toLocaleString('en');

export const count = (value, noun) => `${number(value)} ${noun}${value === 1 ? '' : 's'}`;

/** FAILED_OVER becomes "Failed over". */
export const words = constant => constant.charAt(0).toUpperCase() + constant.slice(1).toLowerCase().replaceAll('_', ' ');
