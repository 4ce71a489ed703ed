/** The arbitrator behind its transport: dnodes dial it, it never dials. */
import {
  electionTicksOf,
  systemClock,
  systemRandom,
  type Clock,
  type FileSystem,
  type Logger,
} from '@tdnode/common';
import type { ClusterSecret, TlsOptions } from '@tdnode/rpc';
import { ARBITRATOR, Arbitrator, Transport, transportTiming } from '@tdnode/sync';
import { OwnCluster } from './own-cluster.ts';
import { openWaitingDoor } from './waiting-door.ts';

/** Length of a tick of the arbitrator's elections, as the replicas have it. */
const TICK_MS = 100;

/** What an arbitrator is started with. */
export interface ArbitratorOptions {
  readonly fs: FileSystem;
  /** Folder of its votes; made when it is missing. */
  readonly dataDir: string;
  readonly endPoint: string;
  readonly port: number;
  /** Of the cluster; while it is missing, the first cluster that dials brings its own. */
  readonly secret: ClusterSecret;
  readonly version: string;
  readonly electionTimeoutMs: number;
  readonly tls: TlsOptions | undefined;
  readonly logger: Logger;
  readonly clock?: Clock;
}

/** An arbitrator that listens. */
export interface RunningArbitrator {
  readonly port: number;
  close(): Promise<void>;
}

/** One that may have opened its port as yet for a secret only. */
export interface StartedArbitrator extends RunningArbitrator {
  /** Rejects when the port could not be opened again for votes: nobody reaches this process any more. */
  readonly lost: Promise<never>;
}

/** Of one whose port stays open. */
const NEVER = new Promise<never>(() => {});

/** Opens the votes and the port; throws CorruptionError when votes are damaged, Error when the port is taken. */
export async function startArbitrator(options: ArbitratorOptions): Promise<StartedArbitrator> {
  const { fs, dataDir, secret, clock = systemClock } = options;
  fs.makeFolder(dataDir);
  const cluster = new OwnCluster(fs, dataDir);
  if (!secret.isMissing) return { ...(await openVotes(options, cluster)), lost: NEVER };
  let onLost: (error: Error) => void = () => {};
  const lost = new Promise<never>((_resolve, reject) => (onLost = reject));
  let running: Promise<RunningArbitrator> = openWaitingDoor({
    ...options,
    cluster,
    clock,
    onTaken: () => {
      running = running.then(async (door) => {
        await door.close();
        return openVotes({ ...options, port: door.port }, cluster);
      });
      running.catch((cause: unknown) =>
        onLost(new Error(`could not reopen the port for votes: ${String(cause)}`, { cause })),
      );
    },
  });
  const { port } = await running;
  return { port, lost, close: async () => (await running).close() };
}

async function openVotes(
  options: ArbitratorOptions,
  cluster: OwnCluster,
): Promise<RunningArbitrator> {
  const { fs, dataDir, endPoint, port, secret, tls, logger, clock = systemClock } = options;
  const transport = new Transport({
    self: { dnodeId: ARBITRATOR, endPoint },
    listen: { port },
    keys: secret.transport,
    clusterId: '',
    clock,
    random: systemRandom,
    logger,
    tls,
    timing: transportTiming(options.electionTimeoutMs),
    refusalOfStranger: (caller) => cluster.refusal(caller),
    refusalOfUnproved: (claimed) => cluster.mismatch(claimed),
  });
  const arbitrator = new Arbitrator({
    fs,
    logger,
    folder: dataDir,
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
  const timer = setInterval(() => arbitrator.tick(), TICK_MS);
  return {
    port: opened,
    close: async () => {
      clearInterval(timer);
      await transport.close();
    },
  };
}

/** A frame begins with its vgroup's id. */
function vgroupOf({ buffer, byteOffset }: Uint8Array): number {
  return new DataView(buffer, byteOffset).getUint32(0, true);
}
