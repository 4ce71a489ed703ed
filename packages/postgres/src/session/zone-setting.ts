/** The values of the setting `TimeZone`. Each is a name that both PostgreSQL and TDnode read alike. */
import { findZone, timeZone } from '@tdnode/common';

const DAY_MINUTES = 24 * 60;

/**
 * Reads a zone as PostgreSQL does: a number or an interval counts east of Greenwich, but `+08:00`
 * and `UTC+8` count west. Returns undefined if there is no such zone.
 */
export function zoneSetting(text: string): string | undefined {
  const hours = /^([+-]?\d+(?:\.\d+)?)$/.exec(text) ?? /^interval '([+-]?\d+) hours?'$/i.exec(text);
  if (hours !== null) return fixedZone(Number(hours[1]) * 60);
  const interval = /^interval '([^']*)'$/i.exec(text)?.[1];
  const clock = /^([+-]?)(\d\d?):([0-5]\d)(?::00)?$/.exec(interval ?? text);
  if (clock !== null) {
    const minutes = (Number(clock[2]) * 60 + Number(clock[3])) * (clock[1] === '-' ? -1 : 1);
    return fixedZone(interval === undefined ? -minutes : minutes);
  }
  if (/^(?:utc|gmt)$/i.test(text)) return text.toUpperCase();
  if (!/^[a-z<]/i.test(text) || findZone(text)?.name !== text) return undefined;
  if (!text.includes('/')) return text;
  // Clients look the name up in files, where its case matters.
  const official = new Intl.DateTimeFormat('en', { timeZone: text }).resolvedOptions().timeZone;
  return official.toLowerCase() === text.toLowerCase() ? official : text;
}

/** The setting for the `timezone` of taos.cfg, in which `+08:00` counts east. */
export function serverZoneSetting(configured: string): string {
  const zone = timeZone(configured);
  return /^[+-]/.test(zone.name) ? fixedZone(zone.offsetMs(0) / 60_000)! : zone.name;
}

/** PostgreSQL's name for an offset, such as `<+05:30>-05:30`, but without the first colon. */
function fixedZone(minutesEast: number): string | undefined {
  const size = Math.abs(minutesEast);
  if (!Number.isInteger(size) || size >= DAY_MINUTES) return undefined;
  const parts = size % 60 === 0 ? [size / 60] : [Math.floor(size / 60), size % 60];
  const digits = parts.map((part) => String(part).padStart(2, '0'));
  const [east, west] = minutesEast < 0 ? '-+' : '+-';
  return `<${east}${digits.join('')}>${west}${digits.join(':')}`;
}
