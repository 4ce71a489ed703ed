/** What must hold before anything starts; each failure is one sentence with the name in it. */
import { lookup } from 'node:dns/promises';
import fs from 'node:fs';
import { networkInterfaces } from 'node:os';
import path from 'node:path';
import type { Config, Logger } from '@tdnode/common';
import { openFilesMax, socketsWithin } from '@tdnode/rpc';
import { StartupError, errnoOf, reasonOf } from './startup-error.ts';

/** Enough to find out that a disk is full, not merely that a name fits. */
const PROBE_BYTES = 64 * 1024;

/** Some thousand clients, and the files of a dozen vnodes that are read at the same time. */
const OPEN_FILES_MIN = 8192;

/** Makes the folder where it is missing and writes a probe into it. */
export function checkFolder(parameter: string, folder: string): void {
  const probe = path.join(folder, `.probe-${process.pid}`);
  try {
    makeFolder(folder);
    fs.writeFileSync(probe, Buffer.alloc(PROBE_BYTES));
    fs.unlinkSync(probe);
  } catch (error) {
    if (fs.existsSync(probe)) fs.rmSync(probe, { force: true }); // a full disk leaves a part of it
    throw new StartupError(
      `the folder ${folder} (${parameter}) cannot be written: ${reasonOf(error)}`,
    );
  }
}

/** Step by step: the runtime's own recursion never ends below /proc. */
export function makeFolder(folder: string): void {
  if (fs.existsSync(folder)) return;
  makeFolder(path.dirname(folder));
  fs.mkdirSync(folder);
}

/**
 * The own name must resolve, or no other dnode finds this one. Returns a warning where it leads to an address that
 * this host does not have, or where nobody can say which it has.
 */
export async function checkFqdn(
  fqdn: string,
  interfaces: () => ReturnType<typeof networkInterfaces> = networkInterfaces,
): Promise<string | undefined> {
  const addresses = await resolve(fqdn);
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

/** Addresses of a name; a name server that is silent is another matter than a name that does not exist. */
async function resolve(fqdn: string): Promise<string[]> {
  try {
    return (await lookup(fqdn, { all: true })).map(({ address }) => address);
  } catch (error) {
    if (errnoOf(error) === 'EAI_AGAIN') {
      throw new StartupError(
        `fqdn ${fqdn} is not in /etc/hosts, and no name server answers (EAI_AGAIN): add the name to /etc/hosts, or check /etc/resolv.conf and the network`,
      );
    }
    throw new StartupError(
      `fqdn ${fqdn} does not resolve on this host (${errnoOf(error)}): set fqdn in taos.cfg, or add the name to /etc/hosts or DNS`,
    );
  }
}

function isLoopback(address: string): boolean {
  return address === '::1' || address.startsWith('127.');
}

/** What part of the open files REST clients may have: the rest is for files, dnodes and shells. */
const REST_SHARE = 1 / 4;

/** REST connections at a time, where `maxConnections` asks for more than the system gives. */
export function restConnections({ maxConnections }: Config, openFiles = openFilesMax()): number {
  return socketsWithin(maxConnections, REST_SHARE, openFiles);
}

/** Limits of the operating system that will be felt under load. */
export function warnOfLimits(config: Config, logger: Logger, openFiles = openFilesMax()): void {
  if (openFiles >= OPEN_FILES_MIN) return;
  logger.warn(
    'DND',
    `the open file limit is ${openFiles}, which is low for a server and leaves ${restConnections(config, openFiles)} for REST clients (maxConnections ${config.maxConnections}); raise the limit (LimitNOFILE of the service, ulimit -n, --ulimit nofile of a container) to ${OPEN_FILES_MIN} or more`,
  );
}
