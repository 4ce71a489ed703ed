/**
 * Reserves loopback ports. A block of 16 covers all ports of one taosd, which may open some of them
 * late. This process listens on the last port while the block is in use, so that no other caller
 * takes it, in any process.
 */
import { randomInt } from 'node:crypto';
import { connect, createServer, type Server } from 'node:net';

/** The address on which local servers listen. */
export const LOOPBACK = '127.0.0.1';
/** The ports of a taosd, relative to `serverPort`. */
export const PortOffset = { rpc: 0, postgres: 2, replication: 10, rest: 11 } as const;

/** The random blocks lie above the ports that `fetch` refuses, and below the ephemeral range. */
const FIRST_PORT = 10_240;
const BLOCKS = 1400;
const BLOCK_SIZE = 16;
/** Offset of the port that marks a block as reserved. */
const MARKER = BLOCK_SIZE - 1;
const ATTEMPTS = 100;

/** A block of ports that is reserved until `release`. */
export interface PortBlock {
  /** The first port, for use as `serverPort`. */
  readonly port: number;
  release(): void;
}

/** Reserves a random block whose ports are all free, and whose first is not among `avoided`. */
export async function reservePorts(avoided: readonly number[] = []): Promise<PortBlock> {
  for (let i = 0; i < ATTEMPTS; i++) {
    const port = FIRST_PORT + BLOCK_SIZE * randomInt(BLOCKS);
    const block = avoided.includes(port) ? undefined : await reservePortsAt(port);
    if (block !== undefined) return block;
  }
  throw new Error(`no free ports after ${ATTEMPTS} attempts`);
}

/** Reserves the block that begins at `port`. Resolves with undefined if it is in use. */
export async function reservePortsAt(port: number): Promise<PortBlock | undefined> {
  const marker = await listen(port + MARKER);
  if (marker === undefined) return undefined;
  const free = await Promise.all(Object.values(PortOffset).map((offset) => isFree(port + offset)));
  if (free.every(Boolean)) return { port, release: () => void marker.close() };
  marker.close();
  return undefined;
}

/** Whether a port on loopback accepts a connection. */
export function isListening(port: number): Promise<boolean> {
  return new Promise((resolve) => {
    const socket = connect(port, LOOPBACK, () => {
      socket.destroy();
      resolve(true);
    });
    socket.once('error', () => resolve(false));
  });
}

async function isFree(port: number): Promise<boolean> {
  const server = await listen(port);
  if (server === undefined) return false;
  await new Promise((resolve) => server.close(resolve));
  return true;
}

/** Resolves with undefined if the port is in use. */
function listen(port: number): Promise<Server | undefined> {
  return new Promise((resolve, reject) => {
    const server = createServer((socket) => socket.destroy()).unref();
    server.once('error', (error: NodeJS.ErrnoException) => {
      if (error.code === 'EADDRINUSE') resolve(undefined);
      else reject(error);
    });
    // Workers of `node:cluster` would otherwise share the port.
    server.listen({ host: LOOPBACK, port, exclusive: true }, () => resolve(server));
  });
}
