/** The handlers of `pipeCalls`. */
import { createHash } from 'node:crypto';
import { invalidOperation } from '@tdnode/common';
import type {
  Deletion,
  Inflow,
  InflowStatus,
  Outflow,
  PipeEnd,
  PipeOrigin,
  Removal,
  Service,
  TableMeta,
  pipeCalls,
} from '@tdnode/contracts';
import { dbByName } from '../catalog/databases.ts';
import { dropFound } from '../catalog/drop-table.ts';
import { tableMeta } from '../catalog/tables.ts';
import { commit, stateOf, type Context } from '../context.ts';
import { userSupertables, type DbState } from '../sdb/db-state.ts';
import { requireTransfer } from '../transfers/transfers.ts';
import { deleteLossRecords } from '../streams/loss-records.ts';
import { listTables } from './list-tables.ts';
import { requireOwnPrefix } from './own-prefix.ts';
import { pipesOf, removalRecords } from './removals.ts';

/** A delete whose coordinator has not reported its end is copied after this long. */
const DELETE_TIMEOUT_MS = 30_000;
/** A running pipe saves its progress far more often. */
const LIVE_MS = 60_000;
/** Bounds a response: the names of tables and columns in its removals. */
const REMOVAL_NAMES_MAX = 4096;
/** The limit of what senders store in one database, counting `ENTRY_BYTES` per pipe and origin. */
const INFLOW_BYTES_MAX = 16 * 1024 * 1024;
const ENTRY_BYTES = 2048;

const NO_INFLOW: Inflow = { run: 0, savedAt: 0, origins: [], progress: new Uint8Array(0) };

/** Like all handlers of the feed, these may read uncommitted state. */
export function pipeService(context: Context): Service<typeof pipeCalls> {
  const named = (db: string): DbState => dbByName(context, db);
  return {
    outflow: async ({ name }) => outflowOf(context, name),
    listTables: async ({ db, schema, after }) => listTables(named(db), schema, after),
    recordDelete: ({ deletion, ended }) => recordDelete(context, deletion, ended),
    dropRemovals: async ({ db, ids }) =>
      void (await commit(context, [{ kind: 'dropRemovals', db: named(db).name, ids }])),

    inflow: async ({ db, key }) => statusOf(context, named(db), key),
    openInflow: async ({ db, key, resets }) => {
      const old = named(db).feed.inflows.get(key) ?? NO_INFLOW;
      // The time keeps the runs distinct when the database is dropped or restored.
      const run = Math.max(old.run + 1, context.clock.now());
      const { progress } = resets ? NO_INFLOW : old;
      return putInflow(context, named(db), key, { ...old, run, progress });
    },
    saveInflow: async ({ db, key, ...inflow }) => {
      if (named(db).feed.inflows.get(key)?.run !== inflow.run)
        return statusOf(context, named(db), key);
      const savedAt = context.clock.now();
      requireOwnPrefix(inflow.origins, originsOf(named(db), savedAt));
      return putInflow(context, named(db), key, { ...inflow, savedAt });
    },
    dropCopies: async ({ db, names, copiedFrom }) => {
      const find = (): TableMeta[] =>
        [...new Set(names)]
          .filter((name) => (named(db).supertables.get(name)?.tables ?? 0) === 0)
          .flatMap((name) => tableMeta(named(db), name) ?? []);
      const tables = await dropFound(context, find, copiedFrom);
      if (tables.length === 0) return;
      context.logger.info(
        'MND',
        `a pipe has dropped from ${db}: ${tables.map(({ name }) => name).join(', ')}`,
      );
    },
  };
}

function endOf(context: Context, db: DbState): PipeEnd {
  const hash = createHash('sha256').update(`${stateOf(context).clusterId} ${db.name}`);
  return {
    id: hash.digest().readUIntBE(0, 6) || 1,
    options: db.options,
    keeps: userSupertables(db).flatMap(({ name, keep }) =>
      keep === undefined ? [] : [{ name, days: keep }],
    ),
    pipesCreated: pipesOf(db).map(({ created }) => created),
  };
}

function outflowOf(context: Context, pipe: string): Outflow {
  const definition = requireTransfer(context, 'pipe', pipe);
  const db = dbByName(context, definition.db);
  const now = context.clock.now();
  const removals: Removal[] = [];
  let names = 0;
  for (const one of db.feed.removals.values()) {
    if (one.pipe !== definition.uid || one.notBefore > now) continue;
    removals.push(one);
    names += one.schema.columns.length + (one.tables?.length ?? 0);
    if (names >= REMOVAL_NAMES_MAX) break;
  }
  return {
    definition,
    source: endOf(context, db),
    upstream: originsOf(db, now),
    removals,
    lastRemoval: context.sdb.version,
    emptySupertables: userSupertables(db)
      .filter(({ tables }) => tables === 0)
      .map(({ name, uid, schema }) => ({ name, uid, version: schema.version })),
  };
}

function originsOf(db: DbState, now: number): PipeOrigin[] {
  return [...db.feed.inflows.values()].flatMap(({ origins, savedAt }) =>
    origins.map((one) => ({ ...one, isLive: one.isLive && now - savedAt < LIVE_MS })),
  );
}

async function recordDelete(
  context: Context,
  deletion: Deletion,
  ended: readonly string[],
): Promise<string[]> {
  const { from, to, copiedFrom, tables } = deletion;
  const db = dbByName(context, deletion.db);
  const of = db.schemaByUid.get(deletion.schemaUid);
  if (of === undefined) return [];
  const notBefore = ended.length > 0 ? 0 : context.clock.now() + DELETE_TIMEOUT_MS;
  const fields = { part: { kind: 'rows', from, to }, copiedFrom, notBefore } as const;
  const records = removalRecords(context, { db, of }, fields, () => tables);
  const losses = ended.length > 0 ? [] : deleteLossRecords(context, deletion);
  if (records.length + losses.length > 0)
    await commit(context, [
      { kind: 'dropRemovals', db: db.name, ids: ended },
      ...records,
      ...losses,
    ]);
  return records.map(({ removal }) => removal.id);
}

function statusOf(context: Context, db: DbState, key: string): InflowStatus {
  const { run, progress } = db.feed.inflows.get(key) ?? NO_INFLOW;
  return { target: endOf(context, db), run, progress };
}

async function putInflow(
  context: Context,
  db: DbState,
  key: string,
  inflow: Inflow,
): Promise<InflowStatus> {
  let bytes = sizeOf(inflow);
  for (const [otherKey, other] of db.feed.inflows) if (otherKey !== key) bytes += sizeOf(other);
  if (bytes > INFLOW_BYTES_MAX)
    throw invalidOperation(
      'too many pipes',
      `the positions of the ${db.feed.inflows.size} pipes into ${db.name} would exceed ${INFLOW_BYTES_MAX} bytes`,
    );
  await commit(context, [{ kind: 'putInflow', db: db.name, key, inflow }]);
  return { target: endOf(context, db), run: inflow.run, progress: inflow.progress };
}

function sizeOf({ origins, progress }: Inflow): number {
  return (1 + origins.length) * ENTRY_BYTES + progress.length;
}
