/**
 * Damage to the files of state machines: segments, manifests, table metadata and mnode checkpoints. It comes in episodes,
 * each of which leaves a sound copy of every row in any majority, and must end with all files restored.
 */
import type { Random } from '@tdnode/common';
import { CheckError } from './check-error.ts';
import type { EventQueue } from './events.ts';
import type { History } from './history.ts';
import type { SimNode } from './node.ts';
import { TICK_MS } from './process.ts';

/** Files by kind; a kind is drawn first, so that rare files are hit as often as segments. */
const KINDS = [
  /\.seg$/u,
  /\.seg$/u,
  /\/manifest$/u,
  /\/meta\/.*\.log$/u,
  /\/checkpoint$/u,
] as const;

/** After this long without progress a leader may send a snapshot with holes. */
const STALLED_MS = 300 * TICK_MS;

/** The cluster, as far as damage concerns it. */
export interface DamagedCluster {
  readonly nodes: ReadonlyMap<number, SimNode>;
  readonly master: SimNode | undefined;
  readonly queue: EventQueue;
  readonly random: Random;
  readonly history: History;
  pick<T>(from: readonly T[]): T | undefined;
  act(node: SimNode, work: () => void): void;
}

interface Victim {
  readonly node: SimNode;
  readonly path: string;
  /** Checksum of the damaged file. */
  readonly crc: number;
}

/** Injects damage and checks that it neither spreads nor stays. */
export class FileDamage {
  readonly #cluster: DamagedCluster;
  #victims: Victim[] = [];
  #beganAt = 0;
  /** A snapshot may carry a hole whose rows are deleted; its receiver drops the hole when it applies the delete. */
  #hadDeletedHole = false;

  constructor(cluster: DamagedCluster) {
    this.#cluster = cluster;
  }

  /** Whether some damage may still exist. No member may be removed meanwhile. */
  get isOpen(): boolean {
    if (this.#victims.length === 0) return false;
    const { nodes } = this.#cluster;
    const isLeft =
      this.#victims.some((victim) => nodes.has(victim.node.id) && isStillDamaged(victim)) ||
      [...nodes.values()].some(({ process }) => process?.files?.isDamaged() !== false);
    if (!isLeft) this.#victims = [];
    return isLeft;
  }

  /** Damages a file of `node`, one of three or more voters, and perhaps a segment of another partition on a second voter. */
  inject(node: SimNode, voters: readonly SimNode[]): void {
    const cluster = this.#cluster;
    const paths = node.machineFiles();
    const kinds = KINDS.map((kind) => paths.filter((path) => kind.test(path)));
    const path = cluster.pick(cluster.pick(kinds.filter(({ length }) => length > 0)) ?? []);
    if (path === undefined) return;
    this.#beganAt = cluster.queue.now;
    this.#damage(node, path);
    const second = cluster.pick(voters.filter((other) => other !== node))!;
    const elsewhere = second
      .machineFiles()
      .filter((other) => other.endsWith('.seg') && partitionOf(other) !== partitionOf(path));
    if (path.endsWith('.seg') && elsewhere.length > 0 && cluster.random.next() < 0.5)
      this.#damage(second, cluster.pick(elsewhere)!);
  }

  /** Has every replica verify its files, and passes reports of corrupt checkpoints on as the mnode does. */
  scrub(): void {
    const cluster = this.#cluster;
    if (this.#victims.length === 0) return;
    const nodes = [...cluster.nodes.values()];
    for (const node of nodes)
      cluster.act(node, () => node.act((process) => process.files?.scrub(), true));
    const { master } = cluster;
    if (master !== undefined && nodes.some(({ process }) => process?.files?.isDamaged()))
      cluster.act(master, () => master.act((process) => process.files?.helpOthers?.(), true));
  }

  /** To be called after every step: only the victims may have damage. */
  check(node: SimNode): void {
    const files = node.process?.files;
    this.#hadDeletedHole ||= files?.hasDeletedHole?.() === true;
    if (this.#hadDeletedHole || files?.isDamaged() !== true) return;
    if (this.#victims.some((victim) => victim.node === node)) return;
    if (this.#victims.length > 0 && this.#cluster.queue.now - this.#beganAt > STALLED_MS) return;
    throw new CheckError(`replica ${node.id}: has damage that its own disk did not cause`);
  }

  #damage(node: SimNode, path: string): void {
    const { random, history } = this.#cluster;
    node.damage(path, (bytes) => {
      const at = Math.floor(random.next() * bytes.length);
      if (random.next() < 0.2) return bytes.subarray(0, at);
      // A whole word, so that it cannot lie within the padding between two blocks.
      for (let i = at; i < Math.min(at + 8, bytes.length); i++) bytes[i]! ^= 0x10;
      return bytes;
    });
    this.#victims.push({ node, path, crc: node.crcOf(path)! });
    history.counts.damagedFiles++;
  }
}

/** Table metadata is appended to, so a changed file may still be damaged. */
function isStillDamaged({ node, path, crc }: Victim): boolean {
  if (path.includes('/meta/')) return node.process?.files?.isMetadataSound?.() !== true;
  return node.crcOf(path) === crc;
}

function partitionOf(path: string): string {
  return path.slice(0, path.lastIndexOf('-'));
}
