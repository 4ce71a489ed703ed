/** Undoing and purging changes, in any order. */
import { Level } from '@tdnode/contracts';
import { pause, type Dice } from '@tdnode/testkit';
import { expect } from 'vitest';
import {
  DAY,
  rowsOf,
  spanOf,
  type Change,
  type Reference,
  type Table,
  type TableRow,
} from '../reference.ts';
import { literal, type World } from '../world.ts';
import type { LifeEvent } from './event.ts';

/** About as long as the undo of a drop takes. */
const MERGE_MS = 60;

type ChangeOfRows = Extract<Change, { rows: unknown }>;

function onChange(
  weight: number,
  accepts: (change: Change, world: World) => boolean,
  play: (world: World, change: Change, dice: Dice) => Promise<void>,
): LifeEvent {
  return {
    weight,
    async play(world, dice) {
      const changes = [...world.reference.changes].filter((change) => accepts(change, world));
      const change = dice.oneIn(2) ? changes.at(-1) : dice.pick(changes);
      if (change !== undefined) await play(world, change, dice);
    },
  };
}

/** A dropped column or table must return first. The reference does not know which expired rows are removed. */
function canUndo(change: Change, world: World): boolean {
  const { spare, recentFrom } = world.reference;
  if (change.kind === 'tables') return [...change.tables].every((table) => canReturn(table, world));
  if (change.kind === 'column' || change.kind === 'tags') return true;
  if (change.named !== undefined && change.named.state !== 'live') return false;
  return spare.state !== 'dropped' && change.rows.every(({ ts }) => ts >= recentFrom);
}

/** The reference takes the newest table of a name for the one that has it, and gives no table a suffix. */
function canReturn(table: Table, { reference, level }: World): boolean {
  const last = reference.lastNamed(table.name)!;
  const isSuccessor =
    last.state === 'live' && last.predecessor === table && last.site === table.site;
  const isMerged =
    isSuccessor && level >= Level.exactMerges && !mayStayApart(table, last, reference);
  return table.state === 'dropped' && (last === table || isMerged);
}

/** Whether a table has rows that may be left only in a rollup, from its successor's first day on. */
function mayStayApart(table: Table, successor: Table, { recentFrom }: Reference): boolean {
  const firstDay = Math.floor(spanOf(successor).from / DAY) * DAY;
  return table.rows.keys().some((ts) => ts >= firstDay && ts < recentFrom);
}

/** Undoes what can be undone, from the newest change to the oldest or the other way. `check` runs after each. */
export async function undoAll(world: World, dice: Dice, check: () => Promise<void>): Promise<void> {
  const changes = [...world.reference.changes];
  for (const change of dice.oneIn(2) ? changes.toReversed() : changes) {
    if (change.wasTried || !canUndo(change, world)) continue;
    world.reference.written = [];
    await undo(world, change);
    await check();
  }
}

async function undo(world: World, change: Change): Promise<void> {
  const isLast = change === [...world.reference.changes].at(-1) && change.id % 2 === 0;
  await noteUndo(
    world,
    change,
    await world.requests.warningOf(`undo ${isLast ? 'last' : change.id}`),
  );
}

/**
 * A client deletes one of a successor's rows while the undo merges it. No other table has a row of
 * that time under this name, so the result is the same whichever statement comes first.
 */
async function undoBesideDelete(world: World, change: Change, dice: Dice): Promise<void> {
  const { reference, requests } = world;
  const tables = change.kind === 'tables' ? [...change.tables] : [];
  const ownRows = tables.flatMap((table) =>
    rowsOf([reference.lastNamed(table.name)!]).filter(
      ({ ts }) => ts >= reference.recentFrom && !table.rows.has(ts),
    ),
  );
  const row = dice.pick(ownRows);
  if (row === undefined) return undo(world, change);
  const text = `delete from ${row.table.name} where ts = ${literal(row.ts)}`;
  const [warning] = await Promise.all([
    requests.warningOf(`undo ${change.id}`),
    pause(dice.below(MERGE_MS)).then(() => requests.runFinally(text)),
  ]);
  row.table.rows.delete(row.ts);
  return noteUndo(world, change, warning);
}

async function noteUndo(world: World, change: Change, warning: string): Promise<void> {
  for (const { id } of undoneWith(change, world.reference))
    expect(warning).toMatch(new RegExp(`later changes.*\\b${id}\\b`, 'u'));
  change.wasTried = true;
  if (change.kind === 'tables') await mergeSuccessors(world, change.tables);
  if (bringBack(world.reference, change)) world.reference.changes.delete(change);
  else expect(warning, 'what did not come back').not.toBe('');
}

/** Follows the rule `successorsMayStay`. */
async function mergeSuccessors(world: World, tables: Iterable<Table>): Promise<void> {
  const { reference } = world;
  const listed = await world.list('show dropped');
  for (const table of tables) {
    const successor = reference.lastNamed(table.name)!;
    if (successor === table) continue;
    const entries = listed.filter(({ kind, name }) => kind === 'table' && name === table.name);
    const others = reference.tables.filter(
      (one) => one !== table && one.name === table.name && one.state === 'dropped',
    );
    reference.merge(table, successor, entries.length > others.length ? 'dropped' : 'purged');
  }
}

/** The later updates of rows that an undo reverts, as by the rule `undoComparesValues`. */
function undoneWith(change: Change, { changes }: Reference): Change[] {
  if (change.kind !== 'update') return [];
  const reverted = change.rows.filter(
    ({ table, ts, v }) =>
      table.state === 'live' &&
      v !== change.newValue(v) &&
      table.rows.get(ts)?.v === change.newValue(v),
  );
  const isReverted = ({ table, ts }: TableRow): boolean =>
    reverted.some((row) => row.table === table && row.ts === ts);
  return [...changes].filter(
    (later) => later.id > change.id && later.kind === 'update' && later.rows.some(isReverted),
  );
}

/** Returns whether all is back. */
function bringBack(reference: Reference, change: Change): boolean {
  switch (change.kind) {
    case 'column':
      reference.spare.state = 'live';
      return true;
    case 'tables':
      for (const table of change.tables) {
        table.state = 'live';
        reference.unmark('drop', table);
        reference.noteWrite(spanOf(table));
      }
      return true;
    case 'tags': {
      const { table, before, after } = change;
      if (table.state !== 'live' || table.site !== after) return false;
      reference.retag(table, before);
      return true;
    }
    case 'update':
    case 'delete': {
      const isWhole = change.rows.every(({ table }) => table.state === 'live');
      if (change.kind === 'delete' && isWhole)
        for (const mark of change.marks) reference.marks.delete(mark);
      change.rows = change.rows.filter((row) => !bringRowBack(reference, change, row));
      return change.rows.length === 0;
    }
  }
}

function bringRowBack(reference: Reference, change: ChangeOfRows, row: TableRow): boolean {
  const stored = row.table.rows.get(row.ts);
  const left = change.kind === 'update' ? change.newValue(row.v) : undefined;
  if (row.table.state !== 'live') return false;
  // A row that has its earlier values anyway counts as returned.
  if (stored?.v !== left)
    return (
      stored?.v === row.v &&
      (change.kind === 'update' || stored.spare === row.spare || reference.spare.state !== 'live')
    );
  reference.put(row.table, { ...(stored ?? row), v: row.v });
  return true;
}

async function purge(world: World, change: Change): Promise<void> {
  await world.run(`purge change ${change.id}`);
  world.reference.changes.delete(change);
  if (change.kind === 'column') world.reference.spare.state = 'purged';
  if (change.kind === 'tables') for (const table of change.tables) table.state = 'purged';
}

export const UNDOS = {
  undo: onChange(8, (change, world) => !change.wasTried && canUndo(change, world), undo),
  undoBesideDelete: onChange(
    2,
    (change, world) => change.kind === 'tables' && canUndo(change, world),
    undoBesideDelete,
  ),
  undoAgain: onChange(4, (change, world) => change.wasTried && canUndo(change, world), undo),
  purgeChange: onChange(1, ({ wasTried, named }) => !wasTried && named?.state !== 'purged', purge),
};
