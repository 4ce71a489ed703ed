import { inspect } from 'node:util';
import { startCluster } from './cluster.ts';
import type { LocalServer, StartOptions } from './types.ts';

/** Each is a process, so a mistaken number must not exhaust the machine. */
const MAX_DNODES = 32;
const MAX_SERVER_PORT = 65_056;
/** Parameters that would take a dnode off loopback, out of its folder, or away from its URLs. */
const OWN_PARAMETERS =
  /^(?:fqdn|firstEp|secondEp|listenHost|openPortsHost|postgresHost|postgresPort|dataDir|logDir|http|restfulTls)$/iu;
/** Variables that are meant for an installed server, or for the calling program itself. */
const FOREIGN_VARIABLES = /^(?:TAOS_|TDNODE_|NODE_OPTIONS$|NOTIFY_SOCKET$)/u;

/**
 * Runs a server or a cluster on free loopback ports, and resolves when it accepts statements. It
 * ends with this process at the latest, and does not keep it alive.
 */
export async function start(options: StartOptions = {}): Promise<LocalServer> {
  checkOptions(options);
  const variables = Object.entries(process.env).filter(([name]) => !FOREIGN_VARIABLES.test(name));
  return startCluster({ ...options, env: Object.fromEntries(variables), isStrict: true });
}

function checkOptions(options: StartOptions): void {
  if (!isRecord(options)) throw invalid('the options', 'an object', options);
  const { dir, dnodes = 1, settings = {}, ...others } = options;
  // With a misspelt `dir`, the data would be temporary.
  const [unknown] = Object.keys(others);
  if (unknown !== undefined) throw invalid('an option', 'dir, dnodes or settings', unknown);
  if (dir !== undefined && (typeof dir !== 'string' || dir === ''))
    throw invalid('dir', 'a path', dir);
  checkRange('dnodes', dnodes, MAX_DNODES);
  if (!isRecord(settings)) throw invalid('settings', 'an object', settings);
  for (const [name, value] of Object.entries(settings)) checkSetting(name, value);
}

/** The server checks the rest. */
function checkSetting(name: string, value: unknown): void {
  if (!/^\w+$/u.test(name)) throw invalid('the name of a setting', 'one word', name);
  if (OWN_PARAMETERS.test(name)) throw new TypeError(`start() sets ${name} itself`);
  if (name === 'serverPort') checkRange(name, value, MAX_SERVER_PORT);
  else if (/^serverPort$/iu.test(name)) throw invalid('the spelling', 'serverPort', name);
  for (const line of [value].flat()) {
    const isValid = typeof line === 'string' ? !/[\r\n]/u.test(line) : typeof line === 'number';
    // The value may be a secret.
    if (!isValid) throw new TypeError(`${name} must be a number or one line of text`);
  }
}

function checkRange(name: string, value: unknown, max: number): void {
  if (typeof value !== 'number' || !Number.isInteger(value) || value < 1 || value > max)
    throw invalid(name, `an integer from 1 to ${max}`, value);
}

function isRecord(value: unknown): boolean {
  return Object.prototype.toString.call(value) === '[object Object]';
}

function invalid(name: string, expected: string, value: unknown): TypeError {
  return new TypeError(`${name} must be ${expected}, not ${inspect(value)}`);
}
