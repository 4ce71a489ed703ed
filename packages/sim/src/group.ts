/** The share of list groups that are election-heavy. */
import type { Random } from '@tdnode/common';
import type { Config } from '@tdnode/sync';
import { ListProcess, bootstrapList } from './list-process.ts';
import { MnodeProcess, bootstrapMnode } from './mnode-process.ts';
import type { Machine, MachineKind, ReplicaStyle } from './process.ts';
import { VnodeProcess, bootstrapVnode } from './vnode-process.ts';

const ELECTION_HEAVY_SHARE = 0.4;
/** The share is higher with an arbitrator, because its rules are not standard Raft. */
const ELECTION_HEAVY_SHARE_ARBITRATOR = 0.8;
/**
 * The production timings, and the shortest valid ones, with which most events happen during
 * elections.
 */
const TIMES = { heartbeatTicks: 2, electionTicks: 10, appendBytesMax: 512 } as const;
const SHORT_TIMES = { heartbeatTicks: 1, electionTicks: 3, appendBytesMax: 64 } as const;

/** The initial number of voters, weighted towards the common sizes two and three. */
const SIZES = [1, 2, 2, 2, 3, 3, 3, 3, 4, 5, 5] as const;

/** Most synced vnodes with fewer than three replicas get the quorum that users have by default. */
const DEFAULT_QUORUM_SHARE = 0.8;

type Guarantees = Omit<ReplicaStyle, keyof typeof TIMES>;

/**
 * The kind of group that a seed simulates: its state machine, members and durability guarantees.
 */
export interface Group {
  readonly kind: MachineKind;
  readonly machine: Machine;
  /** The initial membership. */
  readonly config: Config;
  readonly style: ReplicaStyle;
  /**
   * Whether a host's arbitrator setting may differ between starts, as when configuration files
   * change.
   */
  readonly isArbitratorChanging: boolean;
  /**
   * Whether the run is dominated by elections: short timeouts, slow frames, and leaders and voters
   * that crash immediately.
   */
  readonly isElectionHeavy: boolean;
}

const MACHINES: Readonly<Record<MachineKind, Machine>> = {
  list: { bootstrap: bootstrapList, open: (services) => new ListProcess(services) },
  vnode: { bootstrap: bootstrapVnode, open: (services) => new VnodeProcess(services) },
  mnode: { bootstrap: bootstrapMnode, open: (services) => new MnodeProcess(services) },
};

/** Draws a random group. Most use the list machine, which is the fastest. */
export function drawGroup(random: Random): Group {
  const roll = random.next();
  const kind: MachineKind = roll < 0.7 ? 'list' : roll < 0.83 ? 'vnode' : 'mnode';
  const size = SIZES[Math.floor(random.next() * SIZES.length)]!;
  const voters = Array.from({ length: size }, (_, i) => i + 1);
  const arbitrator = random.next() < (size === 2 ? 0.6 : 0.2);
  const share = arbitrator && size === 2 ? ELECTION_HEAVY_SHARE_ARBITRATOR : ELECTION_HEAVY_SHARE;
  const isElectionHeavy = kind === 'list' && size > 1 && random.next() < share;
  return {
    kind,
    isElectionHeavy,
    machine: MACHINES[kind],
    config: { voters, learners: [], arbitrator },
    style: { ...drawStyle(kind, size, random), ...(isElectionHeavy ? SHORT_TIMES : TIMES) },
    isArbitratorChanging: size <= 3 && random.next() < (size === 2 ? 0.3 : 0.1),
  };
}

/**
 * Draws the quorum, apply mode and durability. Quorums above 1 are used only in groups of up to
 * three.
 */
function drawStyle(kind: MachineKind, size: number, random: Random): Guarantees {
  const durability = random.next() < 0.6 ? 'synced' : 'written';
  const roll = random.next();
  if (kind === 'mnode') return { quorum: 'majority', applyOn: 'persisted', durability: 'synced' };
  if (kind === 'list' && roll < 0.25)
    return { quorum: 'majority', applyOn: 'committed', durability };
  const quorums = size > 3 ? [1] : [1, 2, 2, 3];
  const quorum = quorums[Math.floor(random.next() * quorums.length)]!;
  // A synced database has `quorum 1` only with three replicas; with fewer, it needs a majority.
  const hasFewReplicas = kind === 'vnode' && size < 3;
  if (hasFewReplicas && durability === 'synced' && (quorum === 1 || roll < DEFAULT_QUORUM_SHARE))
    return { quorum: 'majority', applyOn: 'persisted', durability };
  return { quorum, applyOn: 'persisted', durability };
}
