/** Finds the tables and times that a WAL record is about to change, and pins their rows. */
import { nextTime, type SubmitGroup } from '@tdnode/common';
import type { Change, KeepDeleted, TimeRange } from '@tdnode/contracts';
import type { Store } from '@tdnode/tsdb';
import { tidsOfDelete } from '../delete-rows.ts';
import { storedColumnsOf, type Meta, type MetaSchema } from '../meta/meta.ts';
import type { ChangedTables } from './save-rows.ts';

/** A vnode just before it applies the record `version`. */
export interface BeforeRecord {
  readonly meta: Meta;
  readonly store: Store;
  readonly version: number;
}

/** Returns undefined if the group's tables were purged. */
export function correctedTables(
  before: BeforeRecord,
  group: SubmitGroup,
  tids: Uint32Array,
): ChangedTables | undefined {
  const schema = before.meta.schema(group.schemaUid);
  return schema && pin(before, schema, tids, { from: group.tsMin, to: group.tsMax });
}

/**
 * Returns the tables whose rows a payload deletes, preceded by the state tables of their rollups.
 * An undo writes them back in that order.
 */
export function deletedTables(
  before: BeforeRecord,
  changes: readonly Change[],
  { rollups }: KeepDeleted,
): ChangedTables[] {
  const { meta } = before;
  const deletes = changes.filter((change) => change.kind === 'deleteRows');
  const lastSplit = changes.find((change) => change.kind === 'placement')?.lastSplit ?? 0;
  // Skip the tables that a split has moved away: their current rows are in another vgroup.
  const isOwn = (tid: number): boolean =>
    meta.tables.has(tid) && (meta.marks.moved.get(meta.tables.uid(tid)) ?? Infinity) > lastSplit;
  const tids = Uint32Array.from(deletes.flatMap((one) => tidsOfDelete(meta, one)).filter(isOwn));
  if (tids.length === 0) return [];
  const { from, to } = deletes[0]!;
  const source = meta.schemaOf(tids[0]!)!;
  const states = rollups.flatMap((rollup) => {
    const schema = meta.schema(rollup.uid);
    // Only the states before `end` are saved. Later windows can be computed again from the rows
    // that an undo brings back.
    const end = Math.max(rollup.before, source.expiry.removedBefore);
    if (schema === undefined || from >= end) return [];
    const range = { from, to: Math.min(to, nextTime(end, -1)) };
    return pin(before, schema, stateTids(meta, schema, tids), range);
  });
  return [...states, pin(before, source, tids, { from, to })];
}

/** A state table's only tag is the uid of its source table. */
function stateTids(meta: Meta, states: MetaSchema, sourceTids: Uint32Array): Uint32Array {
  const sourceUids = new Set(Array.from(sourceTids, (tid) => meta.tables.uid(tid)));
  const { colId } = states.schema.tags[0]!;
  const isOfSource = (tid: number): boolean =>
    meta.tables.has(tid) && sourceUids.has(Number(meta.tag(tid, colId)));
  return Uint32Array.from(states.tids).filter(isOfSource);
}

function pin(
  { meta, store, version }: BeforeRecord,
  schema: MetaSchema,
  tids: Uint32Array,
  range: TimeRange,
): ChangedTables {
  return {
    version,
    schemaUid: schema.uid,
    columns: storedColumnsOf(schema),
    tids,
    uids: Float64Array.from(tids, (tid) => (tid === 0 ? 0 : meta.tables.uid(tid))),
    range,
    earlier: store.earlierRows(tids, range),
  };
}
