import { malformed } from '@tdnode/codec';
import { ByteReader, decodeBatch, timeArithmetic, vectorValue, type Account } from '@tdnode/common';
import {
  Level,
  rightsChecked,
  tableRows,
  type DbMeta,
  type MnodeService,
  type QueryRequest,
  type ResponseStream,
  type RightsChecked,
  type RowsFragment,
  type RunnableFragment,
  type SupertableGroup,
  type TableMeta,
  type TableRows,
  type TimeRange,
} from '@tdnode/contracts';
import { sameRowsEnd, sliceBatch, withinPermitted } from '@tdnode/query';
import { hasWholeDatabase, mnodeFor } from '../access/user-tables.ts';
import { emptyIfDropped } from '../catalog/dropped-vgroups.ts';
import { placedVnodes } from '../catalog/placed-vnodes.ts';
import type { HistoryClient } from '../history/missing-history.ts';
import { missingRowsWarning } from '../history/missing-rows.ts';
import { rollupsOfSchema } from '../history/stored-states.ts';
import type { SelectEnvironment } from './select.ts';

/** A read of many supertables of one database. */
export interface SupertableRead extends TimeRange {
  readonly database: DbMeta;
  readonly groups: readonly SupertableGroup[];
  /** Those that the groups name by uid. */
  readonly supertables: readonly TableMeta[];
  /** What `show queries` and the slow query log show. */
  readonly text: string;
  /** Receives each table's rows in time order. They are valid only during the call, which may delay the read. */
  readonly visit: (rows: TableRows) => Promise<void> | undefined;
}

/** Limits a read to the tables that a user may read. Throws MND_NO_RIGHTS if there are none. */
export async function permittedRead(
  read: SupertableRead,
  user: string,
  mnode: MnodeService,
): Promise<RightsChecked<SupertableRead>> {
  const db = read.database.name;
  if (hasWholeDatabase(await mnode.user(user), db, ['read']))
    return rightsChecked(read, 'right on the database');
  const names = read.supertables.map(({ name }) => name);
  const found = await mnodeFor(mnode, user, 'read').tables(db, names);
  const supertables = found.filter((table) => table !== undefined);
  const byUid = new Map(supertables.map((table) => [table.uid, table]));
  const groups = read.groups.flatMap((group) =>
    group.uids.flatMap((uid): SupertableGroup[] => {
      if (!byUid.has(uid)) return [];
      const { permitted } = byUid.get(uid)!;
      const filter = permitted ? withinPermitted(group.filter, permitted) : group.filter;
      return [{ ...group, uids: [uid], filter }];
    }),
  );
  return rightsChecked({ ...read, supertables, groups }, 'conditions applied');
}

/**
 * Reads all supertables with one fragment per vgroup or, below the feature level
 * `supertablesFragment`, with one per supertable and vgroup. Resolves with the number of rows.
 */
export async function readSupertables(
  { database, groups, from, to, visit }: RightsChecked<SupertableRead>,
  environment: SelectEnvironment,
  account: Account,
): Promise<number> {
  const { memoryBudgetBytes, featureLevel } = environment;
  let count = 0;
  const run = async (
    fragment: RunnableFragment,
    split: (frame: Uint8Array) => Iterable<TableRows>,
  ): Promise<void> => {
    for await (const frame of framesOf(fragment, database, environment, account))
      for (const rows of split(frame)) {
        count += rows.batch.rows;
        const turn = visit(rows);
        if (turn !== undefined) await turn;
      }
  };
  if (featureLevel() >= Level.supertablesFragment)
    await run({ kind: 'supertables', from, to, groups, memoryBudgetBytes }, decodeTables);
  else
    for (const group of groups)
      for (const uid of group.uids)
        await run(rowsFragment(uid, group, { from, to }, memoryBudgetBytes), (frame) =>
          splitByTable(frame, uid, group),
        );
  return count;
}

/** Like `missingRowsWarning`, for such a read. It uses no rollup. */
export function supertablesWarning(
  { database, supertables, from, to }: SupertableRead,
  client: HistoryClient,
  cluster: SelectEnvironment,
  account: Account,
): Promise<string | undefined> {
  const { precision } = database.options;
  const vgIds = database.vgroups.map(({ vgId }) => vgId);
  const limit = { before: Infinity, reason: 'it needs single rows' };
  const reads = supertables.flatMap((table) => {
    const reaches = rollupsOfSchema(database, table.uid).map((rollup) => ({ rollup, limit }));
    return reaches.length === 0 ? [] : [{ table, vgIds, from, to, reaches }];
  });
  const now = timeArithmetic(precision).fromMs(cluster.clock.now());
  const { memoryBudgetBytes } = cluster;
  const states = { vnodes: placedVnodes(cluster, [database]), memoryBudgetBytes, account };
  return missingRowsWarning(reads, { now, precision, client, cluster, states });
}

/** Starts the fragment in all vgroups, and yields the frames of one after another. */
export async function* framesOf(
  fragment: RunnableFragment,
  database: DbMeta,
  environment: SelectEnvironment,
  account: Account,
  options: Pick<QueryRequest, 'tables'> = {},
): AsyncGenerator<Uint8Array> {
  account.throwIfAborted();
  const { mnode } = environment;
  const placed = placedVnodes(environment, [database]);
  const lookup = { databases: () => [database.name], mnode };
  const streams = new Map<number, ResponseStream>();
  const cancel = (): void => streams.forEach((stream) => stream.cancel());
  account.addEventListener('abort', cancel);
  try {
    for (const { vgId } of database.vgroups)
      streams.set(vgId, placed.query({ ...options, vgId, fragment, owner: account.owner }));
    for (const [vgId, stream] of streams)
      for await (const frame of emptyIfDropped(stream, vgId, lookup)) {
        account.resume();
        yield frame;
        if (account.isDue()) await account.pause();
      }
    account.throwIfAborted(); // a cancelled stream looks like a finished one
  } finally {
    account.removeEventListener('abort', cancel);
    cancel();
  }
}

function* decodeTables(frame: Uint8Array): Generator<TableRows> {
  const reader = new ByteReader(frame);
  while (reader.remaining > 0) {
    const rows = tableRows.read(reader, 0);
    if (reader.error !== undefined) throw malformed(reader.error);
    yield rows;
  }
}

/** Selects the time, the columns, the tags and the table's name. */
function rowsFragment(
  stableUid: number,
  { filter, columns, tags }: SupertableGroup,
  range: TimeRange,
  memoryBudgetBytes: number,
): RowsFragment {
  return {
    kind: 'rows',
    tables: { kind: 'children', stableUid },
    filter,
    memoryBudgetBytes,
    scan: { ...range, columns },
    outputs: [
      { kind: 'time' },
      ...columns.map((_, index) => ({ kind: 'column', index }) as const),
      ...tags.map((tag) => ({ kind: 'tag', ...tag }) as const),
      { kind: 'tbname' },
    ],
    order: 'none',
    descending: false,
    limit: undefined,
    tableLimit: undefined,
  };
}

function* splitByTable(
  frame: Uint8Array,
  supertableUid: number,
  group: SupertableGroup,
): Generator<TableRows> {
  const { rows, columns } = decodeBatch(frame);
  const firstTag = 1 + group.columns.length;
  const values = { rows, columns: columns.slice(0, firstTag) };
  const names = columns.slice(-1);
  for (let from = 0; from < rows;) {
    const to = sameRowsEnd(names, from, rows);
    const tags = columns.slice(firstTag, -1).map((tag) => vectorValue(tag, to - 1));
    yield { supertableUid, tags, batch: sliceBatch(values, from, to) };
    from = to;
  }
}
