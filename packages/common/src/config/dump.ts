/** Formats the configuration for `show variables`, `taosd -C` and the startup log. */
import type { Config, ParameterName } from './parameters.ts';
import { hasFlag, parameterNames, parameters } from './parameters.ts';

/**
 * `show variables` truncates names and values to these lengths. The `column_meta` of its REST
 * response reports each as two bytes longer (24 and 41).
 */
const MAX_NAME = 22;
const MAX_VALUE = 39;

/** The width to which the dump pads a name, not counting its colon. */
const NAME_WIDTH = 23;

/** The labels in TDengine's dump, where they differ from the parameter's unit. */
const UNIT_LABELS: Partial<Record<ParameterName, string>> = {
  balanceInterval: '',
  cache: 'Mb',
  compressMsgSize: '',
  days: '',
  fsync: '',
  keep: '',
  logKeepDays: '',
  queryBufferSize: 'byte',
};

/**
 * Returns the rows of `show variables` in TDengine's order, which is the reverse of the parameter
 * table. `epochMs` is the instant at which the time zone's UTC offset is shown.
 */
export function showVariables(config: Config, epochMs = 0): [name: string, value: string][] {
  return parameterNames
    .filter((name) => hasFlag(name, 'show') && name !== 'serverPort') // omitted in TDengine too
    .map((name): [string, string] => [
      name.slice(0, MAX_NAME),
      shownValue(config, name, epochMs).slice(0, MAX_VALUE),
    ])
    .reverse();
}

/**
 * Returns the lines of `taosd -C`: first the parameters with the `show` flag, then the rest. Those
 * with the `hidden` flag are omitted.
 */
export function dumpConfig(config: Config, epochMs = 0): string[] {
  const rule = '==================================';
  const shown = parameterNames.filter((name) => !hasFlag(name, 'hidden'));
  const line = (name: ParameterName): string => dumpLine(config, name, epochMs);
  return [
    'taos global config:',
    rule,
    ...shown.filter((name) => hasFlag(name, 'show')).map(line),
    '',
    'taos local config:',
    rule,
    ...shown.filter((name) => !hasFlag(name, 'show')).map(line),
  ];
}

/** Formats one parameter as ` name:   value(unit)`, for the dump and the startup log. */
export function dumpLine(config: Config, name: ParameterName, epochMs = 0): string {
  const label = UNIT_LABELS[name] ?? parameters[name].unit ?? '';
  const unit = label === '' ? ' ' : `(${label})`;
  return ` ${`${name}:`.padEnd(NAME_WIDTH + 1)}${shownValue(config, name, epochMs)}${unit}`;
}

/** Asia/Shanghai gives `Asia/Shanghai (CST, +0800)`, UTC gives `(UTC, +0000)`. */
export function timeZoneLabel(timezone: string, epochMs: number): string {
  const posix = /^(?:UTC|GMT)([+-])(\d{1,2}):?(\d{2})?$/iu.exec(timezone);
  if (posix !== null) {
    const sign = posix[1] === '-' ? '+' : '-'; // a POSIX offset is positive west of UTC
    return `${timezone} (UTC, ${sign}${posix[2]!.padStart(2, '0')}${posix[3] ?? '00'})`;
  }
  if (/^[+-]/u.test(timezone))
    return `${timezone} (UTC, ${timezone.replace(':', '').padEnd(5, '0')})`;
  if (/^(UTC|GMT|Etc\/UTC)$/iu.test(timezone)) return '(UTC, +0000)';
  const offset = zonePart(timezone, 'longOffset', epochMs).replace('GMT', '').replace(':', '');
  const short = zonePart(timezone, 'short', epochMs);
  const name = /^[A-Z]+$/u.test(short) ? short : zoneInitials(timezone, epochMs);
  return `${timezone} (${name}, ${offset === '' ? '+0000' : offset})`;
}

function zonePart(
  timeZone: string,
  style: 'short' | 'long' | 'longOffset',
  epochMs: number,
): string {
  const parts = new Intl.DateTimeFormat('en-US', { timeZone, timeZoneName: style }).formatToParts(
    epochMs,
  );
  return parts.find((part) => part.type === 'timeZoneName')?.value ?? '';
}

/** China Standard Time gives CST. */
function zoneInitials(timezone: string, epochMs: number): string {
  const words = zonePart(timezone, 'long', epochMs).split(/[\s-]+/u);
  return words
    .map((word) => word[0] ?? '')
    .join('')
    .toUpperCase();
}

function shownValue(config: Config, name: ParameterName, epochMs: number): string {
  const value = config[name];
  if (name === 'timezone') return timeZoneLabel(String(value), epochMs);
  if (hasFlag(name, 'secret')) return '******';
  return parameters[name].type === 'float' ? Number(value).toFixed(6) : String(value);
}
