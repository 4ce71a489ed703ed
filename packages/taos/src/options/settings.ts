/** Combines the command line with taos.cfg. */
import fs from 'node:fs';
import { isIPv6 } from 'node:net';
import path from 'node:path';
import { clientConfigPath } from '@tdnode/cli';
import {
  describeProblem,
  isEveryAddress,
  isMissingFile,
  parseConfig,
  readHostDefaults,
  timeZone,
  type Config,
  type TimeZone,
} from '@tdnode/common';
import { loadClientTls, type ClientTls } from '@tdnode/rpc';
import type { Arguments } from './arguments.ts';

/** Everything a shell needs to know before it connects. */
export interface Settings {
  readonly config: Config;
  /** Warnings about taos.cfg. */
  readonly problems: readonly string[];
  /** `fqdn:port`, in the order in which they are tried. */
  readonly endPoints: readonly string[];
  readonly zone: TimeZone;
  readonly tls: ClientTls | undefined;
}

/** A configuration error to report to the user. */
export class SettingsError extends Error {
  override readonly name = 'SettingsError';
}

const LOCAL_HOST = 'localhost';

/** Reads taos.cfg; throws SettingsError. */
export function readSettings(given: Arguments): Settings {
  const file = clientConfigPath(given.configPath);
  const bytes = bytesOf(file, given.configPath !== undefined);
  const { config, problems, set } = parseConfig(bytes, file, readHostDefaults());
  return {
    config: { ...config, configDir: path.dirname(file) },
    problems: problems.map(describeProblem),
    endPoints: endPointsOf(given, config, set.has('firstEp')),
    zone: zoneOf(given.timezone ?? config.timezone),
    tls: loadClientTls(config, (name) => fs.readFileSync(name, 'utf8')),
  };
}

/** Uses `-h` and `-P` if given; otherwise firstEp and secondEp of taos.cfg; otherwise this host. */
function endPointsOf(
  { host, port }: Arguments,
  config: Config,
  hasFirstEp: boolean,
): readonly string[] {
  const ownPort = port ?? config.serverPort;
  if (host !== undefined) return [host.includes(':') ? host : `${host}:${ownPort}`];
  const listening = ownPort === config.serverPort ? listeningEndPoint(config) : undefined;
  if (!hasFirstEp || port !== undefined) return [listening ?? `${LOCAL_HOST}:${ownPort}`];
  const named = [config.firstEp, config.secondEp].filter((one) => one !== '');
  const endPoints = new Set(named.map((one) => (one.includes(':') ? one : `${one}:${ownPort}`)));
  // This host's fqdn may lead to an address that listenHost has closed. It stays first, for TLS.
  if (listening !== undefined && endPoints.has(`${config.fqdn}:${ownPort}`))
    endPoints.add(listening);
  return [...endPoints];
}

/** Where this host's server listens, if that is a single address. */
function listeningEndPoint({ listenHost, serverPort }: Config): string | undefined {
  if (isEveryAddress(listenHost)) return undefined;
  return isIPv6(listenHost) ? `[${listenHost}]:${serverPort}` : `${listenHost}:${serverPort}`;
}

function bytesOf(file: string, isNamed: boolean): Uint8Array {
  try {
    return fs.readFileSync(file);
  } catch (error) {
    if (isMissingFile(error) && !isNamed) return new Uint8Array(0);
    throw new SettingsError(`${file} cannot be read: ${(error as Error).message}`);
  }
}

function zoneOf(name: string): TimeZone {
  try {
    return timeZone(name);
  } catch {
    throw new SettingsError(`unknown time zone ${name}: use a name such as Asia/Shanghai or UTC-8`);
  }
}
