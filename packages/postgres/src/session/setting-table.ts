/** The settings of a session, and the values that TDnode honours. */
import { COLUMN_NAME_MAX } from '@tdnode/common';
import { readBoolean } from '@tdnode/query';
import { PostgresError, SqlState } from '../wire/errors.ts';
import { zoneSetting } from './zone-setting.ts';

/** The values that a setting takes. */
interface Domain {
  /** Returns the value as `show` prints it, or undefined to refuse it. */
  read(text: string): string | undefined;
  /** Completes "it must be". */
  readonly expected: string;
  /** Warnings for the values that are accepted only because clients insist on them. */
  readonly caveats?: ReadonlyMap<string, string>;
}

/** One of PostgreSQL's run-time parameters. */
export interface Setting {
  /** In PostgreSQL's case. */
  readonly name: string;
  readonly initial: string;
  /** Undefined if it cannot be changed. */
  readonly domain: Domain | undefined;
  /** Whether the client gets a ParameterStatus for it. */
  readonly isReported: boolean;
}

const MAX_VALUE_LENGTH = 1024;
const MAX_PROGRAM_LENGTH = 63;
const UNIT_MS = { d: 86_400_000, h: 3_600_000, min: 60_000, s: 1000, ms: 1 };

const anyText: Domain = { read: (text) => text, expected: 'text' };

const bool: Domain = {
  read: (text) => (readBoolean(text) === undefined ? undefined : readBoolean(text) ? 'on' : 'off'),
  expected: 'on or off',
};

const duration: Domain = {
  read(text) {
    const ms = durationMs(text);
    if (!(ms < 2 ** 31)) return undefined;
    const [unit, size] = Object.entries(UNIT_MS).find(([, size]) => ms % size === 0)!;
    return ms === 0 ? '0' : `${ms / size}${unit}`;
  },
  expected: "milliseconds, or a time such as '30s', of at most 24 days",
};

const defaultIsolation: Domain = {
  ...oneOf('read committed', 'read uncommitted'),
  expected: 'read committed, because each statement sees the newest rows',
};

/** postgres_fdw and pg_dump begin every transaction with `repeatable read`. */
const isolation: Domain = {
  ...oneOf('read committed', 'read uncommitted', 'repeatable read'),
  expected: defaultIsolation.expected,
  caveats: new Map([
    ['repeatable read', 'reads are not repeatable: each statement sees the newest rows'],
  ]),
};

/** SQL_ASCII asks for no conversion. */
const encoding: Domain = {
  read: (text) =>
    /^'?(?:utf[-_]?8|unicode)'?$/i.test(text)
      ? 'UTF8'
      : /^sql_ascii$/i.test(text)
        ? 'SQL_ASCII'
        : undefined,
  expected: 'UTF8',
};

/** The order applies to dates such as 1/2/2024, which are refused in any case. */
const dateStyle: Domain = {
  read(text) {
    const words = text
      .toUpperCase()
      .split(',')
      .map((word) => word.trim());
    const order = words.filter((word) => word !== 'ISO').join() || 'MDY';
    return ['MDY', 'DMY', 'YMD'].includes(order) ? `ISO, ${order}` : undefined;
  },
  expected: 'ISO',
};

const program: Domain = {
  ...anyText,
  read: (text) => text.slice(0, MAX_PROGRAM_LENGTH).replaceAll(/[^ -~]/g, '?'),
};

const zone: Domain = {
  read: zoneSetting,
  expected: "a name such as 'Europe/Berlin', or the hours east of Greenwich",
};

type Row = readonly [name: string, initial: string, domain?: Domain];

const reported: readonly Row[] = [
  ['application_name', '', program],
  ['client_encoding', 'UTF8', encoding],
  ['DateStyle', 'ISO, MDY', dateStyle],
  ['default_transaction_read_only', 'off', bool],
  ['in_hot_standby', 'off'],
  ['integer_datetimes', 'on'],
  // Drivers set it when they connect. A result with an interval needs the default.
  ['IntervalStyle', 'postgres', oneOf('postgres', 'postgres_verbose', 'iso_8601')],
  ['is_superuser', 'off'],
  ['server_encoding', 'UTF8'],
  ['server_version', '15.0'],
  ['session_authorization', ''],
  ['standard_conforming_strings', 'on', only('on', bool)],
  ['TimeZone', 'UTC', zone],
];

const others: readonly Row[] = [
  ['bytea_output', 'hex', oneOf('hex')],
  ['client_min_messages', 'notice', oneOf('debug', 'log', 'info', 'notice', 'warning', 'error')],
  ['default_transaction_isolation', 'read committed', defaultIsolation],
  ['extra_float_digits', '1', oneOf('1', '2', '3')],
  ['idle_in_transaction_session_timeout', '0', duration],
  ['idle_session_timeout', '0', duration],
  ['lc_collate', 'C'],
  ['lc_ctype', 'C'],
  ['max_identifier_length', String(COLUMN_NAME_MAX)],
  ['max_index_keys', '32'],
  // With `user`, the setting of the session's user applies.
  ['missing_history', 'user', oneOf('user', 'warning', 'error')],
  ['search_path', '"$user", public', anyText],
  ['server_version_num', '150000'],
  ['statement_timeout', '0', duration],
  ['transaction_isolation', 'read committed', isolation],
  ['transaction_read_only', 'off', bool],
  // These control what TDnode does not have, so every value holds.
  ['check_function_bodies', 'on', bool],
  ['default_transaction_deferrable', 'off', bool],
  ['jit', 'off', bool],
  ['lock_timeout', '0', duration],
  ['row_security', 'on', bool],
  ['transaction_deferrable', 'off', bool],
];

/** By lower-case name, in order. */
export const SETTINGS: ReadonlyMap<string, Setting> = new Map(
  [...reported, ...others]
    .map(
      ([name, initial, domain], i) =>
        [name.toLowerCase(), { name, initial, domain, isReported: i < reported.length }] as const,
    )
    .sort(([a], [b]) => (a < b ? -1 : 1)),
);

/** The values of a setting. Throws PostgresError if there is no such setting, or it is constant. */
export function domainOf(key: string): Domain {
  const setting = SETTINGS.get(key);
  if (setting === undefined)
    throw new PostgresError(
      SqlState.undefinedObject,
      `unrecognized configuration parameter "${key}"`,
    );
  if (setting.domain === undefined)
    throw new PostgresError(
      SqlState.cantChangeRuntimeParam,
      `parameter "${key}" cannot be changed`,
    );
  return setting.domain;
}

/** Checks a value, and returns it as `show` prints it. Throws PostgresError. */
export function settingValue(key: string, text: string): string {
  const domain = domainOf(key);
  const isShort = text.length <= MAX_VALUE_LENGTH;
  const value = isShort ? domain.read(text) : undefined;
  if (value !== undefined) return value;
  const expected = isShort ? domain.expected : `at most ${MAX_VALUE_LENGTH} characters`;
  throw new PostgresError(
    SqlState.invalidParameterValue,
    `invalid value for parameter "${key}": "${text}"; it must be ${expected}`,
  );
}

/** The milliseconds of a time such as `5s`, or NaN if it is invalid. */
export function durationMs(text: string): number {
  if (text === '0') return 0;
  const [, count, unit = 'ms'] = /^(\d+(?:\.\d+)?) ?(d|h|min|s|ms)?$/.exec(text) ?? [];
  const ms = Number(count) * UNIT_MS[unit as keyof typeof UNIT_MS];
  return ms < 1 ? Math.ceil(ms) : Math.round(ms);
}

function oneOf(...values: string[]): Domain {
  return {
    read: (text) => values.find((value) => value === text.toLowerCase()),
    expected: values.join(' or '),
  };
}

function only(value: string, domain: Domain): Domain {
  return { read: (text) => (domain.read(text) === value ? value : undefined), expected: value };
}
