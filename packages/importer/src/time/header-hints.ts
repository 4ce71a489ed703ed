/** What the lines above the data say about times: their zone, and the order of day, month and year. */
import { findZone, timeZone, type TimeZone } from '@tdnode/common';
import type { DateOrder } from '../values/dates.ts';

/** A zone that a header names. */
export interface StatedZone {
  readonly text: string;
  /** Undefined if the text has several meanings. */
  readonly zone?: TimeZone | undefined;
  /** The offsets that it may then stand for, in hours east of UTC. */
  readonly hours?: readonly number[];
}

/** Longer text is prose. */
const MAX_LENGTH = 200;
const IANA =
  /\b(?:Africa|America|Antarctica|Asia|Atlantic|Australia|Canada|Etc|Europe|Indian|Pacific|US)\/[\w/+-]{2,40}/i;
/** `gmt_create` and `gmt_modified` are customary names for local times. */
const UTC =
  /(?:\b|time|date|stamp)(?:UTC|GMT(?! (?:creat|modif|updat))|Zulu)(?:time|date|(?![a-z]))|[([](?:Z|UT)[)\]]|universal time|greenwich mean/i;
const OFFSET =
  /(?:(?:UTC|GMT)[ (]{0,2}|(?:^|[([ ])(?=[+-]\d\d:?\d\d))([+-]) ?(\d\d?)(?::?(\d\d)|(\.\d\d?))?(?!\d)/i;
const ZONE_LABEL =
  /time[ _-]?(?:zone|reference|standard|system|basis)|zeit(?:zone|bezug)|时区|\btz\b|(?:utc|gmt)[ _]offset|\b(?:time(?:stamp)?|date)s (?:are|in)\b|\ball times\b/i;
/** Names of one offset all year. */
const FIXED: readonly (readonly [RegExp, string])[] = [
  [/\b(?:JST|KST)\b/i, '+09:00'],
  [/\b(?:HKT|SGT|AWST|BJT|Beijing time)\b|北京时间|东八区/i, '+08:00'],
  [/\bMSK\b/i, '+03:00'],
  [/\bSAST\b/i, '+02:00'],
];
/** Names of several zones, or of a zone with or without its summer time. Those that are also words need capitals. */
const AMBIGUOUS: readonly (readonly [RegExp, ...number[]])[] = [
  [/\b(?:CES?T|MES?Z|Central European)\b/i, 1],
  [/\b(?:EES?T|Eastern European)\b/i, 2],
  [/\b(?:WES?T|BST)\b/, 0],
  [/\b(?:E[SDP]?T|edt|Eastern)\b/, -5],
  [/\b(?:CST|cst)\b/, -6, 8],
  [/\b(?:C[DP]T|cdt|Central)\b/, -6],
  [/\b(?:M[SD]T|Mountain)\b/i, -7],
  [/\b(?:P[SD]?T|p[sd]t|Pacific)\b/, -8],
  [/\bAK[SD]T\b/i, -9],
  [/\bHST\b/, -10],
  [/\bA[SD]T\b/, -4, 3],
  [/\bIST\b/, 5.5, 2, 0],
  [/\bAC[SD]T\b/i, 9.5],
  [/\bAE[SD]T\b/i, 10],
  [/\bNZ[SD]T\b/i, 12],
];

/** Separates the words of `time_utc` and `timeUTC`. */
export function spaced(heading: string): string {
  return heading.replaceAll(/_|(?<=[a-z])(?=[A-Z])|(?<=[A-Z]{2})(?=[A-Z][a-z])/g, ' ');
}

/** The zone in a column's heading or unit. Offsets are positive to the east, as loggers write them. */
export function zoneInHeading(text: string): StatedZone | undefined {
  if (text.length > MAX_LENGTH) return undefined;
  const name = IANA.exec(text)?.[0];
  if (name !== undefined) return { text, zone: findZone(name) };
  const words = spaced(text.normalize('NFKC')).replaceAll(/[−–]/g, '-');
  const offset = OFFSET.exec(words);
  if (offset !== null) {
    const [whole, sign, hour = '', minute, fraction = '0'] = offset;
    const minutes = Number(minute ?? Math.round(Number(fraction) * 60));
    // Windows labels a zone that has summer time with its winter offset: (UTC+01:00) Berlin.
    if (/^(?:\) [a-z]|\/)/i.test(words.slice(offset.index + whole.length)))
      return { text, hours: [Number(`${sign}1`) * (Number(hour) + minutes / 60)] };
    const digits = `${hour.padStart(2, '0')}:${String(minutes).padStart(2, '0')}`;
    return { text, zone: findZone(sign + digits) };
  }
  const [, ...hours] = AMBIGUOUS.find(([pattern]) => pattern.test(words)) ?? [];
  if (hours.length > 0) return { text, hours };
  // In `time_gmt_06_00`, the sign is lost.
  if (/(?:UTC|GMT)[ .]{0,2}(?:0?[1-9]|plus|minus)/i.test(words)) return { text };
  const fixed = UTC.test(words) ? 'UTC' : FIXED.find(([pattern]) => pattern.test(words))?.[1];
  return fixed === undefined ? undefined : { text, zone: timeZone(fixed) };
}

/** The zone in a title line such as `Time zone: UTC+1`. Without such a label, it may be that of the export's date. */
export function zoneInTitle(text: string): StatedZone | undefined {
  const label = ZONE_LABEL.exec(text);
  if (label === null) return undefined;
  const rest = text.slice(label.index + label[0].length).replace(/^[\s:=：]+/, '');
  // `Times are local, not UTC` names the zone that it does not mean.
  const value = rest.replace(/\bnot (?:in )?(?:UTC|GMT)\b/i, '');
  if (/^(?:UT|Z)$/.test(value)) return { text, zone: timeZone('UTC') };
  const stated = zoneInHeading(/^[+-]\d/.test(value) ? `UTC${value}` : value);
  return stated === undefined ? undefined : { ...stated, text };
}

/** Whether a title names a zone without a label, and not for a time of its own as `Exported at 08:00 UTC` does. */
export function hasUnlabelledZone(title: string): boolean {
  const hasOwnTime = /(?<![\d+-])\d\d?:\d\d/.test(title);
  return !hasOwnTime && zoneInHeading(title) !== undefined;
}

/** Whether a heading or title has a label such as `Time zone`. */
export function mentionsZone(heading: string): boolean {
  return ZONE_LABEL.test(spaced(heading));
}

/** The order in a heading such as `Date (dd/mm/yy)` or `TT.MM.JJJJ`. */
export function orderInHeading(text: string): DateOrder | undefined {
  if (/(?:dd?|tt|jj)[-/.]mm?[-/.](?:yy|jj|aa)/i.test(text)) return 'dmy';
  if (/m[-/.]dd?[-/.]yy/i.test(text)) return 'mdy';
  return /(?:yy|jj)[-/.]mm?[-/.][dt]/i.test(text) ? 'ymd' : undefined;
}
