/** Lists what a disk could give up: its dnode knows the sizes, and the catalog the times. */
import type { AccountReport, Holding, VnodeSpace } from '@tdnode/contracts';
import { sumOf } from '../balance/shares.ts';
import type { DbState } from '../sdb/db-state.ts';
import { droppedColumnOf } from '../sdb/kept-columns.ts';
import type { SdbState } from '../sdb/state.ts';

/**
 * Artificial times for kept data that has no time of its own. They are below any real time, so this
 * data is given up before any drop or change, in this order.
 */
export const Age = {
  /** Given up already, and about to be freed. */
  leaving: 0,
  /** A vnode in vnode_bak/ that no statement can bring back. */
  spare: 1,
  moved: 2,
  expired: 3,
} as const;

/** Bytes that are freed once the horizon reaches `time`. */
export interface KeptItem {
  readonly time: number;
  readonly bytes: number;
}

/** The last report of one disk. */
export interface ShortDisk {
  readonly account: AccountReport;
  /** By vgId. */
  readonly spaces: ReadonlyMap<number, VnodeSpace>;
}

/** Returns the items in no particular order. */
export function keptItemsOf(state: SdbState, { account, spaces }: ShortDisk): KeptItem[] {
  const timeOf = closedTimes(state);
  const closed = account.closed.map(({ vgId, bytes }) => ({ time: timeOf(vgId), bytes }));
  // The expired bytes that no vnode reports are the files of partitions that were already removed.
  // Vnodes delete those without an order from the mnode.
  const removed = account.use.expired - sumOf(Array.from(spaces.values(), (one) => one.expired));
  const inVnodes = [...spaces].flatMap(([vgId, space]) => {
    const db = state.vgroups.find(vgId)?.db;
    // The vgroup has been dropped, and its vnode is about to move to vnode_bak/.
    if (db === undefined) return [{ time: timeOf(vgId), bytes: space.copyBytes }];
    return itemsOfVnode(db, space);
  });
  return [{ time: Age.leaving, bytes: removed }, ...closed, ...inVnodes];
}

/** Returns a function that tells when a vnode in vnode_bak/ was dropped. */
export function closedTimes(state: SdbState): (vgId: number) => number {
  const times = new Map<number, number>();
  const inDatabases = [...state.dbs.values()].flatMap(({ dropped }) => dropped.others);
  for (const { what, vgIds, droppedAt } of [...state.dropped.values(), ...inDatabases])
    if (what === 'database' || what === 'vgroup')
      for (const vgId of vgIds) times.set(vgId, droppedAt);
  return (vgId) => times.get(vgId) ?? Age.spare;
}

function itemsOfVnode(db: DbState, space: VnodeSpace): KeptItem[] {
  const { holdings = [] } = space;
  const tables = holdings.filter(({ kind }) => kind === 'dropped');
  const columnBytes = space.dropped - sumOf(tables.map(({ bytes }) => bytes));
  const firstColumn = [...db.undoables.values()].find((one) => droppedColumnOf(one) !== undefined);
  return [
    { time: Age.leaving, bytes: space.compactionNeeds === 0 ? space.garbage : 0 },
    { time: Age.moved, bytes: space.moved },
    { time: Age.expired, bytes: space.expired },
    // Vnodes report only the total size of dropped columns, so all of it is attributed to the
    // oldest. After that one is purged, the next report shows how much remains.
    { time: firstColumn?.madeAt ?? Age.leaving, bytes: columnBytes },
    ...holdings.map((holding) => ({ time: timeOfHolding(db, holding), bytes: holding.bytes })),
  ];
}

function timeOfHolding(db: DbState, { kind, key }: Holding): number {
  switch (kind) {
    case 'undo':
      return db.undoables.get(key)?.madeAt ?? Age.leaving;
    case 'dropped':
      return db.dropped.get(key)?.droppedAt ?? Age.leaving;
    case 'retainedWal':
      return key;
  }
}
