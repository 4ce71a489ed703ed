/**
 * Helpers for transport tests: nodes on loopback, and a TCP proxy between them that can drop either
 * direction.
 */
import { createServer, connect, type AddressInfo, type Server, type Socket } from 'node:net';
import { seededRandom, silentLogger, systemClock } from '@tdnode/common';
import type { TransportTiming } from '../src/transport/limits.ts';
import { Transport, type PeerEvent, type TransportOptions } from '../src/transport/transport.ts';

/** Fast dials and long timeouts, so that a busy machine breaks no connection. */
export const LENIENT_TIMING: TransportTiming = {
  heartbeatMs: 30,
  silenceMs: 20_000,
  handshakeMs: 20_000,
  dialPauseMs: 5,
  dialPauseMaxMs: 50,
  fallbackDialMs: 200,
};

/** For tests of silence detection: a quarter of the standard times. */
export const STRICT_TIMING: TransportTiming = {
  ...LENIENT_TIMING,
  heartbeatMs: 75,
  silenceMs: 300,
  handshakeMs: 500,
};

/** A transport that records its events and frames. */
export interface TestNode {
  readonly transport: Transport;
  readonly port: number;
  readonly events: PeerEvent[];
  readonly frames: { readonly from: number; readonly vgId: number; readonly bytes: Uint8Array }[];
  /** Resolves once `condition` is true. It is checked after each event and frame. */
  until(condition: () => boolean): Promise<void>;
}

/** Starts a transport on a free loopback port. */
export async function openNode(
  dnodeId: number,
  options: Partial<TransportOptions> = {},
): Promise<TestNode> {
  const transport = new Transport({
    self: { dnodeId, endPoint: `h${dnodeId}:6030` },
    listen: { host: '127.0.0.1', port: 0 },
    keys: () => [new Uint8Array(32).fill(3)],
    clusterId: 'c1',
    clock: systemClock,
    random: seededRandom(dnodeId),
    logger: silentLogger,
    timing: LENIENT_TIMING,
    ...options,
  });
  const events: PeerEvent[] = [];
  const frames: TestNode['frames'] = [];
  const waiting = new Set<() => void>();
  const recheck = (): void => {
    for (const check of waiting) check();
  };
  transport.onPeer((event) => {
    events.push(event);
    recheck();
  });
  transport.onFrame((from, vgId, bytes) => {
    frames.push({ from, vgId, bytes });
    recheck();
  });
  const until = (condition: () => boolean): Promise<void> =>
    new Promise((resolve) => {
      const check = (): void => {
        if (!condition()) return;
        waiting.delete(check);
        resolve();
      };
      waiting.add(check);
      check();
    });
  return { transport, port: await transport.start(), events, frames, until };
}

/** A TCP proxy that can drop or modify traffic. */
export interface FaultProxy {
  readonly port: number;
  /** Whether bytes pass from the dialler to the acceptor, and back. */
  readonly passes: { forth: boolean; back: boolean };
  /** Modifies bytes in transit. */
  tamper: (bytes: Buffer) => void;
  /** The number of connections made through the proxy. */
  count(): number;
  close(): Promise<void>;
}

/** Starts a proxy to `port`. */
export async function openProxy(port: number): Promise<FaultProxy> {
  const passes = { forth: true, back: true };
  const sockets = new Set<Socket>();
  let count = 0;
  const cable = { tamper: (_bytes: Buffer): void => {} };
  const server: Server = createServer((near) => {
    count++;
    const far = connect(port, '127.0.0.1');
    for (const [from, to, way] of [
      [near, far, 'forth'],
      [far, near, 'back'],
    ] as const) {
      sockets.add(from);
      from.on('data', (bytes: Buffer) => {
        cable.tamper(bytes);
        if (passes[way]) to.write(bytes);
      });
      from.on('end', () => {
        if (passes[way]) to.end();
      });
      from.on('error', () => {
        if (passes[way]) to.destroy();
      });
      from.on('close', () => {
        if (passes[way]) to.destroy();
      });
    }
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  return Object.assign(cable, {
    port: (server.address() as AddressInfo).port,
    passes,
    count: () => count,
    async close() {
      for (const socket of sockets) socket.destroy();
      await new Promise<void>((resolve) => server.close(() => resolve()));
    },
  });
}
