/** Checks that run before any service starts. Each error names the parameter or path at fault. */
import { lookup } from 'node:dns/promises';
import fs from 'node:fs';
import { networkInterfaces } from 'node:os';
import path from 'node:path';
import { nodeFileSystem, systemCodeOf, type Config, type Logger } from '@tdnode/common';
import { openFilesMax } from '@tdnode/rpc';
import { restConnections, StartupError, reasonOf } from '@tdnode/server';

/** Large enough to detect a full disk, on which an empty file could still be created. */
const PROBE_BYTES = 64 * 1024;

/** Enough for a few thousand clients and concurrent reads from a dozen vnodes. */
const OPEN_FILES_MIN = 8192;

/** Creates the folder if it is missing and verifies that it is writable. Throws StartupError. */
export function checkFolder(parameter: string, folder: string): void {
  const probe = path.join(folder, `.probe-${process.pid}`);
  try {
    makeFolder(folder);
    fs.writeFileSync(probe, Buffer.alloc(PROBE_BYTES));
    fs.unlinkSync(probe);
  } catch (error) {
    if (fs.existsSync(probe)) fs.rmSync(probe, { force: true }); // a full disk leaves a partial file
    throw folderError(parameter, folder, error);
  }
}

/** Like `checkFolder`, but changes nothing: for a missing folder, it tests the nearest existing parent. */
export function requireWritable(parameter: string, folder: string): void {
  let existing = path.resolve(folder);
  while (!fs.existsSync(existing)) existing = path.dirname(existing);
  try {
    // The final slash makes a plain file fail.
    fs.accessSync(`${existing}/`, fs.constants.W_OK | fs.constants.X_OK);
  } catch (error) {
    throw folderError(parameter, folder, error);
  }
}

function folderError(parameter: string, folder: string, cause: unknown): StartupError {
  return new StartupError(
    `the folder ${folder} (${parameter}) cannot be written: ${reasonOf(cause)}`,
    { cause },
  );
}

/**
 * Creates a folder and its parents, so that they survive a power failure. It creates them one by one,
 * because Node's recursive mkdir loops forever under /proc.
 */
export function makeFolder(folder: string): void {
  if (fs.existsSync(folder)) return;
  makeFolder(path.dirname(folder));
  fs.mkdirSync(folder);
  try {
    nodeFileSystem.syncFolder(path.dirname(folder));
  } catch (error) {
    // A parent that may be written but not read cannot be opened for a sync.
    if (systemCodeOf(error) !== 'EACCES') throw error;
  }
}

/**
 * Throws StartupError if `fqdn` does not resolve, since other dnodes could not reach this one.
 * Returns a warning if it resolves to another host, or if the local addresses cannot be listed.
 */
export async function checkFqdn(
  fqdn: string,
  interfaces: () => ReturnType<typeof networkInterfaces> = networkInterfaces,
): Promise<string | undefined> {
  const addresses = await resolveFqdn(fqdn);
  if (addresses.some(isLoopback)) return undefined;
  let own: string[];
  try {
    own = Object.values(interfaces()).flatMap((all) => all?.map(({ address }) => address) ?? []);
  } catch (error) {
    return `cannot check whether fqdn ${fqdn} resolves to this host: its addresses cannot be listed (${reasonOf(error)})`;
  }
  if (addresses.some((address) => own.includes(address))) return undefined;
  return `fqdn ${fqdn} resolves to ${addresses.join(', ')}, which is not an address of this host: other dnodes will reach a different host; check fqdn in taos.cfg and the hosts file`;
}

/** Resolves a name. The error distinguishes an unresponsive name server from an unknown name. */
export async function resolveFqdn(fqdn: string): Promise<string[]> {
  try {
    return (await lookup(fqdn, { all: true })).map(({ address }) => address);
  } catch (error) {
    if (systemCodeOf(error) === 'EAI_AGAIN') {
      throw new StartupError(
        `fqdn ${fqdn} is not in /etc/hosts, and no name server answers (EAI_AGAIN): add the name to /etc/hosts, or check /etc/resolv.conf and the network`,
      );
    }
    throw new StartupError(
      `fqdn ${fqdn} does not resolve on this host (${systemCodeOf(error)}): set fqdn in taos.cfg, or add the name to /etc/hosts or DNS`,
    );
  }
}

/** Whether only this host can reach an IP address. */
function isLoopback(address: string): boolean {
  return address === '::1' || address.startsWith('127.');
}

/** Logs a warning if the open file limit is too low for a loaded server. */
export function warnOfLimits(config: Config, logger: Logger, openFiles = openFilesMax()): void {
  if (openFiles >= OPEN_FILES_MIN) return;
  logger.warn(
    'DND',
    `the open file limit is ${openFiles}, which is low for a server and leaves ${restConnections(config, openFiles)} for REST clients (maxConnections ${config.maxConnections}); raise the limit (LimitNOFILE of the service, ulimit -n, --ulimit nofile of a container) to ${OPEN_FILES_MIN} or more`,
  );
}
