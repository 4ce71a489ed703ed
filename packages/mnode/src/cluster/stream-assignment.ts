/**
 * The cluster's continuous queries, and their assignment to dnodes.
 *
 * Assignment uses rendezvous hashing of the query's uid and the dnode id, so every mnode computes
 * the same result, and a dnode that joins or leaves moves only its own share. If two dnodes briefly
 * run the same query, they write the same rows.
 */
import { assert } from '@tdnode/common';
import type { StreamDefinition, StreamState } from '@tdnode/contracts';
import { schemaOfTable, type DbState } from '../sdb/db-state.ts';
import { rollupOf, type Rollup } from '../sdb/rollups.ts';
import type { SdbState } from '../sdb/state.ts';

/** Returns the dnode that runs the query with this uid, or undefined if `dnodeIds` is empty. */
export function runnerOf(uid: number, dnodeIds: readonly number[]): number | undefined {
  let runner: number | undefined;
  let highest = -1;
  for (const id of dnodeIds) {
    const weight = hashPair(uid, id);
    if (weight <= highest) continue;
    highest = weight;
    runner = id;
  }
  return runner;
}

/** Hashes both ids to 32 bits, using MurmurHash3's finalizer. */
function hashPair(uid: number, dnodeId: number): number {
  let hash = Math.imul(uid, 0x9e3779b1) ^ Math.imul(dnodeId, 0x85ebca77);
  hash = Math.imul(hash ^ (hash >>> 16), 0x85ebca6b);
  hash = Math.imul(hash ^ (hash >>> 13), 0xc2b2ae35);
  return (hash ^ (hash >>> 16)) >>> 0;
}

/** All continuous queries of the cluster. */
export function streamDefinitions({ dbs }: SdbState): StreamDefinition[] {
  return [...dbs.values()].flatMap((db) =>
    [...db.streams.values()].map((stream) => definitionOf(db, stream)),
  );
}

function definitionOf(db: DbState, stream: StreamState): StreamDefinition {
  const schema = db.schemaByUid.get(stream.uid);
  assert(schema !== undefined, `stream ${stream.uid} must have an output table`);
  const rollup = rollupOf(db, stream.uid);
  return {
    id: `${schema.isStable ? 0 : vgIdOf(db, schema.name)}:${stream.uid}`,
    uid: stream.uid,
    db: db.name,
    table: schema.name,
    user: stream.user,
    sessionDb: stream.db === '' ? undefined : stream.db,
    timezone: stream.timezone,
    dialect: stream.dialect ?? 2,
    created: stream.created,
    sql: stream.sql,
    ...(rollup === undefined ? {} : { rollup: rollupPartOf(rollup) }),
    ...(stream.options === undefined ? {} : { options: stream.options }),
  };
}

function rollupPartOf({
  name,
  keepDays,
  definition,
}: Rollup): NonNullable<StreamDefinition['rollup']> {
  const { baseUid, sourceFrom } = definition;
  return {
    name,
    keepDays,
    ...(baseUid !== undefined && { baseUid }),
    ...(sourceFrom !== undefined && { sourceFrom }),
  };
}

function vgIdOf(db: DbState, name: string): number {
  const ordinal = db.tables.findText(name);
  assert(
    schemaOfTable(db, ordinal).name === name,
    `table ${name} of a stream must be a normal table`,
  );
  return db.tables.vgId(ordinal);
}
