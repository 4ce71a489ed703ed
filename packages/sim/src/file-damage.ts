/**
 * Damage to the files of state machines: segments, manifests, table metadata, mnode checkpoints,
 * `config.json` and one copy in `replica`. It is injected in episodes. Each leaves an intact copy
 * of every row in any majority, and must end with all files restored.
 */
import { basename, dirname } from 'node:path';
import type { Random } from '@tdnode/common';
import { CheckError } from './check-error.ts';
import type { History } from './history.ts';
import type { SimNode } from './node.ts';

/** The files of a snapshot by kind; a kind is drawn first, so that rare files are hit as often as segments. */
export const SNAPSHOT_KINDS: readonly RegExp[] = [
  /\.seg$/u,
  /\.seg$/u,
  /\/manifest$/u,
  /\/meta\/.*\.log$/u,
  /\/checkpoint$/u,
  /\/pages-\d[^/]*$/u,
];

const KINDS: readonly RegExp[] = [...SNAPSHOT_KINDS, /\/config\.json$/u, /\/replica$/u];

/** The part of the cluster that `FileDamage` uses. */
export interface DamagedCluster {
  readonly nodes: ReadonlyMap<number, SimNode>;
  readonly leader: SimNode | undefined;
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
  /** A snapshot may carry a hole whose rows are deleted; its receiver drops the hole when it applies the delete. */
  #hadDeletedHole = false;
  /** The hosts with a damaged leftover, which a running snapshot may still read and report. */
  readonly #haveLeftovers = new Set<SimNode>();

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
    if (isLeft) return true;
    for (const { node, path } of this.#victims)
      if (node.hasFile(path) && isLeftover(node, path)) this.#haveLeftovers.add(node);
    this.#victims = [];
    return false;
  }

  /**
   * Damages a file of `node`, one of three or more voters, and possibly one of a second voter.
   * Returns the hosts that were hit.
   */
  inject(node: SimNode, voters: readonly SimNode[], patterns = KINDS): SimNode[] {
    const cluster = this.#cluster;
    const paths = node.machineFiles();
    const kinds = patterns.map((kind) => paths.filter((path) => kind.test(path)));
    const path = cluster.pick(cluster.pick(kinds.filter(({ length }) => length > 0)) ?? []);
    if (path === undefined) return [];
    this.#damage(node, path);
    const second = cluster.pick(voters.filter((other) => other !== node))!;
    const other = cluster.pick(healableBeside(path, [node, second], voters));
    if (other === undefined || cluster.random.next() < 0.5) return [node];
    this.#damage(second, other);
    return [node, second];
  }

  /** Has every replica verify its files, and passes reports of corrupt checkpoints on as the mnode does. */
  scrub(): void {
    const cluster = this.#cluster;
    if (this.#victims.length === 0) return;
    const nodes = [...cluster.nodes.values()];
    for (const node of nodes)
      cluster.act(node, () => node.act((process) => process.files?.scrub(), true));
    const { leader } = cluster;
    if (leader !== undefined && nodes.some(({ process }) => process?.files?.isDamaged()))
      cluster.act(leader, () => leader.act((process) => process.files?.helpOthers?.(), true));
  }

  /** Checks that only the victims have damage. Must be called after every step. */
  check(node: SimNode): void {
    const files = node.process?.files;
    this.#hadDeletedHole ||= files?.hasDeletedHole?.() === true;
    if (this.#hadDeletedHole || files?.isDamaged() !== true) return;
    if (this.#haveLeftovers.has(node)) return;
    if (this.#victims.some((victim) => victim.node === node)) return;
    throw new CheckError(`replica ${node.id}: has damage that its own disk did not cause`);
  }

  #damage(node: SimNode, path: string): void {
    const { random, history } = this.#cluster;
    node.damage(path, (bytes) => {
      const at = Math.floor(random.next() * bytes.length);
      if (path.endsWith('/replica')) return bytes.with(at, bytes[at]! ^ 0x10);
      if (random.next() < 0.2) return bytes.subarray(0, at);
      // A whole word, so that it cannot lie within the padding between two blocks.
      for (let i = at; i < Math.min(at + 8, bytes.length); i++) bytes[i]! ^= 0x10;
      return bytes;
    });
    // The configuration is read, and restored, only at the next start.
    if (!path.endsWith('/config.json')) this.#victims.push({ node, path, crc: node.crcOf(path)! });
    history.counts.damagedFiles++;
  }
}

/** The files of the second victim that may be damaged together with `path` of the first. */
function healableBeside(
  path: string,
  victims: readonly [SimNode, SimNode],
  voters: readonly SimNode[],
): string[] {
  const files = victims[1].machineFiles();
  if (path.endsWith('.seg'))
    return files.filter((one) => one.endsWith('.seg') && partitionOf(one) !== partitionOf(path));
  const needed = Math.max(...victims.map(({ process }) => process?.filesVersion ?? 0));
  const hasSource = voters.some(
    (one) => !victims.includes(one) && (one.process?.filesVersion ?? 0) >= needed,
  );
  return hasSource ? files.filter((one) => one === path) : [];
}

/** Table metadata is appended to, so a changed file may still be damaged. */
function isStillDamaged({ node, path, crc }: Victim): boolean {
  if (path.includes('/meta/')) return node.process?.files?.isMetadataSound?.() !== true;
  return node.crcOf(path) === crc && !isLeftover(node, path);
}

/** Whether this is an outdated file of pages. If a snapshot has pinned it, it stays until the next checkpoint. */
function isLeftover(node: SimNode, path: string): boolean {
  const name = basename(path);
  return name.startsWith('pages-') && !node.fileIncludes(`${dirname(path)}/checkpoint`, name);
}

function partitionOf(path: string): string {
  return path.slice(0, path.lastIndexOf('-'));
}
