/**
 * A *successor* is the table that a sender has created in place of a dropped one. It is younger than the
 * drop, has the same supertable and tags, and either the same name or one that was derived from its tags.
 * A table with another name that a user chose may be another device, since tags need not be unique.
 */
import type { TagValue, VgId } from '@tdnode/common';
import {
  areSameTags,
  tagHashOf,
  type ResponseOf,
  type TableMeta,
  type successorCalls,
} from '@tdnode/contracts';
import { TableReader, type Group } from '../../tables/table-reader.ts';
import { currentTables, undoFailed, type UndoRun } from '../undo-run.ts';
import { readTags } from '../undo-tags.ts';

type Listed = ResponseOf<typeof successorCalls.tablesToUndrop>;

/** The name that a writer by tags gives a table. It has a number if another table had that name. */
export const HASHED_NAME = /^t_[0-9a-f]{32}(?:_\d+)?$/u;

/** A dropped table that is about to return. */
export interface Predecessor {
  readonly table: TableMeta;
  /** Undefined if its vnode has lost it. */
  readonly tags: readonly TagValue[] | undefined;
  /** The table that has its name now, or 0. */
  holderUid: number;
  successor: TableMeta | undefined;
}

/** Finds the successors of dropped tables of one supertable. No two get the same. Throws TaosError. */
export async function findSuccessors(run: UndoRun, listed: Listed): Promise<Predecessor[]> {
  const { select, account } = run.environment;
  const group = await droppedGroup(run, listed);
  const tags = await new TableReader(run.database.name, select, account).tags(group);
  const predecessors = group.tables.map((table): Predecessor => ({
    table,
    tags: tags.get(table.name),
    holderUid: 0,
    successor: undefined,
  }));
  await matchByName(run, predecessors);
  await matchByTags(run, predecessors);
  return predecessors;
}

async function droppedGroup(
  { database: { name: db }, environment }: UndoRun,
  listed: Listed,
): Promise<Group> {
  const stableName = listed[0]!.supertable;
  const found = await environment.select.mnode.lookUp(db, [stableName]);
  const supertable = found?.tables[0];
  if (found === undefined || supertable === undefined)
    throw undoFailed(`supertable ${stableName} was dropped or renamed meanwhile`);
  const { schema, uid: schemaUid } = supertable;
  const common = { db, kind: 'child', schema, schemaUid, stableName } as const;
  return {
    database: found.database,
    layout: { ...schema, uid: schemaUid, name: stableName, isSupertable: true },
    tables: listed.map(({ uid, name, vgId }) => ({ ...common, uid, name, vgId: vgId as VgId })),
  };
}

async function matchByName(run: UndoRun, predecessors: readonly Predecessor[]): Promise<void> {
  const names = predecessors.map(({ table }) => table.name);
  const holders = await run.environment.select.mnode.tables(run.database.name, names);
  const tagsOfHolders = await readTags(
    run,
    holders.filter((holder) => holder !== undefined),
  );
  for (const [at, predecessor] of predecessors.entries()) {
    const { table, tags } = predecessor;
    const holder = holders[at];
    if (holder === undefined) continue;
    const holderTags = tagsOfHolders.get(holder.name);
    const isCandidate = holder.uid > run.change.id && holder.schemaUid === table.schemaUid;
    // Its tags could not be read, because the holder is being created or changed. `holderUid` stays
    // 0, so the mnode leaves the table dropped until the next step.
    if (isCandidate && tags !== undefined && holderTags?.length !== tags.length) continue;
    predecessor.holderUid = holder.uid;
    if (isCandidate && tags !== undefined && areSameTags(table.schema.tags, tags, holderTags!))
      predecessor.successor = holder;
  }
}

async function matchByTags(run: UndoRun, predecessors: readonly Predecessor[]): Promise<void> {
  const { database, change, session, environment } = run;
  const { mnode } = environment.select;
  const open = predecessors.filter(
    ({ successor, tags }) => successor === undefined && tags !== undefined,
  );
  if (open.length === 0) return;
  const { stableName, schemaUid, schema } = open[0]!.table;
  const series = open.map(({ table, tags }) => ({
    name: table.name,
    tags: tags!,
    tagHash: tagHashOf(schema.tags, tags!),
  }));
  const groups = [{ supertable: stableName!, uid: schemaUid, tags: schema.tags, series }];
  // With `maxTables: 0`, this finds existing tables and creates none.
  const found = await mnode.ensureSeries(
    { db: database.name, groups, maxTables: 0, session },
    false,
  );
  const taken = new Set(predecessors.map(({ successor }) => successor?.uid));
  const candidates = new Map<number, Predecessor>();
  for (const [at, table] of found.entries()) {
    // Change ids and uids come from one counter, so a smaller uid means a table from before the
    // drop.
    if (table.kind !== 'table' || table.uid < change.id || taken.has(table.uid)) continue;
    taken.add(table.uid);
    candidates.set(table.uid, open[at]!);
  }
  if (candidates.size === 0) return;
  const likely = Array.from(candidates, ([uid, { table }]) => ({ uid, name: table.name }));
  for (const table of await currentTables(environment.select, database.name, likely))
    if (table !== undefined && HASHED_NAME.test(table.name))
      candidates.get(table.uid)!.successor = table;
}
