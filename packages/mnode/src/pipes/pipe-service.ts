/** The handlers of `pipeCalls`. */
import {
  NO_PIPE_NOTES,
  type Deletion,
  type Outflow,
  type Removal,
  type RequestOf,
  type Service,
  type TableFate,
  type TableMeta,
  type pipeCalls,
} from '@tdnode/contracts';
import { dbByName } from '../catalog/databases.ts';
import { dropFound } from '../catalog/drop-table.ts';
import { tableMeta } from '../catalog/tables.ts';
import { commit, type Context } from '../context.ts';
import { originsOf } from '../inflows/inflow-service.ts';
import { userSupertables, type DbState } from '../sdb/db-state.ts';
import { requireTransfer } from '../transfers/transfers.ts';
import { deleteLossRecords, measureDeletion } from '../streams/loss-records.ts';
import { currentNames, uidOfName } from './current-names.ts';
import { droppedSince, droppedTables } from './dropped-tables.ts';
import { listTables } from './list-tables.ts';
import { endOf } from './pipe-end.ts';
import { withNote } from './pipe-notes.ts';
import { removalRecords } from './removals.ts';

/** A delete whose coordinator has not reported its end is copied after this long. */
const DELETE_TIMEOUT_MS = 30_000;
/** Bounds a response: the names of tables and columns in its removals. */
const REMOVAL_NAMES_MAX = 4096;

/** Like all handlers of the feed, these may read uncommitted state. */
export function pipeService(context: Context): Service<typeof pipeCalls> {
  const named = (db: string): DbState => dbByName(context, db);
  return {
    outflow: async ({ name }) => outflowOf(context, name),
    listTables: async ({ db, schema, after }) => listTables(named(db), schema, after),
    recordDelete: ({ deletion, ended }) => recordDelete(context, deletion, ended),
    dropRemovals: async ({ db, ids }) => {
      await commit(context, [{ kind: 'dropRemovals', db: named(db).name, ids }]);
    },
    locateTables: async (request) => locateTables(context, request),
    droppedSince: async (request) => droppedSince(named(request.db), request),
    droppedTables: async ({ db, uids }) => droppedTables(named(db), uids),
    notePipe: async ({ db, uid, note }) => {
      const { transfers, feed } = named(db);
      if (!transfers.has(uid)) return; // its notes went with it
      const old = feed.pipeNotes.get(uid) ?? NO_PIPE_NOTES;
      const notes = withNote(old, note, context.sdb.version + 1);
      await commit(context, [{ kind: 'putPipeNotes', db, uid, notes }]);
    },

    dropCopies: async ({ db, names, copiedFrom }) => {
      const find = (): TableMeta[] =>
        [...new Set(names)]
          .filter((name) => (named(db).supertables.get(name)?.tables ?? 0) === 0)
          .flatMap((name) => tableMeta(named(db), name) ?? []);
      const tables = await dropFound(context, find, { copiedFrom });
      if (tables.length === 0) return;
      context.logger.info(
        'MND',
        `a pipe has dropped from ${db}: ${tables.map(({ name }) => name).join(', ')}`,
      );
    },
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
  const { progress } = context.cluster.transfers.locate(definition.uid, context.transferRuns);
  return {
    definition,
    notes: db.feed.pipeNotes.get(definition.uid) ?? NO_PIPE_NOTES,
    shown: { status: progress?.status ?? 'waiting', error: progress?.error ?? '' },
    source: endOf(context, db),
    upstream: originsOf(db, now),
    removals,
    lastRemoval: context.sdb.version,
    emptySupertables: userSupertables(db)
      .filter(({ tables }) => tables === 0)
      .map(({ name, uid, schema }) => ({ name, uid, version: schema.version })),
  };
}

function locateTables(
  context: Context,
  request: RequestOf<typeof pipeCalls.locateTables>,
): TableFate[] {
  const definition = requireTransfer(context, 'pipe', request.name);
  const db = dbByName(context, definition.db);
  const names = currentNames(db, request.tables);
  const dropping = new Set<number>();
  const removals = names.size < request.tables.length ? db.feed.removals.values() : [];
  for (const { pipe, part, uids } of removals) {
    if (pipe !== definition.uid || uids === undefined || part.kind === 'rows') continue;
    if (part.kind === 'supertable') dropping.add(uids.schema);
    for (const uid of uids.tables) dropping.add(uid);
  }
  return request.tables.map(({ uid }) => {
    const name = names.get(uid);
    if (name !== undefined) return { kind: 'exists', name };
    return { kind: dropping.has(uid) ? 'dropping' : 'gone' };
  });
}

async function recordDelete(
  context: Context,
  deletion: Deletion,
  ended: readonly string[],
): Promise<string[]> {
  const { from, to, copiedFrom, tables, uids = [] } = deletion;
  // The losses of continuous queries are recorded only by the call at the start of the delete, in
  // which `ended` is empty.
  const measured = ended.length > 0 ? undefined : await measureDeletion(context, deletion);
  const db = dbByName(context, deletion.db);
  const of = db.schemaByUid.get(deletion.schemaUid);
  if (of === undefined) return [];
  const notBefore = ended.length > 0 ? 0 : context.clock.now() + DELETE_TIMEOUT_MS;
  const fields = { part: { kind: 'rows', from, to }, copiedFrom, notBefore } as const;
  const records = removalRecords(context, { db, of }, fields, () =>
    tables?.map((name, i) => ({ name, uid: uids[i] ?? uidOfName(db, name) ?? 0 })),
  );
  const losses = measured === undefined ? [] : deleteLossRecords(context, deletion, measured);
  if (records.length + losses.length > 0)
    await commit(context, [
      { kind: 'dropRemovals', db: db.name, ids: ended },
      ...records,
      ...losses,
    ]);
  return records.map(({ removal }) => removal.id);
}
