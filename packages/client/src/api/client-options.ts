import { unescape } from 'node:querystring';
import {
  DEFAULT_PASSWORD,
  ROOT_USER,
  findZone,
  parseSqlDialect,
  loginAs,
  tokenOwner,
} from '@tdnode/common';
import type { ClientTls, TlsAdvice } from '@tdnode/rpc';
import type { SqlClientOptions } from '../sql/sql-client.ts';
import { checkOptions, durationOf, invalidCall, shown } from './errors.ts';
import type { ConnectOptions } from './types.ts';

const RETRY_TIMEOUT_MS = 30_000;
const SILENCE_TIMEOUT_MS = 10_000;
/** With less, no health check could be answered in time. */
const MIN_SILENCE_TIMEOUT_MS = 100;

const TLS_ADVICE: TlsAdvice = {
  self: 'this client',
  toMatchPlain: 'use an http: URL',
  toUseTls: 'use an https: URL',
  authority: 'a certificate in the option ca',
};

/** Checks the arguments of `connect()`. The first URL may have a login and a database. */
export function clientOptionsOf(
  url: string | readonly string[],
  options: ConnectOptions,
): SqlClientOptions {
  checkOptions(options, [
    'user',
    'password',
    'token',
    'database',
    'timezone',
    'dialect',
    'ca',
    'bigintAsNumber',
    'retryTimeoutMs',
    'silenceTimeoutMs',
    'onWarning',
  ]);
  const {
    dialect,
    timezone,
    retryTimeoutMs = RETRY_TIMEOUT_MS,
    silenceTimeoutMs = SILENCE_TIMEOUT_MS,
  } = options;
  const urls = [url].flat().map(parseUrl);
  const [first] = urls;
  if (first === undefined) throw invalidCall('the list of URLs is empty');
  if (urls.some(({ protocol }) => protocol !== first.protocol))
    throw invalidCall('the URLs mix http: and https:');
  if (dialect !== undefined && dialect !== 2 && dialect !== 3 && dialect !== 3.3)
    throw invalidCall(`dialect is 2, 3 or 3.3, not ${shown(dialect)}`);
  if (timezone !== undefined && findZone(timezone) === undefined)
    throw invalidCall(`there is no time zone ${shown(timezone)}`);
  return {
    endPoint: urls.map(endPointOf),
    ...loginOf(first, options),
    db: options.database ?? decoded(first.pathname.replaceAll('/', '')),
    dialect: dialect && parseSqlDialect(String(dialect)),
    timezone,
    program: 'node',
    tls: tlsOf(first, options),
    tlsAdvice: TLS_ADVICE,
    retryTimeoutMs: durationOf('retryTimeoutMs', retryTimeoutMs),
    silenceTimeoutMs: durationOf('silenceTimeoutMs', silenceTimeoutMs, MIN_SILENCE_TIMEOUT_MS),
  };
}

/** The messages do not quote the URL, which may have a password. */
function parseUrl(text: string): URL {
  if (!/^https?:\/\//iu.test(text) || !URL.canParse(text))
    throw invalidCall('connect() takes a URL such as http://localhost:6041, or an array of them');
  const url = new URL(text);
  if (url.search + url.hash !== '' || /.\/./u.test(url.pathname))
    throw invalidCall('only a database may follow the port, as in http://localhost:6041/power');
  return url;
}

function endPointOf({ protocol, hostname, port }: URL): string {
  const defaultPort = protocol === 'https:' ? 443 : 80;
  return `${hostname}:${port || defaultPort}`;
}

function loginOf(url: URL, options: ConnectOptions): { user: string; password: string } {
  const { user = decoded(url.username), password = decoded(url.password), token } = options;
  if (token !== undefined && tokenOwner(token) === undefined)
    throw invalidCall('the token does not have the form tdn.<user>.<32 characters>');
  return loginAs(user ?? ROOT_USER, token ?? password ?? DEFAULT_PASSWORD);
}

function tlsOf({ protocol }: URL, { ca }: ConnectOptions): ClientTls | undefined {
  if (ca === undefined) return protocol === 'https:' ? {} : undefined;
  if (protocol !== 'https:') throw invalidCall('the option ca needs an https: URL');
  const pem = Buffer.from(ca).toString();
  if (!pem.includes('-----BEGIN '))
    throw invalidCall('ca is the content of a PEM file, not its path');
  return { ca: pem };
}

/** A part of a URL; undefined if it is empty. A `%` that starts no escape stands for itself. */
function decoded(part: string): string | undefined {
  return part === '' ? undefined : unescape(part);
}
