/** Time zones as PostgreSQL names and applies them. */
import {
  MS_PER_DAY,
  findZone,
  invalidOperation,
  timeZone,
  type TaosError,
  type TimeZone,
} from '@tdnode/common';

/** Hours east of Greenwich. An abbreviation has one offset all year, also where a zone has that name. */
const ABBREVIATIONS: ReadonlyMap<string, number> = new Map(
  Object.entries({
    pst: -8,
    pdt: -7,
    mst: -7,
    mdt: -6,
    cst: -6,
    cdt: -5,
    est: -5,
    edt: -4,
    bst: 1,
    cet: 1,
    cest: 2,
    eet: 2,
    eest: 3,
    jst: 9,
  }),
);

const SAMPLED_HALF_YEARS = 60;
/** No zone changes its offset and changes it back within this time. */
const SHORTEST_OFFSET_MS = 6 * MS_PER_DAY;
const MAX_CHECKED_MS = 366 * MS_PER_DAY;

/** The zone of a name such as `Europe/Berlin`, `CET` or `UTC+8`; undefined if it is unknown. */
export function zoneNamed(name: string): TimeZone | undefined {
  if (/^(?:utc|gmt|z|zulu)$/i.test(name)) return timeZone('UTC');
  const hoursEast = ABBREVIATIONS.get(name.toLowerCase());
  if (hoursEast !== undefined) return timeZone(`UTC${-hoursEast}`);
  // A bare offset counts west, as in POSIX.
  if (/^[+-]?\d\d?(?::\d\d)?$/.test(name)) return findZone(`UTC${name}`);
  // Any other plain word may be an abbreviation that PostgreSQL reads differently.
  const zone = /^[a-z<]/i.test(name) && /[/\d]/.test(name) ? findZone(name) : undefined;
  return zone?.name === name ? zone : undefined;
}

export function unknownZone(name: string): TaosError {
  return invalidOperation(
    'invalid parameters',
    `'${name}' is not a time zone such as 'Europe/Berlin'`,
  );
}

/** Whether the zone's offset has differed between the seasons or years of this century. */
export function changesClocks(zone: TimeZone): boolean {
  const offsets = Array.from({ length: SAMPLED_HALF_YEARS }, (_, i) =>
    zone.offsetMs(Date.UTC(2000, i * 6)),
  );
  return new Set(offsets).size > 1;
}

/** Whether an instant is no further from a change of the zone's offset than the clocks move in it. */
export function isNearClockChange(zone: TimeZone, ms: number): boolean {
  const change = (margin: number): number =>
    Math.abs(zone.offsetMs(ms + margin) - zone.offsetMs(ms - margin - 1));
  return change(change(MS_PER_DAY)) > 0;
}

/** The zone's offset between two instants. Undefined if it changes, or the span is too long to check. */
export function steadyOffset(zone: TimeZone, first: number, last: number): number | undefined {
  if (first > last || last - first > MAX_CHECKED_MS) return undefined;
  const offset = zone.offsetMs(last);
  for (let at = first; at < last; at += SHORTEST_OFFSET_MS)
    if (zone.offsetMs(at) !== offset) return undefined;
  return offset;
}
