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
  /** `zone` is the offset at the first row, and clocks may change later. */
  readonly isInitialOffset?: boolean;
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
/** How Windows ends the name of a zone. */
const WINDOWS_ZONE = /\b(?:standard|daylight|summer) time\b/i;
/** The first heading of a Windows performance log, whose zone is named in the system's language. */
const PERFORMANCE_LOG = /^\(PDH-[CT]SV /;
/** Windows' bias: the minutes that are added to a local time to give UTC. */
const BIAS = /\(([+-]?\d{1,3})\)$/;
/** Names of one offset all year. */
const FIXED: readonly (readonly [RegExp, string])[] = [
  [/\b(?:JST|KST)\b/i, '+09:00'],
  [/\b(?:HKT|SGT|AWST|BJT|Beijing time)\b|北京时间|东八区/i, '+08:00'],
  [/\b(?:Tokyo|Japan|Korea) Standard Time\b/i, '+09:00'],
  [/\b(?:China|Taipei|Singapore) Standard Time\b/i, '+08:00'],
  [/\bIndia Standard Time\b/i, '+05:30'],
  [/\bMSK\b/i, '+03:00'],
  [/\bGreenwich Standard Time\b/i, 'UTC'],
  [/\bSAST\b/i, '+02:00'],
];
/**
 * Names that fit several zones, or a zone with or without its summer time, each with its possible
 * offsets in hours. Names that are also ordinary words match only in capitals.
 */
const AMBIGUOUS: readonly (readonly [RegExp, ...number[]])[] = [
  // Windows' names come first, since they contain the names of other zones.
  [/\b(?:GMT|British) (?:standard|daylight|summer)\b/i, 0],
  [/\b(?:W\. Europe|Central Europe|Romance) (?:standard|daylight|summer)\b/i, 1],
  [/\b(?:E\. Europe|FLE|GTB) (?:standard|daylight|summer)\b/i, 2],
  [/\b(?:AUS|Australian) Eastern\b/i, 10],
  [/\b(?:AUS|Australian) Central\b/i, 9.5],
  [/\bSA (?:Eastern|Pacific)\b|\bWest Pacific\b|\bCentral (?:Africa|Asia|Brazilian|Pacific)\b/],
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
  const biased = zoneOfBias(text, words);
  if (biased !== undefined) return biased;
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
  const [ambiguous, ...hours] = AMBIGUOUS.find(([pattern]) => pattern.test(words)) ?? [];
  if (ambiguous !== undefined) return { text, hours };
  // In `time_gmt_06_00`, the sign is lost.
  if (/(?:UTC|GMT)[ .]{0,2}(?:0?[1-9]|plus|minus)/i.test(words)) return { text };
  const fixed = UTC.test(words) ? 'UTC' : FIXED.find(([pattern]) => pattern.test(words))?.[1];
  return fixed === undefined ? undefined : { text, zone: timeZone(fixed) };
}

/** The offset in a heading such as `(PDH-CSV 4.0) (GMT Daylight Time)(-60)`, which is an hour east. */
function zoneOfBias(text: string, words: string): StatedZone | undefined {
  const bias = BIAS.exec(words.trimEnd())?.[1];
  if (bias === undefined) return undefined;
  // In any other heading, the number may be that of a channel.
  if (!PERFORMANCE_LOG.test(words) && !WINDOWS_ZONE.test(words)) return undefined;
  const minutes = Math.abs(Number(bias));
  if (minutes === 0 && !WINDOWS_ZONE.test(words)) return { text, zone: timeZone('UTC') };
  const sign = Number(bias) > 0 ? '-' : '+';
  return { text, zone: findZone(sign + offsetDigits(minutes)), isInitialOffset: true };
}

/** 90 minutes are `01:30`. */
function offsetDigits(minutes: number): string {
  const hours = String(Math.floor(minutes / 60)).padStart(2, '0');
  return `${hours}:${String(minutes % 60).padStart(2, '0')}`;
}

/** Whether a heading has a name such as `Iran Standard Time`. */
export function hasWindowsZone(heading: string): boolean {
  return WINDOWS_ZONE.test(spaced(heading));
}

/**
 * The zone in a title line such as `Time zone: UTC+1`. The label is required, since a zone without
 * one may apply only to the date of the export.
 */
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

/**
 * Whether a title names a zone without a label such as `Time zone`. A zone that belongs to a time
 * in the title, as in `Exported at 08:00 UTC`, does not count.
 */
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
