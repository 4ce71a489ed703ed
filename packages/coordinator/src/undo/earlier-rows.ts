/** Reads the rows of a change from the undo logs of its database. */
import {
  assert,
  isStateTableName,
  type Batch,
  type Column,
  type F64Vector,
  type VgId,
} from '@tdnode/common';
import type { TableMeta, UndoRows } from '@tdnode/contracts';
import { takeBatch } from '@tdnode/query';
import { STEPS_IN_FLIGHT, overlapSteps } from '../correct/overlap-steps.ts';
import { RecentPages } from './recent-pages.ts';
import { undoPages, type Outcome } from './undo-pages.ts';
import { areStates, currentTables, type UndoRun } from './undo-run.ts';

/**
 * Earlier rows of tables that still exist, and have one schema.
 *
 * Invariants: the tables' counts add up to the rows of `before`. It has one vector for each of
 * `columns`, and `after` has the same shape and times.
 */
export interface EarlierRows {
  readonly vgId: VgId;
  /** The WAL record that changed them. */
  readonly version: number;
  /** In the order of the rows. There is at least one. */
  readonly tables: readonly { readonly meta: TableMeta; readonly rows: number }[];
  /** Those of the saved columns that the tables still have, as they are now. The first is the timestamp. */
  readonly columns: readonly Column[];
  /** Their values before the change, with stored times. */
  readonly before: Batch;
  /** For an `update`, their values after it. */
  readonly after: Batch | undefined;
}

/** Writes the rows of one page, and returns how many of them it has restored. */
export type RestorePage = (rows: EarlierRows) => Promise<number>;

/**
 * Calls `use` with the rows of all vgroups, for several pages at once. Pages whose order matters
 * do not overlap. Returns the vgroups that are known to have lost their rows.
 */
export async function forEachEarlierRows(
  run: UndoRun,
  use: (rows: EarlierRows) => Promise<void>,
): Promise<number[]> {
  const { change, database } = run;
  const { effect, vgIds } = change;
  const lost = new Set(effect.kind === 'rows' && effect.isInEachVgroup ? vgIds : []);
  // Ask every vgroup, not only the listed ones: after a split during the change, some of its steps
  // may have gone to a new vgroup.
  for (const { vgId } of [...database.vgroups, ...(database.hidden ?? [])]) {
    const outcome = await readVgroup(run, vgId, use);
    if (outcome === 'whole') lost.delete(vgId);
    if (outcome === 'lost') lost.add(vgId);
  }
  return [...lost];
}

async function readVgroup(
  run: UndoRun,
  vgId: VgId,
  use: (rows: EarlierRows) => Promise<void>,
): Promise<Outcome> {
  const { counts, progress } = run;
  const start = counts.copy();
  progress?.beginVgroup(vgId);
  // The tables are looked up only when the page's turn has come, since they are written by name.
  const usePage = async (page: UndoRows): Promise<void> => {
    const rows = await withCurrentTables(run, page, vgId);
    if (rows !== undefined) await use(rows);
  };
  const pages = undoPages(run, vgId);
  const outcome = await overlapSteps(run.environment.select.clock, async (writes) => {
    const recent = new RecentPages(STEPS_IN_FLIGHT);
    let next = await pages.next();
    for (; next.done !== true; next = await pages.next()) {
      const page = next.value;
      if (page.isFirst) {
        // The pages of an attempt that has failed must be counted before the counts are reset.
        await writes.drain();
        counts.rewind(start);
        progress?.beginVgroup(vgId);
      }
      if (recent.add(page) === 'dependent') await writes.drain();
      await writes.start(() => usePage(page));
    }
    return next.value;
  });
  counts.settle(start);
  if (outcome === 'whole') progress?.endVgroup(vgId);
  return outcome;
}

async function withCurrentTables(
  run: UndoRun,
  page: UndoRows,
  vgId: VgId,
): Promise<EarlierRows | undefined> {
  const { database, environment, counts, progress } = run;
  // The table's name is tested too, because `areStates` does not know a rollup that was dropped.
  const isCounted =
    !areStates(run, page.schemaUid) && !isStateTableName(page.tables[0]?.name ?? '');
  const metas = await currentTables(environment.select, database.name, page.tables);
  const tables: EarlierRows['tables'][number][] = [];
  const kept: number[] = [];
  let first = 0;
  const times = (page.batch.columns[0] as F64Vector).data;
  for (const [i, { uid, rows }] of page.tables.entries()) {
    const meta = metas[i];
    let pending = 0;
    for (let row = first; row < first + rows; row++) {
      if (progress?.isPending(uid, times[row]!) === false) continue;
      pending++;
      if (meta === undefined) progress?.leave(uid, times[row]!);
      else kept.push(row);
    }
    if (meta !== undefined && pending > 0) tables.push({ meta, rows: pending });
    // The states of rollups are not counted.
    if (isCounted) {
      counts.returned += rows - pending;
      if (meta === undefined) counts.dropped += pending;
    }
    first += rows;
  }
  const { batch } = page;
  assert(first === batch.rows, 'each row of an undo page must belong to one of its tables');
  if (tables.length === 0) return undefined;
  const { rows, columns: vectors } =
    kept.length === batch.rows ? batch : takeBatch(batch, Uint32Array.from(kept));
  const saved = new Map(page.columns.map(({ colId }, at) => [colId, at]));
  const columns = tables[0]!.meta.schema.columns.filter(({ colId }) => saved.has(colId));
  assert(columns[0]?.colId === page.columns[0]!.colId, 'undo rows must begin with their timestamp');
  const valuesFrom = (shift: number): Batch => ({
    rows,
    columns: columns.map(({ colId }, i) => vectors[i === 0 ? 0 : saved.get(colId)! + shift]!),
  });
  const hasNewValues = vectors.length > saved.size;
  const newValues = hasNewValues ? saved.size - 1 : 0;
  assert(
    vectors.length === saved.size + newValues,
    'an undo page must have all new values or none',
  );
  const after = hasNewValues ? valuesFrom(newValues) : undefined;
  return { vgId, version: page.version, tables, columns, before: valuesFrom(0), after };
}

/** The stored times of the rows. */
export function timesOf({ before }: EarlierRows): Float64Array {
  return (before.columns[0] as F64Vector).data.subarray(0, before.rows);
}

/** The position of each row, by its table's uid and its stored time. */
export function positionsOf(rows: EarlierRows): Map<number, Map<number, number>> {
  const byTable = new Map<number, Map<number, number>>();
  const times = timesOf(rows);
  let row = 0;
  for (const { meta, rows: count } of rows.tables) {
    const byTime = byTable.getOrInsertComputed(meta.uid, () => new Map<number, number>());
    for (const end = row + count; row < end; row++) byTime.set(times[row]!, row);
  }
  return byTable;
}
