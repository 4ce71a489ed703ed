/**
 * Reads everything that a statement will change before it changes anything. So the statement never
 * sees its own changes, and a value that does not fit fails it with nothing changed.
 */
import {
  BATCH_BYTES,
  MAX_BATCH_ROWS,
  batchBytes,
  decodeOwnBatch,
  encodeBatch,
  exactText,
  f64Vector,
  vectorValue,
  type Batch,
  type Column,
  type F64Vector,
  type SqlType,
  type VgId,
} from '@tdnode/common';
import { QueryMemory, RowStore, concatBatches, sameRowsEnd } from '@tdnode/query';
import type { SelectStatement } from '@tdnode/sql';
import { requireRights } from '../access/rights.ts';
import { executeSelect } from '../select/select.ts';
import { afterProgress } from '../statements/partial-failure.ts';
import { tableGone, type TableRef } from '../tables/send-changes.ts';
import { assignedVector } from './assigned-vector.ts';
import { readingEnvironment, type Correction } from './correction.ts';
import { readWithStableNames, type RequireStableNames } from './stable-names.ts';

/** More matches than this move to a temporary file. */
const MEMORY_BYTES = 16 * 1024 * 1024;

/** The positions in a batch of matches. The select's items after `tbname` begin at `values`. */
export const MatchColumn = { uid: 0, vgId: 1, name: 2, values: 3 } as const;

/** A select whose first item is `tbname`, and whose last ones are the new values of `assigned`. */
export interface MatchQuery {
  readonly select: SelectStatement;
  readonly assigned: readonly Column[];
  /** Throws to refuse some matches, before anything is changed. */
  readonly check?: (matches: Batch) => Promise<void>;
}

/** Batches with the columns of `MatchColumn`, which stay valid. */
export type MatchBatches = AsyncIterable<Batch> | Iterable<Batch>;

/** How matches are applied. */
export interface MatchChange {
  /** Completes the sentence with which progress is reported, as in "rows were deleted". */
  readonly done: string;
  /** Called once all matches are read, with their number and vgroups. */
  readonly begin: (total: number, vgIds: ReadonlySet<number>) => Promise<void>;
  /** Changes the rows or tables, and reports each number that it has changed. */
  readonly apply: (batches: MatchBatches, onChanged: (count: number) => void) => Promise<void>;
}

/** Reads all matches, applies them, and returns the number that were changed. */
export async function applyToMatches(
  correction: Correction,
  query: MatchQuery,
  { done, begin, apply }: MatchChange,
): Promise<number> {
  // The number of matches reveals something about the values, so the user also needs the right to
  // read.
  await requireRights(query.select, correction.session, correction.environment.mnode);
  const { store, total, vgIds } = await readWithStableNames(correction, (requireStable) =>
    storeMatches(correction, query, requireStable),
  );
  let changed = 0;
  const onChanged = (count: number): void => {
    changed += count;
    correction.query.progress = `${changed} of ${total} ${done}`;
  };
  try {
    await begin(total, vgIds);
    await apply(store.read(), onChanged);
    return changed;
  } catch (error) {
    throw afterProgress(error, `${changed} of ${total} ${done} before the step that failed`);
  } finally {
    store.close();
  }
}

async function storeMatches(
  correction: Correction,
  query: MatchQuery,
  requireStable: RequireStableNames,
): Promise<{ store: RowStore; total: number; vgIds: Set<number> }> {
  const { environment, account } = correction;
  const disk = environment.merges?.disk;
  const store = new RowStore(MEMORY_BYTES, {
    memory: new QueryMemory(environment.memoryBudgetBytes, account),
    pause: account.pause,
    isDue: account.isDue,
    ...(disk === undefined ? {} : { newFile: () => disk.newFile(account) }),
  });
  const vgIds = new Set<number>();
  let total = 0;
  try {
    for await (const matches of readMatches(correction, query, requireStable)) {
      await query.check?.(matches);
      addVgroups(vgIds, matches);
      store.add(matches);
      total += matches.rows;
    }
    return { store, total, vgIds };
  } catch (error) {
    store.close();
    throw error;
  }
}

function addVgroups(vgIds: Set<number>, { rows, columns }: Batch): void {
  const { data } = columns[MatchColumn.vgId] as F64Vector;
  for (let row = 0; row < rows; row++) if (data[row] !== data[row - 1]) vgIds.add(data[row]!);
}

/** Yields batches with the columns of `MatchColumn`, which stay valid. */
export async function* readMatches(
  correction: Correction,
  { select, assigned }: MatchQuery,
  requireStable?: RequireStableNames,
): AsyncGenerator<Batch> {
  const { session, environment, account } = correction;
  const { precision } = correction.planEnvironment;
  const result = await executeSelect(select, session, readingEnvironment(correction), account);
  const { zone, dialect } = session;
  const context = { zone, dialect, precision, nowMs: environment.clock.now() };
  const firstAssigned = result.columns.length - assigned.length;
  for await (const batch of joined(result.batches, result.columns)) {
    const { rows } = batch;
    const values = batch.columns.map((vector, at) => {
      if (at < firstAssigned) return vector;
      const source = { precision: result.precision, ...result.columns[at]! };
      const target = assigned[at - firstAssigned]!;
      return assignedVector(vector, rows, { source, target }, context);
    });
    const places = await placesOf(correction, batch, requireStable);
    yield { rows, columns: [...places, ...values] };
  }
  account.throwIfAborted(); // a cancelled query ends like a complete one
}

/** The table of one row in a batch of matches. */
export function matchedTable({ table }: Correction, { columns }: Batch, row: number): TableRef {
  return {
    name: exactText(vectorValue(columns[MatchColumn.name]!, row) as Uint8Array),
    uid: vectorValue(columns[MatchColumn.uid]!, row) as number,
    vgId: vectorValue(columns[MatchColumn.vgId]!, row) as VgId,
    schemaUid: table.schemaUid ?? table.uid,
  };
}

/** Copies the batches, and joins short ones, since each batch costs a table lookup and a write. */
async function* joined(
  batches: AsyncIterable<Batch> | Iterable<Batch>,
  columns: readonly { readonly type: SqlType }[],
): AsyncGenerator<Batch> {
  let held: Batch[] = [];
  let rows = 0;
  let bytes = 0;
  for await (const batch of batches) {
    if (batch.rows === 0) continue;
    if (rows > 0 && (rows + batch.rows > MAX_BATCH_ROWS || bytes >= BATCH_BYTES)) {
      yield concatBatches(held, columns);
      held = [];
      rows = bytes = 0;
    }
    held.push(decodeOwnBatch(encodeBatch(batch)));
    rows += batch.rows;
    bytes += batchBytes(batch);
  }
  if (rows > 0) yield concatBatches(held, columns);
}

/** The uid and the vgroup of each row's table, which the batch's first column names. */
async function placesOf(
  { table, environment }: Correction,
  { rows, columns }: Batch,
  requireStable: RequireStableNames | undefined,
): Promise<[uids: F64Vector, vgIds: F64Vector]> {
  const keys = columns.slice(0, 1);
  const starts: number[] = [];
  for (let row = 0; row < rows; row = sameRowsEnd(keys, row, rows)) starts.push(row);
  const names = starts.map((row) => exactText(vectorValue(keys[0]!, row) as Uint8Array));
  const metas = await environment.mnode.tables(table.db, names);
  requireStable?.(names);
  const uids = new Float64Array(rows);
  const vgIds = new Float64Array(rows);
  for (const [run, meta] of metas.entries()) {
    const ownerUid = table.kind === 'stable' ? meta?.schemaUid : meta?.uid;
    if (meta === undefined || ownerUid !== table.uid) throw tableGone(table.db, names[run]!);
    uids.fill(meta.uid, starts[run], starts[run + 1]);
    vgIds.fill(meta.vgId, starts[run], starts[run + 1]);
  }
  return [f64Vector(uids, 0), f64Vector(vgIds, 0)];
}
