import { seededRandom, type Random } from '@tdnode/common';
import type { BalanceDnode } from '../balance/eligibility.ts';
import type { BalanceDatabase, BalanceVgroup, PlannedMove } from '../balance/input.ts';
import { Layout } from '../balance/layout.ts';
import { planBalance } from '../balance/plan.ts';
import { sumOf } from '../balance/shares.ts';
import { balanceDnode } from './balance-dnode.ts';
import { balanceDatabase, balanceInput, balanceVgroup, withDisk } from './balance-input.ts';

const MAX_ROUNDS = 2000;

/** The chance that a running move ends in a round. */
const END_CHANCE = 0.7;

export interface SimulatedHost extends Partial<BalanceDnode> {
  readonly id: number;
  readonly diskBytes: number;
  /** Files of other programs. */
  readonly foreignBytes?: number;
}

export type SimulatedVgroup = { -readonly [K in keyof BalanceVgroup]: BalanceVgroup[K] };

export interface SimulatedDatabase extends BalanceDatabase {
  readonly vgroups: SimulatedVgroup[];
}

/**
 * Runs the planner on hosts with disks. Moves take a random time, and a disk shows a copy only when
 * it is complete, which is the worst case for the planner's projection.
 */
export class PlacementSimulator {
  hosts: SimulatedHost[] = [];
  readonly databases: SimulatedDatabase[] = [];
  /** Each move, with the used share of its target's disk once all copies to it have arrived. */
  readonly moves: (PlannedMove & { readonly usedShare: number })[] = [];
  readonly #random: Random;

  constructor(seed: number) {
    this.#random = seededRandom(seed);
  }

  get vgroups(): SimulatedVgroup[] {
    return this.databases.flatMap(({ vgroups }) => vgroups);
  }

  between(low: number, high: number): number {
    return low + this.#random.next() * (high - low);
  }

  oneOf<T>(items: readonly T[]): T {
    return items[Math.floor(this.between(0, items.length))]!;
  }

  addDatabase(
    specs: readonly (Partial<BalanceVgroup> & Pick<BalanceVgroup, 'replicas'>)[],
    more: Partial<BalanceDatabase> = {},
  ): SimulatedDatabase {
    const firstId = 2 + this.vgroups.length;
    const vgroups = specs.map((spec, i) => balanceVgroup(firstId + i, spec.replicas, spec));
    const db = {
      ...balanceDatabase(vgroups, { name: `d${this.databases.length}`, ...more }),
      vgroups,
    };
    this.databases.push(db);
    return db;
  }

  /** By host id. */
  usedBytes(): Map<number, number> {
    const used = new Map(this.hosts.map(({ id, foreignBytes = 0 }) => [id, foreignBytes]));
    for (const { replicas, bytes } of this.vgroups)
      for (const id of replicas) used.set(id, used.get(id)! + bytes);
    return used;
  }

  layout(): Layout {
    const used = this.usedBytes();
    const dnodes = this.hosts.map((host) =>
      balanceDnode(host.id, { ...host, ...withDisk(host.diskBytes, used.get(host.id)!) }),
    );
    for (const vgroup of this.vgroups) vgroup.copyBytes = vgroup.bytes;
    return Layout.of(balanceInput(dnodes, this.databases));
  }

  /** Plans once, and ends some of the running moves. Returns false if there was none. */
  step(): boolean {
    const { vgroups } = this;
    const used = this.usedBytes();
    for (const move of planBalance(this.layout())) {
      vgroups.find(({ vgId }) => vgId === move.vgId)!.move = move;
      const target = this.hosts.find(({ id }) => id === move.target);
      const incoming = vgroups.filter((one) => one.move?.target === move.target);
      const after = (used.get(move.target) ?? 0) + sumOf(incoming.map(({ bytes }) => bytes));
      this.moves.push({ ...move, usedShare: target === undefined ? 0 : after / target.diskBytes });
    }
    const moving = vgroups.filter(({ move }) => move !== undefined);
    for (const vgroup of moving.filter(() => this.between(0, 1) < END_CHANCE)) {
      const { source, target } = vgroup.move!;
      vgroup.replicas = [...vgroup.replicas, target].filter((id) => id !== source && id !== 0);
      vgroup.leader = vgroup.replicas[0];
      vgroup.move = undefined;
    }
    return moving.length > 0;
  }

  /** Steps until the cluster is at rest. Throws if it never is. */
  settle(): void {
    for (let round = 0; this.step(); round++)
      if (round === MAX_ROUNDS) throw new Error('the balance finds no end');
  }
}
