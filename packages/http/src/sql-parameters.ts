/** The parameters of a URL that decide how its SQL is read: `dialect` and `tz`. */
import {
  invalidOperation,
  parseSqlDialect,
  timeZone,
  type SqlDialect,
  type TimeZone,
} from '@tdnode/common';

/** A request's choices; undefined where the parameter is absent. */
export interface SqlParameters {
  readonly dialect: SqlDialect | undefined;
  readonly zone: TimeZone | undefined;
}

const NONE: SqlParameters = { dialect: undefined, zone: undefined };

/** Reads them from a request's URL. Throws 512 for an unknown dialect or time zone. */
export function sqlParametersOf(url = ''): SqlParameters {
  const start = url.indexOf('?');
  if (start < 0) return NONE;
  const query = new URLSearchParams(url.slice(start));
  const dialect = query.get('dialect');
  const zone = query.get('tz') ?? '';
  return {
    dialect: dialect === null ? undefined : parseSqlDialect(dialect),
    zone: zone === '' ? undefined : zoneOf(zone),
  };
}

/** The plus sign of `UTC+8` arrives as a space unless the client has encoded it. */
function zoneOf(parameter: string): TimeZone {
  const name = parameter.replace(/ (?=\d)/u, '+');
  const zone = timeZone(name);
  if (zone.name === name) return zone;
  throw invalidOperation('invalid timezone', `'${name}' has more than the name of a time zone`);
}
