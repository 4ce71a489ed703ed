/**
 * Validates a submit (a write of rows) before it is logged, in this order: its tables exist in this
 * vnode, they have its columns, and its timestamps are within the database's range. A submit
 * consists of groups, each with the rows of one schema, or of several that have equal columns.
 */
import {
  ErrorCode,
  MS_PER_DAY,
  NS_TIME_MAX,
  TaosError,
  daysAhead,
  storedNanoseconds,
  formatTimestamp,
  ticksOfStored,
  timeArithmetic,
  timeZone,
  isSqlType,
  isStateTableName,
  mayWiden,
  type DbOptions,
  type MergeTarget,
  type Precision,
  type PayloadGroup,
} from '@tdnode/common';
import { NO_TAG_HASH } from '@tdnode/contracts';
import type { Store } from '@tdnode/tsdb';
import { unknownTable, type Meta, type MetaSchema } from './meta/meta.ts';

/**
 * Returns the tids of a group's tables. Throws if one is unknown or not writable, or the rows do
 * not fit the schema.
 */
export function checkGroup(
  meta: Meta,
  group: PayloadGroup,
  mergeTarget?: MergeTarget,
): Uint32Array {
  const schemas = schemasOf(meta, group);
  const unknown = schemas.indexOf(undefined);
  if (unknown >= 0) throw unknownTable(group.shared?.uids[unknown] ?? group.schemaUid);
  const tids = findTids(meta, group, schemas);
  for (let i = 0; i < tids.length; i++) {
    if (tids[i] === 0) throw unknownTable(group.uids[i]!);
  }
  if (!meta.marks.isEmpty || mergeTarget !== undefined) {
    for (const schema of schemas) meta.checkWritable(schema!.uid);
    for (const uid of group.uids) checkTable(meta, uid, mergeTarget);
  }
  for (const schema of schemas)
    if (group.schemaVersion !== (schema!.schema.version & 0xffff)) checkColumns(schema!, group);
  return tids;
}

function checkTable(meta: Meta, uid: number, mergeTarget: MergeTarget | undefined): void {
  const { hidden, sealed, moved } = meta.marks;
  if (mergeTarget === 'dropped') {
    // Another undo has brought the table back. These rows must not replace those that it has
    // received since.
    if (!hidden.has(uid)) throw unknownTable(uid);
    return;
  }
  // The seal holds back the successor's senders, and not the merge that has asked for it. But rows
  // for a table that a split is moving would stay behind here.
  const isOnlySealed = sealed.has(uid) && !hidden.has(uid) && !moved.has(uid);
  if (mergeTarget === 'live' && isOnlySealed) return;
  meta.checkWritable(uid);
}

/** The group's one schema, or those that share it. Undefined stands for an unknown one. */
function schemasOf(meta: Meta, { schemaUid, shared }: PayloadGroup): (MetaSchema | undefined)[] {
  if (shared === undefined) return [meta.schema(schemaUid)];
  const schemas: (MetaSchema | undefined)[] = [];
  for (let i = 0; i < shared.uids.length; i++) schemas.push(meta.schema(shared.uids[i]!));
  return schemas;
}

/**
 * Accepts rows written under an older schema as long as their columns still exist with the same
 * types. The writer must convert its values again for a widened column, since it may have rounded them.
 */
function checkColumns(schema: MetaSchema, group: PayloadGroup): void {
  for (const { colId, type } of group.columns) {
    const own = schema.typeOf[colId] ?? 0;
    if (own === type) continue;
    // The widening is on its way to this vnode, so the writer waits as it does during a split.
    const isEarly = isSqlType(own) && mayWiden(own, type);
    const code = isEarly ? ErrorCode.TDB_TABLE_RECONFIGURE : ErrorCode.TDB_IVD_TB_SCHEMA_VERSION;
    throw new TaosError(code, undefined, {
      detail: `rows under schema version ${group.schemaVersion} of ${schema.name}, which has version ${schema.schema.version}`,
    });
  }
}

/**
 * Returns the tid for each of the group's `uids`, or 0 if the table is unknown or has another
 * schema.
 */
export function tidsOfGroup(meta: Meta, group: PayloadGroup): Uint32Array {
  return findTids(meta, group, schemasOf(meta, group));
}

function findTids(
  { tables }: Meta,
  { uids, shared }: PayloadGroup,
  schemas: readonly (MetaSchema | undefined)[],
): Uint32Array {
  const tids = new Uint32Array(uids.length);
  let tid = 0;
  for (let part = 0, i = 0; part < schemas.length; part++) {
    const number = schemas[part]?.number ?? 0;
    for (const end = shared?.segmentFrom[part + 1] ?? uids.length; i < end; i++) {
      // Tables usually arrive in creation order, which saves the hash lookup and its cache misses.
      if (number !== 0 && tables.is(tid + 1, uids[i]!, number)) tids[i] = ++tid;
      else {
        tid = tables.find(uids[i]!);
        tids[i] = tables.schema(tid) === number ? tid : 0;
      }
    }
  }
  return tids;
}

/** Throws unless the tables of each group still have the tags by which they were found. */
export function checkTags(meta: Meta, groups: readonly Uint32Array[], expected: Int32Array): void {
  let segment = 0;
  for (const tids of groups) {
    for (let i = 0; i < tids.length; i++) {
      const hash = expected[segment++];
      if (hash === NO_TAG_HASH || hash === meta.tagHashOf(tids[i]!)) continue;
      throw new TaosError(ErrorCode.TDB_INVALID_TABLE_ID, undefined, {
        detail: `the tags of table ${meta.name(tids[i]!)} changed during the write; try again`,
      });
    }
  }
}

/** The inclusive range of timestamps that may be written. */
export interface TimeBounds {
  readonly from: number;
  readonly to: number;
  readonly precision: Precision;
}

/**
 * Returns the writable range, given that the current time is between `earliestMs` and `latestMs`:
 * no older than `keep`, and no further ahead than the larger of the options `days` and `future`.
 */
export function timeBounds(options: DbOptions, earliestMs: number, latestMs: number): TimeBounds {
  const { keep, precision } = options;
  const times = timeArithmetic(precision);
  const limit = lastTimeOf(precision);
  return {
    precision,
    from: Math.max(-limit, times.fromMs(earliestMs - keep[2] * MS_PER_DAY)),
    to: Math.min(limit, times.fromMs(latestMs + daysAhead(options) * MS_PER_DAY)),
  };
}

const LAST_NANOSECOND = storedNanoseconds(NS_TIME_MAX);

/** The latest stored time of a precision. The earliest is its negative. */
export function lastTimeOf(precision: Precision): number {
  return precision === 'ns' ? LAST_NANOSECOND : Number.MAX_SAFE_INTEGER;
}

/** Throws if a row's timestamp is outside `bounds`. */
export function checkTimes(meta: Meta, group: PayloadGroup, bounds: TimeBounds): void {
  if (group.tsMin >= bounds.from && group.tsMax <= bounds.to) return;
  // A rollup has its own `keep`, and its expired states are updated until they are removed.
  const hasStates = isStateTableName(meta.schema(group.schemaUid)?.name ?? '');
  if (hasStates && group.tsMax <= bounds.to) return;
  const textOf = (time: number): string =>
    formatTimestamp(ticksOfStored(time), bounds.precision, UTC, 'rfc3339');
  const outside = group.tsMin < bounds.from ? group.tsMin : group.tsMax;
  throw new TaosError(ErrorCode.TDB_TIMESTAMP_OUT_OF_RANGE, undefined, {
    detail: `row timestamp ${textOf(outside)} is out of range; keep and days of this database currently allow ${textOf(bounds.from)} to ${textOf(bounds.to)}`,
  });
}

const UTC = timeZone('UTC');

/** Throws while replacing or erasing rows has to wait for a compaction. */
export function requireRoomForTombstones(store: Store, vgId: number): void {
  if (store.hasTooManyTombstones)
    throw new TaosError(ErrorCode.VND_IS_FLOWCTRL, undefined, {
      detail: `vgroup ${vgId} must first compact the files with earlier deletes`,
    });
}
