/** Connects the arbitrator to its transport. Dnodes dial it; it never dials. */
import {
  electionTicksOf,
  listenAddress,
  systemClock,
  systemRandom,
  type Clock,
  type FileSystem,
  type Logger,
} from '@tdnode/common';
import type { ClusterSecret, TlsOptions } from '@tdnode/rpc';
import { ARBITRATOR, Arbitrator, Transport, transportTiming } from '@tdnode/sync';
import { ClusterBinding } from './cluster-binding.ts';
import { openSecretListener } from './secret-listener.ts';

/** The tick length, which matches that of the replicas. */
const TICK_MS = 100;

/** The options of `startArbitrator`. */
export interface ArbitratorOptions {
  readonly fs: FileSystem;
  /** The folder for its votes. It is created if missing. */
  readonly dataDir: string;
  readonly endPoint: string;
  readonly listenHost: string;
  readonly port: number;
  /** The cluster secret. If it is missing, the first cluster that connects provides it. */
  readonly secret: ClusterSecret;
  readonly version: string;
  readonly electionTimeoutMs: number;
  readonly tls: TlsOptions | undefined;
  readonly logger: Logger;
  readonly clock?: Clock;
}

/** An arbitrator that is listening. */
export interface RunningArbitrator {
  readonly port: number;
  close(): Promise<void>;
}

/** An arbitrator that may still be waiting for its secret. */
export interface StartedArbitrator extends RunningArbitrator {
  /**
   * Rejects if the port cannot be reopened for votes after the secret arrives, which leaves the
   * process unreachable.
   */
  readonly lost: Promise<never>;
}

/** `lost` for an arbitrator that never reopens its port. */
const NEVER = new Promise<never>(() => {});

/**
 * Loads the votes and starts listening. Throws CorruptionError if a state file is corrupt, and
 * Error if the port is in use.
 */
export async function startArbitrator(options: ArbitratorOptions): Promise<StartedArbitrator> {
  const { fs, dataDir, secret, clock = systemClock } = options;
  fs.makeFolder(dataDir);
  const cluster = new ClusterBinding(fs, dataDir);
  if (!secret.isMissing) return { ...(await startVoting(options, cluster)), lost: NEVER };
  const { promise: lost, reject: onLost } = Promise.withResolvers<never>();
  let running: Promise<RunningArbitrator> = openSecretListener({
    ...options,
    cluster,
    clock,
    onSecretReceived: () => {
      running = running.then(async (listener) => {
        await listener.close();
        return startVoting({ ...options, port: listener.port }, cluster);
      });
      running.catch((cause: unknown) =>
        onLost(new Error(`could not reopen the port for votes: ${String(cause)}`, { cause })),
      );
    },
  });
  const { port } = await running;
  return { port, lost, close: async () => (await running).close() };
}

async function startVoting(
  options: ArbitratorOptions,
  cluster: ClusterBinding,
): Promise<RunningArbitrator> {
  const { fs, dataDir, endPoint, port, secret, tls, logger, clock = systemClock } = options;
  const transport = new Transport({
    self: { dnodeId: ARBITRATOR, endPoint },
    listen: listenAddress(options.listenHost, port),
    keys: secret.replication,
    clusterId: '',
    clock,
    random: systemRandom,
    logger,
    tls,
    timing: transportTiming(options.electionTimeoutMs),
    refusalOfUnknownDnode: (caller) => cluster.refusal(caller),
    refusalOfUnproved: (claimed) => cluster.mismatch(claimed),
  });
  const arbitrator = new Arbitrator({
    fs,
    logger,
    folder: dataDir,
    tickMs: TICK_MS,
    electionTicks: electionTicksOf(TICK_MS, options.electionTimeoutMs),
    send: (to, parts) => void transport.send(to, vgroupOf(parts[0]!), parts, 'live'),
  });
  transport.onFrame((_from, _vgId, bytes) => arbitrator.receive(new Uint8Array(bytes)));
  transport.onPeer((event) => {
    if (event.kind === 'up') logger.info('SYN', `dnode ${event.dnodeId} is connected`);
    if (event.kind !== 'down') return;
    logger.info('SYN', `dnode ${event.dnodeId} disconnected: ${event.reason}`);
    arbitrator.peerLost(event.dnodeId);
  });
  const opened = await transport.start();
  const timer = clock.every(TICK_MS, () => arbitrator.tick());
  return {
    port: opened,
    close: async () => {
      timer.cancel();
      await transport.close();
    },
  };
}

/** Reads the vgroup id at the start of a frame. */
function vgroupOf({ buffer, byteOffset }: Uint8Array): number {
  return new DataView(buffer, byteOffset).getUint32(0, true);
}
