/**
 * Reserves ports for servers under test. A block of 16 covers all ports of one taosd (`serverPort`,
 * +2, +10 and +11, which it may open late). The test itself listens on the last port while the block is
 * in use, so that no other test process takes it. All blocks lie below the ephemeral range.
 */
import { connect, createServer, type Server } from 'node:net';

const FIRST_PORT = 10_000;
const BLOCKS = 1400;
const BLOCK_SIZE = 16;
/** Offset of the port that marks a block as reserved. */
const GUARD = BLOCK_SIZE - 1;
/** The ports that taosd listens on, relative to `serverPort`. */
const OFFSETS = [0, 2, 10, 11];
const ATTEMPTS = 100;

/** A block of ports that is reserved until `release`. */
export interface PortBlock {
  /** The first port, for use as `serverPort`. */
  readonly port: number;
  release(): void;
}

/** Reserves a random block whose ports are all free. */
export async function reservePorts(): Promise<PortBlock> {
  for (let i = 0; i < ATTEMPTS; i++) {
    const port = FIRST_PORT + BLOCK_SIZE * Math.floor(Math.random() * BLOCKS);
    const guard = await listen(port + GUARD);
    if (guard === undefined) continue;
    const free = await Promise.all(OFFSETS.map((offset) => isFree(port + offset)));
    if (free.every(Boolean)) return { port, release: () => void guard.close() };
    guard.close();
  }
  throw new Error(`no free ports after ${ATTEMPTS} attempts`);
}

/** Whether a port on loopback accepts a connection. */
export function isListening(port: number): Promise<boolean> {
  return new Promise((resolve) => {
    const socket = connect(port, '127.0.0.1', () => {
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

/** Listens on all addresses, as taosd does. Resolves with undefined if the port is in use. */
function listen(port: number): Promise<Server | undefined> {
  return new Promise((resolve) => {
    const server = createServer().unref();
    server.once('error', () => resolve(undefined));
    server.listen(port, () => resolve(server));
  });
}
