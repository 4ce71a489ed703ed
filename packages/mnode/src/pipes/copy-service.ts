/** The handlers of `copyCalls`. */
import {
  NO_SOURCE_ID,
  asideSuffix,
  type CopyListing,
  type RequestOf,
  type SdbRecord,
  type Service,
  type copyCalls,
} from '@tdnode/contracts';
import { dbByName } from '../catalog/databases.ts';
import { commit, type Context } from '../context.ts';
import { undropByUid } from '../dropped/undrop.ts';
import { copySetOf, putCopiesRecords } from '../sdb/copies.ts';
import { userSupertables, type DbState } from '../sdb/db-state.ts';
import { withFormerNames } from './former-names.ts';
import { listTables } from './list-tables.ts';
import { matchCopies } from './match-copies.ts';
import { Ownership } from './ownership.ts';

const PAGE_TABLES = 10_000;
/** The copies of purged tables are looked for once there are this many, and more than of others. */
const PURGED_MIN = 1000;

/** Runs work while no other undrop or purge does. */
export type SerializeDropWork = <T>(work: () => Promise<T>) => Promise<T>;

/** Like all handlers of the feed, these may read uncommitted state. */
export function copyService(
  context: Context,
  serialize: SerializeDropWork,
): Service<typeof copyCalls> {
  const named = (db: string): DbState => dbByName(context, db);
  return {
    matchCopies: async (request) => matchCopies(named(request.db), request),
    otherCopies: async ({ db, owner, uid }) =>
      new Ownership(named(db), owner).others.flatMap(({ byUid }) => byUid.get(uid) ?? []),
    listCopies: async (request) => listCopies(named(request.db), request),
    putCopies: async (change) => {
      const db = named(change.db);
      const released = change.copies.map(({ uid }) => uid);
      const ownership = new Ownership(db, change.owner);
      const now = context.clock.now();
      const copies = change.copies.map((one) =>
        withFormerNames(one, ownership.copyOf(one.uid), now),
      );
      const takeovers = ownership.predecessors.map(({ owner }): SdbRecord => ({
        kind: 'putCopies',
        db: db.name,
        owner,
        released,
        copies: [],
      }));
      await commit(context, [
        ...purgedRecords(db),
        ...takeovers,
        { kind: 'putCopies', ...change, copies },
      ]);
    },
    forgetSourceIds: async ({ db, owner }) => {
      const { byUid } = copySetOf(named(db).feed.copies, owner);
      // Of the copies with one source name the last stays, which must be the one that is in use.
      const copies = Array.from(byUid.values(), (copy) => ({ ...copy, sourceId: NO_SOURCE_ID }));
      copies.sort((a, b) => Number(b.isDropped) - Number(a.isDropped));
      for (const record of putCopiesRecords(db, owner, copies)) await commit(context, [record]);
    },
    undropCopy: (request) => serialize(() => undropByUid(context, request)),
  };
}

async function listCopies(
  db: DbState,
  { owner, schema, after }: RequestOf<typeof copyCalls.listCopies>,
): Promise<CopyListing> {
  const page = await listTables(db, schema, after, PAGE_TABLES);
  const ownership = new Ownership(db, owner);
  const mayBeOwn = ({ uid, name }: { readonly uid: number; readonly name: string }): boolean => {
    if (ownership.copyOf(uid) !== undefined) return !ownership.isShared(uid);
    if (!name.startsWith(owner.prefix)) return false;
    return (ownership.rivalOf(uid) ?? ownership.likelierOwnerOf(name)) === undefined;
  };
  const entryOf = ({ uid, name }: { readonly uid: number; readonly name: string }) => {
    const copy = ownership.copyOf(uid);
    if (copy === undefined) return { name, copy };
    // A predecessor's ids mean other tables at this source.
    if (!ownership.own.byUid.has(uid)) return { name, copy: { ...copy, sourceId: NO_SOURCE_ID } };
    const last = ownership.own.bySourceName.get(copy.sourceName) ?? copy;
    if (last === copy || last.isDropped) return { name, copy };
    // The source has given its name to another table, for which it must not be taken.
    return { name, copy: { ...copy, sourceName: copy.sourceName + asideSuffix(uid) } };
  };
  const last = page.schemas.at(-1);
  const filled = page.schemas
    .filter(({ uid }) => !db.streams.has(uid))
    .map((one) => ({
      ...entryOf(one),
      isSupertable: db.supertables.has(one.name),
      tables: one.tables.filter(mayBeOwn).map(entryOf),
    }))
    .filter(({ tables }) => tables.length > 0);
  // The first page also has the supertables, since the sender may have no table in them.
  const supertables = (after.uid === 0 ? userSupertables(db) : [])
    .filter(
      ({ uid, name }) => name === (schema ?? name) && ownership.copyOf(uid)?.isDropped === false,
    )
    .map((one) => ({ ...entryOf(one), isSupertable: true, tables: [] }));
  return {
    schemas: [...supertables, ...filled],
    cursor: last === undefined ? after : { schemaUid: last.uid, uid: last.tables.at(-1)!.uid },
    remaining: page.remaining,
  };
}

/** The records that forget the copies whose tables can no longer be undropped. */
function purgedRecords(db: DbState): SdbRecord[] {
  const { tables, schemaByUid, dropped } = db;
  const sets = [...db.feed.copies.values()];
  const copies = sets.reduce((sum, { byUid }) => sum + byUid.size, 0);
  const existing = tables.size + dropped.size + sets.length * db.supertables.size;
  if (copies < PURGED_MIN + 2 * existing) return [];
  return sets.flatMap(({ owner, byUid }) => {
    const listed = new Set<number>();
    tables.locate(Float64Array.from(byUid.keys()).sort(), (at) => listed.add(tables.uid(at)));
    const isKept = (uid: number): boolean =>
      listed.has(uid) || schemaByUid.has(uid) || dropped.has(uid);
    const released = [...byUid.values()]
      .filter(({ uid, schemaUid }) => !isKept(uid) && !dropped.has(schemaUid))
      .map(({ uid }) => uid);
    return released.length === 0
      ? []
      : { kind: 'putCopies', db: db.name, owner, released, copies: [] };
  });
}
