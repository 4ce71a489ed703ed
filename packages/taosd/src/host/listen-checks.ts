/** Finds out who can reach the addresses on which this dnode listens. */
import { once } from 'node:events';
import { createServer, isIPv4, type AddressInfo } from 'node:net';
import { listenAddress, systemCodeOf, type Config } from '@tdnode/common';
import { StartupError, reasonOf } from '@tdnode/server';
import { resolveFqdn } from './startup-checks.ts';

const EVERY_ADDRESS = '::';
const EVERY_IPV4_ADDRESS = '0.0.0.0';

/**
 * Throws StartupError if no port can be opened on `listenHost`. Returns a warning if `fqdn` leads
 * elsewhere. That is no error: a single dnode needs no peers, and a router may forward the ports.
 */
export async function checkListenHost({
  listenHost,
  fqdn,
}: Pick<Config, 'listenHost' | 'fqdn'>): Promise<string | undefined> {
  const bound = await boundAddress('listenHost', listenHost);
  if (bound === EVERY_ADDRESS) return undefined;
  const dialled = await resolveFqdn(fqdn);
  const isReached = bound === EVERY_IPV4_ADDRESS ? dialled.some(isIPv4) : dialled.includes(bound);
  if (isReached) return undefined;
  return `listenHost ${listenHost} opens the ports on ${bound} only, but fqdn ${fqdn} resolves to ${dialled.join(', ')}: other dnodes and clients cannot reach this dnode by that name; change listenHost, or the address of that name`;
}

/** Opens a spare port on `host` to learn the address that the system chooses, in its usual spelling. */
async function boundAddress(parameter: string, host: string): Promise<string> {
  if (host === '') return EVERY_ADDRESS;
  const server = createServer();
  try {
    await once(server.listen(listenAddress(host, 0)), 'listening');
    return (server.address() as AddressInfo).address;
  } catch (error) {
    throw new StartupError(`no port can be opened on ${parameter} ${host}: ${causeOf(error)}`);
  } finally {
    server.close();
  }
}

function causeOf(error: unknown): string {
  const code = systemCodeOf(error);
  if (code === 'EADDRNOTAVAIL') return 'it is not an address of this host';
  if (code === 'ENOTFOUND' || code === 'EAI_AGAIN') return `the name does not resolve (${code})`;
  return reasonOf(error);
}
