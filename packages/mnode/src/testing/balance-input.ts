/** Inputs for the planner, with defaults. */
import type { BalanceDnode } from '../balance/eligibility.ts';
import type { BalanceDatabase, BalanceInput, BalanceVgroup } from '../balance/input.ts';

export function balanceVgroup(
  vgId: number,
  replicas: readonly number[],
  more: Partial<BalanceVgroup> = {},
): BalanceVgroup {
  const load = { tables: 100, bytes: 0, copyBytes: more.bytes ?? 0, rowsPerSecond: 0 };
  const health = { move: undefined, lost: [], damaged: [], strays: [] };
  return { vgId, replicas, leader: replicas[0], ...load, ...health, ...more };
}

/** A spread database. */
export function balanceDatabase(
  vgroups: readonly BalanceVgroup[],
  more: Partial<BalanceDatabase> = {},
): BalanceDatabase {
  const replica = vgroups[0]?.replicas.length ?? 1;
  return {
    name: 'd',
    replica,
    isSpread: true,
    isBalancing: true,
    isSplitting: false,
    pause: undefined,
    vgroups,
    ...more,
  };
}

export function balanceInput(
  dnodes: readonly BalanceDnode[],
  databases: readonly BalanceDatabase[],
): BalanceInput {
  return {
    dnodes,
    databases,
    copies: [],
    awaitingDisk: [],
    mnodeEqualVnodeNum: 4,
  };
}

/** What a dnode with one disk reports of it. */
export function withDisk(
  totalBytes: number,
  usedBytes: number,
): Required<Pick<BalanceDnode, 'disks' | 'load'>> {
  const freeBytes = totalBytes - usedBytes;
  return {
    disks: [
      { folder: '/data', state: 'ok', reason: '', totalBytes, freeBytes, errors: 0, probeMs: 0 },
    ],
    load: { cpu: 0, memory: 0, disk: (100 * usedBytes) / totalBytes, bandwidth: 0 },
  };
}
