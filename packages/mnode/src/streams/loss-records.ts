/**
 * The records that tell continuous queries of the rows that their sources lose. Each is committed
 * before a vnode removes those rows, so a query that reads its losses after a select knows all that
 * the select has missed.
 */
import { TaosError, timeArithmetic, type VgId } from '@tdnode/common';
import {
  Level,
  NOT_DROPPED,
  WHOLE_SOURCE,
  isCorrection,
  type Deletion,
  type SdbRecord,
  type SourceLoss,
  type StreamSource,
  type TableMeta,
  type TimeRange,
  type Undoable,
} from '@tdnode/contracts';
import { findVgroup, unavailabilityOf } from '../cluster/view.ts';
import { stateOf, type Context } from '../context.ts';
import type { DbState } from '../sdb/db-state.ts';
import { boundedLosses } from '../sdb/source-losses.ts';
import { levelInForce } from '../sdb/state.ts';
import { sourceReaders, type SourceReader } from '../sdb/stream-sources.ts';

const ALL_TIMES: TimeRange = { from: Number.MIN_SAFE_INTEGER, to: Number.MAX_SAFE_INTEGER };
/** A vnode measures the tables of one call without a pause. */
const MEASURED_TABLES_MAX = 200;

/** The times of the first and the last row, by table uid. A table that is not listed may have any. */
export type RowRanges = ReadonlyMap<number, TimeRange>;

/** The records for a delete of a time range. */
export function deleteLossRecords(context: Context, deletion: Deletion): SdbRecord[] {
  const { schemaUid, tables = [WHOLE_SOURCE], from, to, undoId } = deletion;
  if (isCorrection(deletion)) return [];
  // A delete of all older rows gives them up. Any other may make room for corrected ones.
  const counts = from > 0 ? deletion.rows : undefined;
  const endsWithUndo = undoId !== undefined && levelInForce(stateOf(context)) >= Level.undoneLosses;
  const common = { from, to, dropId: NOT_DROPPED, ...(endsWithUndo && { undoId }) };
  const losses = tables.map((table, at) => {
    const rows = counts?.[at];
    return { table, ...common, ...(rows !== undefined && { rows }) };
  });
  return readersOf(context)
    .filter(({ schema }) => schema.uid === schemaUid)
    .flatMap((reader) => lossRecords(context, reader, losses));
}

/** Asks the vnodes for the ranges of those tables that a continuous query may read. */
export async function measureSources(
  context: Context,
  tables: readonly TableMeta[],
): Promise<RowRanges> {
  const schemaUids = new Set(readersOf(context).map(({ schema }) => schema.uid));
  const read = tables.filter(
    ({ kind, schemaUid }) => kind !== 'stable' && schemaUids.has(schemaUid),
  );
  const ranges = new Map<number, TimeRange>();
  const measure = async (vgId: VgId): Promise<void> => {
    const place = findVgroup(stateOf(context), vgId);
    if (place === undefined || unavailabilityOf(context.cluster, place) !== undefined) return;
    const all = read.filter((table) => table.vgId === vgId).map(({ uid }) => uid);
    try {
      for (let at = 0; at < all.length; at += MEASURED_TABLES_MAX) {
        const uids = Float64Array.from(all.slice(at, at + MEASURED_TABLES_MAX));
        for (const { uid, ...range } of await context.vnodes.rowRanges({ vgId, uids }))
          ranges.set(uid, range);
      }
    } catch (error) {
      // A drop needs no vnode. Its loss is then overstated.
      if (!(error instanceof TaosError)) throw error;
    }
  };
  await Promise.all(Array.from(new Set(read.map(({ vgId }) => vgId)), measure));
  return ranges;
}

/** The records for a drop of tables or of a supertable. */
export function dropLossRecords(
  context: Context,
  tables: readonly TableMeta[],
  ranges: RowRanges,
): SdbRecord[] {
  return readersOf(context).flatMap((reader) => {
    const losses = tables
      .filter(({ schemaUid }) => schemaUid === reader.schema.uid)
      .map(({ kind, name, uid }) => ({
        table: kind === 'stable' ? WHOLE_SOURCE : name,
        ...(ranges.get(uid) ?? ALL_TIMES),
        dropId: uid,
      }));
    return lossRecords(context, reader, losses);
  });
}

/** The records for the record that drops a database. Its own queries go with it. */
export function databaseLossRecords(context: Context, name: string, drop: SdbRecord): SdbRecord[] {
  const dropId = drop.kind === 'softDrop' ? databaseDropId(drop.id) : NOT_DROPPED;
  return readersOf(context)
    .filter(({ db, key }) => db.name === name && key.db !== name)
    .flatMap((reader) =>
      lossRecords(context, reader, [{ table: WHOLE_SOURCE, ...ALL_TIMES, dropId }]),
    );
}

/** The records for a vgroup that is given up with its tables. `restore vgroup` ends these losses. */
export function vgroupLossRecords(context: Context, db: DbState, vgId: number): SdbRecord[] {
  const { tables } = db;
  const readers = readersOf(context).filter((reader) => reader.db === db);
  return readers.flatMap((reader) => {
    const losses: Omit<SourceLoss, 'at'>[] = [];
    tables.forEach((name, ordinal) => {
      if (tables.vgId(ordinal) !== vgId || tables.schema(ordinal) !== reader.schema.ordinal) return;
      losses.push({
        table: Buffer.from(name).toString(),
        ...ALL_TIMES,
        dropId: tables.uid(ordinal),
      });
    });
    return lossRecords(context, reader, losses);
  });
}

/** The records that end the losses of an object that is undropped as `newName`. */
export function undropLossRecords(
  context: Context,
  { id, what, name }: { readonly id: number; readonly what: string; readonly name: string },
  newName: string,
): SdbRecord[] {
  const dropId = what === 'database' ? databaseDropId(id) : id;
  // A query finds its source by name, and the child tables of that under any name.
  const isBack = (loss: SourceLoss): boolean =>
    loss.dropId === dropId && (newName === name || loss.table !== WHOLE_SOURCE);
  const records: SdbRecord[] = [];
  for (const { name: db, streams } of stateOf(context).dbs.values())
    for (const { uid, source } of streams.values()) {
      if (source === undefined || !source.losses.some(isBack)) continue;
      // The feed tells of the table's own rows, and all are back at once.
      const after = withLossesEnded(context, source, isBack, []);
      records.push({ kind: 'setStreamSource', db, uid, source: after });
    }
  return records;
}

/** The records that end the losses of a delete whose rows are back. */
export function undoLossRecords(context: Context, { id, schemaUid }: Undoable): SdbRecord[] {
  const isBack = ({ undoId }: SourceLoss): boolean => undoId === id;
  return readersOf(context).flatMap(({ key, schema, stream: { source } }) => {
    if (schema.uid !== schemaUid || source === undefined || !source.losses.some(isBack)) return [];
    // The query may be reading the last returned rows right now, and still skip them.
    const after = withLossesEnded(context, source, isBack, source.losses.filter(isBack));
    return { kind: 'setStreamSource', ...key, source: after };
  });
}

/** Ends losses, and has the `outdated` times and the windows that have skipped changes computed again. */
function withLossesEnded(
  { sdb }: Context,
  { skipped, ...source }: StreamSource,
  hasEnded: (loss: SourceLoss) => boolean,
  outdated: readonly TimeRange[],
): StreamSource {
  const losses = source.losses.filter((loss) => !hasEnded(loss));
  const ranges = skipped === undefined ? outdated : [...outdated, skipped];
  // Windows before the hold are left to expiry.
  const from = Math.max(
    Math.min(...ranges.map((range) => range.from)),
    source.heldFrom ?? -Infinity,
  );
  const to = Math.max(...ranges.map((range) => range.to));
  const added = from <= to ? [{ id: sdb.version + 1, from, to }] : [];
  const recalculations = [...source.recalculations, ...added];
  return { ...source, losses, recalculations, ...(losses.length > 0 && skipped && { skipped }) };
}

/** The id of a dropped database may also be the uid of a table. */
function databaseDropId(id: number): number {
  return -id;
}

/** The queries that keep a list of losses. */
function readersOf(context: Context): SourceReader[] {
  const state = stateOf(context);
  if (levelInForce(state) < Level.streamSources) return [];
  return sourceReaders(state).filter(({ stream }) => stream.rollup === undefined);
}

/** The record for those losses of a schema that concern this query, if there are any. */
function lossRecords(
  { clock }: Context,
  { key, db, name }: SourceReader,
  ofSchema: readonly Omit<SourceLoss, 'at'>[],
): SdbRecord[] {
  const at = timeArithmetic(db.options.precision).fromMs(clock.now());
  const losses = ofSchema.flatMap((loss) => {
    const table = loss.table === name ? WHOLE_SOURCE : loss.table;
    const to = Math.min(loss.to, at);
    const isRead = table === WHOLE_SOURCE || db.supertables.has(name);
    return isRead && loss.from <= to ? [{ ...loss, table, to, at }] : [];
  });
  if (losses.length === 0) return [];
  return [{ kind: 'addSourceLosses', ...key, losses: boundedLosses(losses) }];
}
