/**
 * The records that tell continuous queries of the rows that their sources lose. Each is committed
 * before a vnode removes those rows, so a query that reads its losses after a select knows all that
 * the select has missed.
 */
import { timeArithmetic, type VgId } from '@tdnode/common';
import {
  Level,
  NOT_DROPPED,
  WHOLE_SOURCE,
  isCorrection,
  type AssignedTag,
  type Deletion,
  type SdbRecord,
  type SourceLoss,
  type StreamSource,
  type TableMeta,
  type TimeRange,
  type Undoable,
} from '@tdnode/contracts';
import { stateOf, type Context } from '../context.ts';
import { OWN_SCHEMA } from '../pages/table-groups.ts';
import type { DbState } from '../sdb/db-state.ts';
import { boundedLosses, inFormerPartitions } from '../sdb/source-losses.ts';
import { levelInForce } from '../sdb/state.ts';
import type { SourceReader } from '../sdb/stream-sources.ts';
import { lossReaders, measureSources, measuredTagIds, type RowRanges } from './measure-sources.ts';
import { decidingTagIds } from './tag-readers.ts';
import { uidOfName } from '../pipes/current-names.ts';

const ALL_TIMES: TimeRange = { from: Number.MIN_SAFE_INTEGER, to: Number.MAX_SAFE_INTEGER };

/** A loss of a table or of a whole schema, with the tags that any of its queries depend on. */
type SchemaLoss = Omit<SourceLoss, 'at' | 'uids'> & { readonly uid?: number | undefined };

/** Asks for the tags of the tables of a delete, if a query depends on them. */
export async function measureDeletion(context: Context, deletion: Deletion): Promise<RowRanges> {
  const { schemaUid, tables = [] } = deletion;
  const db = stateOf(context).dbs.get(deletion.db);
  if (db === undefined || isCorrection(deletion) || measuredTagIds(context, schemaUid).length === 0)
    return new Map();
  const ordinals = tables.map((name) => db.tables.findText(name)).filter((ordinal) => ordinal >= 0);
  return measureSources(
    context,
    ordinals.map((ordinal) => ({
      kind: 'child',
      schemaUid,
      uid: db.tables.uid(ordinal),
      vgId: db.tables.vgId(ordinal) as VgId,
    })),
  );
}

/** The records for a delete of a time range. */
export function deleteLossRecords(
  context: Context,
  deletion: Deletion,
  measured: RowRanges,
): SdbRecord[] {
  const { schemaUid, tables = [WHOLE_SOURCE], from, to, undoId } = deletion;
  if (isCorrection(deletion)) return [];
  // A delete of all older rows gives them up. Any other may make room for corrected ones.
  const counts = from > 0 ? deletion.rows : undefined;
  const endsWithUndo = undoId !== undefined && levelInForce(stateOf(context)) >= Level.undoneLosses;
  const common = { from, to, dropId: NOT_DROPPED, ...(endsWithUndo && { undoId }) };
  const losses = tables.map((table, at) => {
    const rows = counts?.[at];
    const uid = deletion.uids?.[at];
    const tags = uid === undefined ? undefined : measured.get(uid)?.tags;
    return { table, uid, ...common, ...(rows !== undefined && { rows }), ...(tags && { tags }) };
  });
  return lossReaders(context)
    .filter(({ schema }) => schema.uid === schemaUid)
    .flatMap((reader) => lossRecords(context, reader, losses));
}

/** The records for tags that are about to be set. A later loss of these rows concerns their present partition too. */
export async function moveRecords(
  context: Context,
  vgId: VgId,
  assigned: readonly AssignedTag[],
): Promise<SdbRecord[]> {
  const movedFor = (reader: SourceReader): AssignedTag[] => {
    const own = assigned.filter(({ schemaUid }) => schemaUid === reader.schema.uid);
    const tagIds = own.length === 0 ? undefined : decidingTagIds(reader);
    return own.filter(({ colId }) => tagIds?.includes(colId));
  };
  const moved = new Set(lossReaders(context).flatMap(movedFor));
  if (moved.size === 0) return [];
  const measured = await measureSources(
    context,
    Array.from(moved, ({ uid, schemaUid }) => ({ kind: 'child', uid, schemaUid, vgId })),
  );
  return lossReaders(context).flatMap((reader) => {
    const ofSchema = movedFor(reader).map(({ uid }) => ({
      table: WHOLE_SOURCE,
      uid,
      ...(measured.get(uid) ?? ALL_TIMES),
      dropId: NOT_DROPPED,
    }));
    const moves = boundedLosses(lossesOf(context, reader, ofSchema));
    return moves.length === 0 ? [] : { kind: 'addSourceMoves', ...reader.key, moves };
  });
}

/** The records for a drop of tables or of a supertable. */
export function dropLossRecords(
  context: Context,
  tables: readonly TableMeta[],
  ranges: RowRanges,
): SdbRecord[] {
  return lossReaders(context).flatMap((reader) => {
    const losses = tables
      .filter(({ schemaUid }) => schemaUid === reader.schema.uid)
      .map(({ kind, name, uid }) => ({
        ...(kind === 'stable' ? { table: WHOLE_SOURCE } : { table: name, uid }),
        ...(ranges.get(uid) ?? ALL_TIMES),
        dropId: uid,
      }));
    return lossRecords(context, reader, losses);
  });
}

/** The records for the record that drops a database. Its own queries go with it. */
export function databaseLossRecords(context: Context, name: string, drop: SdbRecord): SdbRecord[] {
  const dropId = drop.kind === 'softDrop' ? databaseDropId(drop.id) : NOT_DROPPED;
  return lossReaders(context)
    .filter(({ db, key }) => db.name === name && key.db !== name)
    .flatMap((reader) =>
      lossRecords(context, reader, [{ table: WHOLE_SOURCE, ...ALL_TIMES, dropId }]),
    );
}

/** The records for a vgroup that is given up with its tables. `restore vgroup` ends these losses. */
export function vgroupLossRecords(context: Context, db: DbState, vgId: number): SdbRecord[] {
  const { tables } = db;
  const readers = lossReaders(context).filter((reader) => reader.db === db);
  return readers.flatMap((reader) => {
    const losses: SchemaLoss[] = [];
    const { uid: schemaUid, isStable } = reader.schema;
    const list = tables.list({
      vgId,
      supertable: (uid) => uid === (isStable ? schemaUid : OWN_SCHEMA),
    });
    list.visitAtOnce((table) => {
      if (table.schemaUid === schemaUid)
        losses.push({ table: table.text, uid: table.uid, ...ALL_TIMES, dropId: table.uid });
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
  const isRenamed = newName !== name && levelInForce(stateOf(context)) >= Level.resultOwners;
  const mayRecalculate = levelInForce(stateOf(context)) >= Level.undoneLosses;
  const records: SdbRecord[] = [];
  for (const { name: db, streams } of stateOf(context).dbs.values())
    for (const { uid, source } of streams.values()) {
      if (source === undefined || !source.losses.some(isBack)) continue;
      // The feed tells of the rows that are back, but not of the windows that a delete has emptied
      // meanwhile. Only a dropped child table can be reached by one, through its supertable.
      const ofChildren = source.losses.filter(isBack).filter(({ table }) => table !== WHOLE_SOURCE);
      const outdated = mayRecalculate ? ofChildren : [];
      const renamed = isRenamed ? outdated : [];
      const returned = outdated.map((loss) => ({ ...loss, table: newName }));
      const after = withLossesEnded(context, source, isBack, { outdated, renamed, returned });
      records.push({ kind: 'setStreamSource', db, uid, source: after });
    }
  return records;
}

/** The records that end the losses of a delete whose rows are back. */
export function undoLossRecords(context: Context, { id }: Undoable): SdbRecord[] {
  const isBack = ({ undoId }: SourceLoss): boolean => undoId === id;
  return lossReaders(context).flatMap(({ key, db, stream: { source } }) => {
    if (source === undefined || !source.losses.some(isBack)) return [];
    // The query may be reading the last returned rows right now, and still skip them.
    const outdated = source.losses.filter(isBack);
    const drops = outdated.filter(({ dropId }) => dropId !== NOT_DROPPED);
    const hasItsName = ({ table, dropId }: SourceLoss): boolean => uidOfName(db, table) === dropId;
    const renamed = drops.filter((loss) => !hasItsName(loss));
    const returned = drops.filter(hasItsName);
    const after = withLossesEnded(context, source, isBack, { outdated, renamed, returned });
    return { kind: 'setStreamSource', ...key, source: after };
  });
}

/** What the end of some losses means for the stored results. */
interface EndedLosses {
  /** Those whose times are computed again. */
  readonly outdated: readonly SourceLoss[];
  /** Those of tables that are back under another name. Each has the former one. */
  readonly renamed: readonly SourceLoss[];
  /** Those of child tables that are back. Each has the present name. */
  readonly returned: readonly SourceLoss[];
}

/** Ends losses, and has the `outdated` times and the windows that have skipped changes computed again. */
function withLossesEnded(
  context: Context,
  { skipped, ...source }: StreamSource,
  hasEnded: (loss: SourceLoss) => boolean,
  { outdated, renamed, returned }: EndedLosses,
): StreamSource {
  const losses = source.losses.filter((loss) => !hasEnded(loss));
  const ranges = skipped === undefined ? outdated : [...outdated, skipped];
  // Windows before the hold are left to expiry.
  const from = Math.max(
    Math.min(...ranges.map((range) => range.from)),
    source.heldFrom ?? -Infinity,
  );
  const to = Math.max(...ranges.map((range) => range.to));
  const formerNames = renamed.map(({ table }) => table).filter((table) => table !== WHOLE_SOURCE);
  const spans = returnedSpans(context, returned);
  const marks = {
    isAutomatic: true,
    ...(formerNames.length > 0 && { formerNames }),
    ...(spans.length > 0 && { returned: spans }),
  };
  const added = from <= to ? [{ id: context.sdb.version + 1, from, to, ...marks }] : [];
  const recalculations = [...source.recalculations, ...added];
  return { ...source, losses, recalculations, ...(losses.length > 0 && skipped && { skipped }) };
}

/** The times in which tables had rows when they were dropped. A window there that has none now loses its result. */
function returnedSpans(context: Context, returned: readonly SourceLoss[]) {
  if (levelInForce(stateOf(context)) < Level.returnedTables) return [];
  // If a table's rows could not be measured, its loss also covers the results from before them.
  const measured = returned.filter(({ from }) => from > ALL_TIMES.from);
  return measured.map(({ table, from, to }) => ({ table, from, to }));
}

/** The id of a dropped database may also be the uid of a table. */
function databaseDropId(id: number): number {
  return -id;
}

/** The record for those losses of a schema that concern this query, if there are any. */
function lossRecords(
  context: Context,
  reader: SourceReader,
  ofSchema: readonly SchemaLoss[],
): SdbRecord[] {
  const moves = reader.stream.source?.moves ?? [];
  const losses = lossesOf(context, reader, ofSchema).flatMap((loss) =>
    inFormerPartitions(loss, moves),
  );
  if (losses.length === 0) return [];
  return [{ kind: 'addSourceLosses', ...reader.key, losses: boundedLosses(losses) }];
}

function lossesOf(
  context: Context,
  reader: SourceReader,
  ofSchema: readonly SchemaLoss[],
): SourceLoss[] {
  if (ofSchema.length === 0) return [];
  const { db, name } = reader;
  const at = timeArithmetic(db.options.precision).fromMs(context.clock.now());
  const isSupertable = db.supertables.has(name);
  const hasPartitions = isSupertable && levelInForce(stateOf(context)) >= Level.partitionLosses;
  const tagIds = decidingTagIds(reader);
  return ofSchema.flatMap(({ uid, tags: measured = [], ...rest }) => {
    const table = rest.table === name ? WHOLE_SOURCE : rest.table;
    const loss = { ...rest, table, to: Math.min(rest.to, at), at };
    const isRead = table === WHOLE_SOURCE || isSupertable;
    if (!isRead || loss.from > loss.to) return [];
    if (!hasPartitions || uid === undefined) return loss;
    const tags = tagIds?.flatMap((id) => measured.find(({ colId }) => colId === id) ?? []);
    const hasTags = tags !== undefined && tags.length === tagIds?.length;
    return { ...loss, uids: { from: uid, to: uid }, ...(hasTags && { tags }) };
  });
}
