import {
  errorMessageOf,
  exactText,
  yieldToEventLoop,
  isStateTableName,
  type VgId,
} from '@tdnode/common';
import { NO_STREAM_OWNER, type DroppedTable, type SdbRecord } from '@tdnode/contracts';
import { isTransferKind } from '@tdnode/sql';
import { finalDropNotes, softDropRecord } from '../catalog/soft-drop.ts';
import { findVgroup, unavailabilityOf } from '../cluster/view.ts';
import { commit, stateOf, type Context } from '../context.ts';
import { tableMeta } from '../catalog/tables.ts';
import { releaseSeal, sealRecord } from '../delivery/seals.ts';
import type { NamedTable } from '../pages/table-list.ts';
import { expiryRemovalRecords } from '../pipes/removals.ts';
import { stateTablesOf } from '../rollups/state-tables.ts';
import { schemaOfTable, type DbState, type VgroupState } from '../sdb/db-state.ts';
import { rollupsOf, type Rollup } from '../sdb/rollups.ts';
import { storedStatements } from '../sdb/stored-statements.ts';
import { Needs } from '../stored/needs.ts';
import { outlineStored } from '../stored/stored-graph.ts';
import { keptFromMs } from './expiry-rule.ts';

/** Vnodes and the mnode handle a batch without a pause. */
const BATCH_TABLES = 500;
/** Maximum number of tables that a log line names. */
const NAMED = 10;

/** A table that has expired unless it has a row from `keptFromMs` on. */
interface Candidate extends NamedTable {
  readonly keptFromMs: number;
}

/**
 * Drops the expired tables of one database. A row may arrive just after a vnode has called its table
 * expired. So such tables are first sealed, which makes their writes wait, and only those are dropped
 * that the vnode then names again. See docs/internals/formats/retention.md.
 */
export class Sweep {
  readonly #context: Context;
  readonly #db: DbState;
  readonly #nowMs: number;
  readonly #signal: AbortSignal;

  constructor(context: Context, db: DbState, nowMs: number, signal: AbortSignal) {
    this.#context = context;
    this.#db = db;
    this.#nowMs = nowMs;
    this.#signal = signal;
  }

  /** A vgroup that fails is logged, and left to the next sweep. */
  async run(): Promise<void> {
    const context = this.#context;
    for (const vgroup of this.#db.vgroups.slice()) {
      try {
        await this.#sweepVgroup(vgroup);
      } catch (error) {
        context.logger.warn(
          'MND',
          `vgId:${vgroup.vgId} keeps its expired tables for now: ${errorMessageOf(error)}`,
        );
      }
    }
  }

  async #sweepVgroup(vgroup: VgroupState): Promise<void> {
    const expired: Candidate[] = [];
    for await (const candidates of this.#candidatesIn(vgroup)) {
      if (!this.#mayChange(vgroup)) break;
      expired.push(...(await this.#askVnode(vgroup, candidates, { onlySealed: false })));
      if (expired.length >= BATCH_TABLES)
        await this.#sealAndDrop(vgroup, expired.splice(0, BATCH_TABLES));
    }
    await this.#sealAndDrop(vgroup, expired);
  }

  /** Yields the tables that are old enough to expire, in batches. */
  async *#candidatesIn({ vgId }: VgroupState): AsyncGenerator<Candidate[]> {
    const batch: Candidate[] = [];
    for (const table of this.#db.tables.list({ vgId }).slices()) {
      await yieldToEventLoop();
      while (table.next()) {
        const from = keptFromMs(this.#db, table, this.#nowMs);
        if (from === undefined) continue;
        const { name, uid, schemaUid, created } = table;
        batch.push({ name, uid, vgId, schemaUid, created, keptFromMs: from });
        if (batch.length === BATCH_TABLES) yield batch.splice(0);
      }
    }
    if (batch.length > 0) yield batch;
  }

  /** Returns the candidates that the vgroup's leader calls expired. */
  async #askVnode(
    vgroup: VgroupState,
    candidates: readonly Candidate[],
    { onlySealed }: { readonly onlySealed: boolean },
  ): Promise<Candidate[]> {
    const { cluster, vnodes } = this.#context;
    const outage = unavailabilityOf(cluster, { db: this.#db, vgroup });
    if (outage !== undefined) throw outage;
    const uids = await vnodes.expiredTables({
      vgId: vgroup.vgId as VgId,
      nowMs: this.#nowMs,
      uids: Float64Array.from(candidates, (one) => one.uid),
      keptFromMs: Float64Array.from(candidates, (one) => one.keptFromMs),
      onlySealed,
    });
    const expired = new Set(uids);
    return candidates.filter(({ uid }) => expired.has(uid));
  }

  async #sealAndDrop(vgroup: VgroupState, expired: readonly Candidate[]): Promise<void> {
    const context = this.#context;
    const place = { db: this.#db, vgroup };
    if (expired.length > 0) await outlineStored(context);
    const uids = this.#droppable(vgroup, expired).map(({ uid }) => uid);
    // An undo may have sealed other tables. These are then left to the next sweep.
    if (uids.length === 0 || vgroup.sealed.length > 0) return;
    try {
      const [failure] = await commit(context, [sealRecord(place, uids)]);
      if (failure !== undefined) throw failure;
      const confirmed = await this.#askVnode(vgroup, expired, { onlySealed: true });
      await this.#drop(vgroup, this.#droppable(vgroup, confirmed));
    } finally {
      if (this.#isCurrent(vgroup)) await releaseSeal(context, place);
    }
  }

  /** Checks the candidates against the current catalog. The result is valid until the next pause. */
  #droppable(vgroup: VgroupState, candidates: readonly Candidate[]): DroppedTable[] {
    if (candidates.length === 0 || !this.#mayChange(vgroup)) return [];
    const { tables } = this.#db;
    const { vgId } = vgroup;
    const needed = tablesOfStoredStatements(this.#context);
    const rollups = rollupsOf(this.#db);
    return candidates.flatMap((candidate) => {
      const { name, uid } = candidate;
      const ordinal = tables.find(name);
      const isInPlace =
        ordinal >= 0 && tables.uid(ordinal) === uid && tables.vgId(ordinal) === vgId;
      const hasSameRule = keptFromMs(this.#db, candidate, this.#nowMs) === candidate.keptFromMs;
      return isInPlace &&
        hasSameRule &&
        !needed.has(uid) &&
        !mayHaveStates(this.#db, rollups, ordinal)
        ? [{ name: exactText(name), uid, vgId }]
        : [];
    });
  }

  /** Pipes do not copy these drops, because their targets may keep rows for longer. */
  async #drop(vgroup: VgroupState, tables: readonly DroppedTable[]): Promise<void> {
    if (tables.length === 0) return;
    const context = this.#context;
    const { name: db, ttls } = this.#db;
    const metas = tables.flatMap(({ name }) => tableMeta(this.#db, name) ?? []);
    const records: SdbRecord[] = expiryRemovalRecords(context, this.#db, metas);
    if (tables.filter(({ name }) => !isStateTableName(name)).length === vgroup.tables)
      records.push({ kind: 'hideVgroup', db, vgId: vgroup.vgId });
    for (const table of tables) {
      const { uid } = table;
      // Only a table with a ttl can have rows. It loses the ttl, so that it stays after an undrop.
      const undoable = ttls.has(uid) ? softDropRecord(context, db, table) : undefined;
      if (undoable === undefined) records.push({ kind: 'dropTables', db, tables: [table] });
      else records.push({ kind: 'setTtl', db, uid, days: 0, setAt: 0 }, undoable);
    }
    const withRows = metas.filter(({ uid }) => ttls.has(uid));
    await commit(context, [...records, ...finalDropNotes(context, this.#db, withRows)]);
    const names = tables.slice(0, NAMED).map(({ name }) => name);
    const more = tables.length > NAMED ? ` and ${tables.length - NAMED} more` : '';
    context.logger.info('MND', `dropped expired tables of ${db}: ${names.join(', ')}${more}`);
  }

  /** Dropping a table that is about to move would fail a split. */
  #mayChange(vgroup: VgroupState): boolean {
    return this.#isCurrent(vgroup) && vgroup.marks.openSplit === 0;
  }

  #isCurrent(vgroup: VgroupState): boolean {
    return (
      !this.#signal.aborted && findVgroup(stateOf(this.#context), vgroup.vgId)?.vgroup === vgroup
    );
  }
}

/** States need the name and the tags of their source table, also those of a rollup that can be undropped. */
function mayHaveStates(db: DbState, rollups: readonly Rollup[], ordinal: number): boolean {
  const { uid } = schemaOfTable(db, ordinal);
  for (const { definition } of db.droppedRollups.values())
    if (definition.sourceUid === uid) return true;
  return stateTablesOf(db, rollups, db.tables.uid(ordinal)).length > 0;
}

/** The uids of the tables that stored statements name, which would fail without them. */
function tablesOfStoredStatements(context: Context): Set<number> {
  const state = stateOf(context);
  const uids = new Set<number>();
  for (const entry of storedStatements(state)) {
    if (entry.user === NO_STREAM_OWNER || isTransferKind(entry.kind)) continue;
    const { sources, target } = new Needs(state, entry);
    for (const { uid } of sources) uids.add(uid);
    if (target !== undefined) uids.add(target.uid);
  }
  return uids;
}
