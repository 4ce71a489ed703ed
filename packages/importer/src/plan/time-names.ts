/** What the name of a column says about the times in it. */
import { looseName, sqlName, withoutUnit } from '../read/names.ts';
import { spaced } from '../time/header-hints.ts';
import { isTimeName } from '../values/field-kind.ts';

/** A name that says only "time", perhaps with a zone or unit. */
const PLAIN = /^\W*(?:ts|(?:date\W?)?time(?: ?stamp)?)(?:$| ?[([]| (?:utc|[mun]?s)$)/i;
const READING = /\b(?:measured|observed|recorded|sampled|logged)\b/i;
/** The start of a row's own period, or of a batch or query that many rows share. */
const START = /\b(?:start|begin|from)\b/i;
/** When a row was handled, or its period ended. */
const SECONDARY =
  /\b(?:updat|modif|creat|insert|receiv|upload|export|import|ingest|sync|install|calibrat|expir|(?:end|until)\b)|更新|修改|创建|入库|上传|结束/i;
/** When a row was last corrected. */
const REVISION = /\b(?:updat|modif|revis|correct|chang|edit)|更新|修改/i;
/** Words for a group of rows. A name such as `batch_time` is not the time of a single reading. */
const GROUP = /\b(?:batch|session|run|job|shift|file|query|report)\b/i;
const SAMPLE = /\b(?:sample|measure(?:ment)?|observation|obs|reading|event)\b/i;
const DEVICE =
  /\b(?:device|dev|sensor|station|meter|host|node|site|machine|asset|vehicle|channel|serial|ticker|symbol|name|tag|gerät)s?(?:id)?\b|\w id\b|设备|站点|测点/i;
const CLOCK =
  /\b(?:time(?:stamp)?|clock|hour|(?:uhr)?zeit|tijd(?:stip)?|tid|heure|hora|ora|start|from|von|period|interval|utc|gmt|hh:?mm)\b|时间|时刻|时段|時間|時刻|время/i;
const NOT_CLOCK =
  /\b(?:hours|run(?:ning|time)?|duration|elapsed|total|spent|(?:up|down|on|idle|operating|sleep) ?time|peak|max|sunrise|sunset)\b|dauer|laufzeit|时长|运行/i;
/** The columns of a time that is split into numbers, by their patterns, from the longest unit. */
export const PART_NAMES = {
  YYYY: /^(?:year|yr|yyyy|jahr|年)(?:$| ?[([])/i,
  MM: /^(?:month|mon?|monat|月)(?:$| ?[([])/i,
  DD: /^(?:day|dy|dd|tag|日)(?:$| ?[([])/i,
  HH24: /^(?:hour|hr?|hh|stunde|heure|hora|小?时)(?:$| ?[([]|[ _]utc$)/i,
  MI: /^(?:minute|分钟?)(?:$| ?[([])/i,
  SS: /^(?:second|sec|sekunde|秒)(?:$| ?[([])/i,
};
/** A column that may have the milliseconds of a time, such as `ms`, `Millitm` or `time_msec`. */
export const MILLISECONDS_NAME =
  /^(?:(?:time|ts|zeit)[ _]?)?[([]?(?:ms|msecs?|millis?|millitm|milli ?se[ck](?:onds?|unden?|s)?|毫秒)[)\]]?$/i;

/**
 * How surely a name denotes the time of each row. Examples, from `none` to `plain`: `_start`,
 * `start_time`, `sample_time`, `time`.
 */
export const Certainty = { none: 0, weak: 1, likely: 2, plain: 3 } as const;

/** One of `Certainty`. */
export function certaintyOf(heading: string): number {
  const words = spaced(heading);
  if (PLAIN.test(words)) return Certainty.plain;
  if (START.test(words) || SECONDARY.test(words))
    // The `date` within `updated` does not count.
    return isTimeName(words.replace(SECONDARY, '')) ? Certainty.weak : Certainty.none;
  return isTimeName(heading) || READING.test(words) ? Certainty.likely : Certainty.none;
}

/** Whether a name such as `updated_at` or `end` denotes another time than that of the reading. */
export function isSecondary(heading: string): boolean {
  return SECONDARY.test(spaced(heading));
}

/** Whether a name such as `measured` or `from` denotes the time of the reading, provided that it has dates. */
export function isEvent(heading: string): boolean {
  const words = spaced(heading);
  return READING.test(words) || START.test(words);
}

/** Whether a name such as `time`, `sample_time` or `start` says that this is the time of the reading. */
export function isClearTime(heading: string): boolean {
  const words = spaced(heading);
  if (PLAIN.test(words)) return true;
  if (SECONDARY.test(words) || GROUP.test(words)) return false;
  return isEvent(heading) || SAMPLE.test(words);
}

/** Whether a name says only "date". */
export function isPlainDate(heading: string): boolean {
  return /^(?:date|datum|fecha|日期)$/.test(looseName(heading));
}

/** Whether a name such as `updated_at` denotes the time of a correction. */
export function isRevision(heading: string): boolean {
  return REVISION.test(spaced(heading));
}

/** Whether a name such as `sensor` or `pump_id` denotes the source of a row. */
export function isDeviceName(heading: string): boolean {
  return DEVICE.test(spaced(heading));
}

/** Whether a name such as `id` denotes the number of something, which may be a device or a row. */
export function isNumberName(heading: string): boolean {
  return /\b(?:id|n[or]|num(?:ber)?|code|unit|address)\b|编号/i.test(spaced(heading));
}

/**
 * How clearly a name denotes a time of day: `clock` is `plain`, `local clock` is `partial`, and
 * `run time` is `denied`, because it names something else.
 */
export function clockNaming(heading: string): 'plain' | 'partial' | 'none' | 'denied' {
  const words = spaced(heading);
  if (NOT_CLOCK.test(words)) return 'denied';
  const word = CLOCK.exec(words)?.[0];
  if (word === undefined) return 'none';
  return word === words ? 'plain' : 'partial';
}

/** Whether a name has no other word than one for a time of day, as in `<TIME>` or `Time (UTC)`. */
export function isClockName(heading: string): boolean {
  return clockNaming(sqlName(withoutUnit(heading)).replaceAll('_', ' ').trim()) === 'plain';
}
