/** `drop tables from m where …`. All matches are read first, and the mnode then drops them in steps. */
import {
  SHORT_STATEMENT_ITERATIONS,
  invalidOperation,
  yieldToEventLoop,
  type Batch,
} from '@tdnode/common';
import { Level, MAX_EVICTED_TABLES } from '@tdnode/contracts';
import { build, printTableName } from '@tdnode/sql';
import { isTagName, namesIn } from './conditions.ts';
import { selectFrom, type Correction } from './correction.ts';
import { applyToMatches, matchedTable, type MatchQuery } from './matches.ts';

/** Larger steps would empty the caches of other writers again and again. */
const TABLES_PER_STEP = MAX_EVICTED_TABLES;

/** The tables of one step. */
export type DropStep = readonly { readonly uid: number; readonly name: string }[];

/** Returns the number of dropped tables. Throws TaosError. */
export function executeDropTables(drop: Correction): Promise<number> {
  const { environment, account, undo, warnings } = drop;
  const isBatched = environment.featureLevel() >= Level.batchedDrops;
  const run = isBatched ? dropBatch : dropByName;
  return applyToMatches(drop, matchQueryOf(drop), {
    done: 'tables were dropped',
    async begin(total, vgIds) {
      if (isBatched) await undo.begin(total, vgIds);
      else if (total > 0)
        warnings.add(
          'the cluster is not upgraded yet, so only undrop brings these tables back, one by one',
        );
    },
    async apply(matches, onChanged) {
      for (const tables of stepsOf(drop, matches, isBatched ? TABLES_PER_STEP : 1)) {
        // An mnode in this thread may respond without giving other requests a turn.
        await yieldToEventLoop(SHORT_STATEMENT_ITERATIONS);
        account.throwIfAborted();
        onChanged(await run(drop, tables));
      }
    },
  });
}

/** The query for the statement's tables. Throws unless it names a supertable, and only its tags. */
export function matchQueryOf(drop: Correction): MatchQuery {
  const { table, where } = drop;
  if (table.kind !== 'stable')
    throw invalidOperation(
      'table is not super table',
      `${table.name} has no child tables; use drop table`,
    );
  const other = namesIn(where).find((name) => !isTagName(name, table));
  if (other !== undefined)
    throw invalidOperation(
      'invalid condition in drop tables',
      `${other} is no tag of ${table.name}; to remove rows, use delete`,
    );
  return { select: selectFrom(drop, [build.TBNAME], { tagsOnly: true }), assigned: [] };
}

/** Cuts a batch of matches into steps. */
export function* stepsOf(
  drop: Correction,
  matches: Batch,
  size = TABLES_PER_STEP,
): Generator<DropStep> {
  for (let from = 0; from < matches.rows; from += size) {
    const length = Math.min(size, matches.rows - from);
    yield Array.from({ length }, (_, i) => matchedTable(drop, matches, from + i));
  }
}

/** The `drop table` that names the tables of a step. */
export function printDrop({ table: { db } }: Correction, tables: DropStep): string {
  const entries = tables.map(({ name }) => `if exists ${printTableName({ db, name })}`);
  return `drop table ${entries.join(', ')}`;
}

async function dropBatch(
  { table, session, environment, undo }: Correction,
  tables: DropStep,
): Promise<number> {
  const request = {
    db: table.db,
    user: session.user,
    tables,
    ...(undo.id !== 0 && { undoId: undo.id }),
  };
  const dropped = await environment.mnode.feed.dropChildTables(request);
  undo.addRows(dropped);
  return dropped;
}

/** Drops one table by plain SQL, which the mnode of any release understands. */
async function dropByName(drop: Correction, tables: DropStep): Promise<number> {
  await drop.environment.mnode.execute(printDrop(drop, tables), { ...drop.session, dialect: 3 });
  return tables.length;
}
