/** The parameters of a URL that decide how its SQL is run: `dialect`, `tz`, `query_timeout` and `missing_history`. */
import {
  invalidOperation,
  parseMissingHistory,
  parseSqlDialect,
  timeZone,
  type MissingHistory,
  type SqlDialect,
  type TimeZone,
} from '@tdnode/common';

/** A request's choices; undefined where the parameter is absent. */
export interface SqlParameters {
  readonly dialect: SqlDialect | undefined;
  readonly zone: TimeZone | undefined;
  readonly timeoutSeconds: number | undefined;
  readonly missingHistory: MissingHistory | undefined;
}

const NONE: SqlParameters = {
  dialect: undefined,
  zone: undefined,
  timeoutSeconds: undefined,
  missingHistory: undefined,
};
/** About the longest delay of a timer. */
const MAX_TIMEOUT_SECONDS = 2_000_000;

/** Reads them from a request's URL. Throws 512 for an invalid value. */
export function sqlParametersOf(url = ''): SqlParameters {
  const start = url.indexOf('?');
  if (start < 0) return NONE;
  const query = new URLSearchParams(url.slice(start));
  const dialect = query.get('dialect');
  const zone = query.get('tz') ?? '';
  return {
    dialect: dialect === null ? undefined : parseSqlDialect(dialect),
    zone: zone === '' ? undefined : zoneOf(zone),
    timeoutSeconds: timeoutOf(url),
    missingHistory: missingHistoryOf(url),
  };
}

/** The parameters that only taosAdapter 3 has. */
export interface AdapterParameters {
  /** `conn_tz` */
  readonly sessionZone: TimeZone | undefined;
  /** `row_with_meta` */
  readonly hasObjects: boolean;
}

const NO_ADAPTER_PARAMETERS: AdapterParameters = { sessionZone: undefined, hasObjects: false };

/** Reads `conn_tz` and `row_with_meta` from a URL. Throws error 512 for an invalid value. */
export function adapterParametersOf(url = ''): AdapterParameters {
  // Avoid parsing the query: drivers send `req_id` with every request, but rarely these two.
  if (!url.includes('conn_tz') && !url.includes('row_with_meta')) return NO_ADAPTER_PARAMETERS;
  const query = new URLSearchParams(url.slice(url.indexOf('?')));
  const zone = query.get('conn_tz') ?? '';
  const objects = query.get('row_with_meta') ?? '';
  const hasObjects = /^(?:1|t|true)$/iu.test(objects);
  if (!hasObjects && !/^(?:0|f|false|)$/iu.test(objects))
    throw invalidOperation('invalid row_with_meta', `'${objects}' is neither true nor false`);
  return { sessionZone: zone === '' ? undefined : zoneOf(zone), hasObjects };
}

/** The seconds of `query_timeout`, which applies to every route that runs queries. Throws 512. */
export function timeoutOf(url = ''): number | undefined {
  const start = url.indexOf('?');
  const text = start < 0 ? null : new URLSearchParams(url.slice(start)).get('query_timeout');
  if (text === null) return undefined;
  if (/^\d{1,7}(?:\.\d{1,3})?$/u.test(text) && Number(text) <= MAX_TIMEOUT_SECONDS)
    return Number(text);
  throw invalidOperation(
    'invalid query_timeout',
    `query_timeout '${text}' must be a number of seconds up to ${MAX_TIMEOUT_SECONDS}, such as 30 or 0.5`,
  );
}

/** The value of `missing_history`, which also applies to every route that runs queries. Throws 512. */
export function missingHistoryOf(url = ''): MissingHistory | undefined {
  // This runs for every statement and few URLs have the parameter, so avoid parsing the query.
  if (!url.includes('missing_history')) return undefined;
  const text = new URLSearchParams(url.slice(url.indexOf('?'))).get('missing_history');
  return text === null ? undefined : parseMissingHistory(text);
}

/** The value of `row_limit`, the most rows that the client wants in JSON. Throws 512. */
export function rowLimitOf(url = ''): number {
  // Few URLs have the parameter, so avoid parsing the query.
  if (!url.includes('row_limit')) return Infinity;
  const text = new URLSearchParams(url.slice(url.indexOf('?'))).get('row_limit');
  if (text === null) return Infinity;
  if (/^[1-9]\d{0,14}$/u.test(text)) return Number(text);
  throw invalidOperation('invalid row_limit', `row_limit '${text}' must be a positive integer`);
}

/** The plus sign of `UTC+8` arrives as a space unless the client has encoded it. */
function zoneOf(parameter: string): TimeZone {
  const name = parameter.replace(/ (?=\d)/u, '+');
  const zone = timeZone(name);
  if (zone.name === name) return zone;
  throw invalidOperation('invalid timezone', `'${name}' has more than the name of a time zone`);
}
