/**
 * Runs a SELECT: reads its tables' metadata, plans it, sends a fragment to each vgroup, and merges
 * the results.
 */
import {
  ErrorCode,
  SHORT_STATEMENT_ITERATIONS,
  TaosError,
  invalidOperation,
  isTimeSliceOver,
  yieldToEventLoop,
  tableKey,
  timeArithmetic,
  type Batch,
  type Clock,
  type Precision,
  type TimeZone,
} from '@tdnode/common';
import type { DbMeta, MnodeService, Session, VnodeService } from '@tdnode/contracts';
import {
  planInSteps,
  type PlanCache,
  type Listing,
  type PlanEnvironment,
  type PlanHost,
  type PlanTable,
  type QueryPlan,
} from '@tdnode/query';
import { tablesOf, type Explain, type SelectStatement } from '@tdnode/sql';
import { emptyIfDropped } from './dropped-vgroups.ts';
import { EXPLAIN_COLUMNS, explain, explainAnalyze } from './explain.ts';
import type { QueryOwner, MergeThreads } from './merge/merge-threads.ts';
import { runMerge } from './merge/run-merge.ts';
import { namedTables } from './named-tables.ts';
import { placedVnodes, type PlacedVnodes } from './placed-vnodes.ts';
import { QueryFragments } from './query-fragments.ts';
import { QueryActivity } from './query-activity.ts';
import type { SqlResult } from './sql-service.ts';
import type { StopSignal } from './stop-signal.ts';
import { readListing } from './system/system-databases.ts';

/** The dependencies and settings of a SELECT. */
export interface SelectEnvironment {
  readonly mnode: MnodeService;
  readonly vnodes: VnodeService;
  readonly featureLevel: () => number;
  readonly version: string;
  readonly keepColumnName: boolean;
  /** Bytes a query may hold at the coordinator and in each fragment. */
  readonly memoryBudgetBytes: number;
  readonly clock: Clock;
  /** The threads that merge large results. Default: merge on this thread. */
  readonly merges?: MergeThreads;
  /** The plan cache. Without it, every select is planned. */
  readonly plans?: PlanCache;
  /** By vgroup, the minimum version that the serving replica must have applied. */
  readonly floors?: ReadonlyMap<number, number>;
}

/** A query's result. A small one is an array, and others are streamed as the caller reads them. */
export type SelectResult = Omit<Extract<SqlResult, { kind: 'rows' }>, 'batches'> & {
  readonly batches: AsyncGenerator<Batch> | readonly Batch[];
};

/** Plans and starts a SELECT; aborting `signal` ends it. Throws TaosError. */
export async function executeSelect(
  statement: SelectStatement,
  session: Session & { readonly zone: TimeZone },
  environment: SelectEnvironment,
  signal: StopSignal,
): Promise<SelectResult> {
  const work = new QueryActivity(environment.clock);
  const planEnvironment = await planEnvironmentOf(statement, session, environment);
  const plan = await makePlan(statement, planEnvironment, environment, work);
  const { columns, precision } = plan;
  const fragments = new QueryFragments(planEnvironment.vnodes, signal, work);
  try {
    const batches = await fragments.smallResult(plan, environment.merges?.pool);
    if (batches !== undefined) {
      fragments.end();
      return { kind: 'rows', columns, precision, batches };
    }
  } catch (error) {
    fragments.end();
    throw error;
  }
  const owner = { user: session.user, signal, work, fragments };
  const databases = (): readonly string[] => databasesOf(statement, session);
  return {
    kind: 'rows',
    columns,
    precision,
    batches: batchesOf(plan, databases, environment, owner),
  };
}

/** Runs `explain` or `explain analyze`. */
export async function executeExplain(
  { select, analyze }: Explain,
  session: Session & { readonly zone: TimeZone },
  environment: SelectEnvironment,
  signal: StopSignal,
): Promise<SelectResult> {
  const work = new QueryActivity(environment.clock);
  const planEnvironment = await planEnvironmentOf(select, session, environment);
  const plan = await makePlan(select, planEnvironment, environment, work);
  const batches = analyze
    ? explainAnalyze(
        plan,
        { ...environment, vnodes: planEnvironment.vnodes },
        { user: session.user, signal },
      )
    : explain(plan);
  return { kind: 'rows', columns: EXPLAIN_COLUMNS, precision: plan.precision, batches };
}

/**
 * Planning yields to the event loop before it starts on a select list with at least this many
 * items, and again each time that it has planned this many columns.
 */
const WIDE_ITEMS = 500;

/** Returns the cached plan, or plans the SELECT in time slices. */
async function makePlan(
  statement: SelectStatement,
  planEnvironment: PlanEnvironment,
  environment: SelectEnvironment,
  work: QueryActivity,
): Promise<QueryPlan> {
  const plan = environment.plans?.find(statement, planEnvironment);
  if (plan !== undefined) return plan;
  if (statement.branches.some(({ items }) => items.length >= WIDE_ITEMS))
    await yieldToEventLoop(SHORT_STATEMENT_ITERATIONS);
  work.markActive();
  const steps = planInSteps(statement, planEnvironment);
  for (let columns = 0; ;) {
    const { done, value } = steps.next();
    if (done === true) {
      environment.plans?.add(statement, planEnvironment, value);
      return value;
    }
    columns += value;
    if (columns < WIDE_ITEMS) continue;
    columns = 0;
    await yieldToEventLoop(SHORT_STATEMENT_ITERATIONS);
    work.markActive();
  }
}

/**
 * Fetches the metadata that a SELECT needs. A plan made from the result must run on the returned
 * `vnodes`, which tell each vnode the vgroup splits that this metadata reflects.
 */
export async function planEnvironmentOf(
  statement: SelectStatement,
  session: Session & { readonly zone: TimeZone },
  environment: SelectEnvironment,
): Promise<PlanEnvironment & { readonly vnodes: PlacedVnodes }> {
  const metadata = await readMetadata(statement, session, environment);
  const named = await namedVgroups(statement, metadata, environment.mnode);
  const precision = metadata.precision;
  const nowMs = environment.clock.now();
  return {
    vnodes: placedVnodes(environment.vnodes, metadata.databases.values(), environment.floors),
    table: (db, name) => metadata.tables.get(tableKey(db ?? session.db ?? '', name)),
    listing: (db, name) => metadata.listings.get(tableKey(db ?? session.db ?? '', name)),
    vgroups: (db) =>
      named ?? metadata.databases.get(db)?.vgroups.map((vgroup) => vgroup.vgId) ?? [],
    db: session.db,
    user: session.user,
    dialect: session.dialect,
    version: environment.version,
    precision,
    timeZone: session.zone,
    now: timeArithmetic(precision).fromMs(nowMs),
    keepColumnName: environment.keepColumnName,
    memoryBudgetBytes: environment.memoryBudgetBytes,
    featureLevel: environment.featureLevel(),
  };
}

/**
 * The vgroups of the child tables that the statement names. Undefined means that all vgroups must
 * be queried.
 */
async function namedVgroups(
  statement: SelectStatement,
  { databases }: Metadata,
  mnode: MnodeService,
): Promise<readonly number[] | undefined> {
  const names = namedTables(statement);
  const [db] = databases.values();
  if (names === undefined || db === undefined || db.vgroups.length < 2) return undefined;
  const tables = await mnode.tables(db.name, names);
  const vgIds = new Set<number>();
  for (const table of tables) if (table !== undefined && table.vgId !== 0) vgIds.add(table.vgId);
  // A vgroup that `db` does not list may come from a split after `db` was read. The query must see
  // the vgroups as they were before that split, so it goes to all of those.
  const isKnown = [...vgIds].every((id) => db.vgroups.some(({ vgId }) => vgId === id));
  return vgIds.size === 0 || !isKnown ? undefined : [...vgIds].toSorted((a, b) => a - b);
}

/**
 * After `FEW_CELLS` result cells, the query yields if its time slice is over. After `MANY_CELLS`,
 * it always yields.
 */
const FEW_CELLS = 4096;
const MANY_CELLS = 65_536;

/** Starts a plan's fragments and merges their results. Leaving the loop early cancels them. */
async function* batchesOf(
  plan: QueryPlan,
  databases: () => readonly string[],
  { mnode, merges, clock }: SelectEnvironment,
  {
    user,
    signal,
    work,
    fragments,
  }: QueryOwner & { readonly work: QueryActivity; readonly fragments: QueryFragments },
): AsyncGenerator<Batch> {
  const host: PlanHost = {
    open: (target) => emptyIfDropped(fragments.stream(target), target.vgId, { databases, mnode }),
    pause: async () => {
      await yieldToEventLoop();
      signal.throwIfAborted();
      work.markActive();
    },
    isDue: () => isTimeSliceOver(clock.monotonic()),
    ...(merges === undefined ? {} : { pool: merges.pool }),
  };
  try {
    let cells = 0;
    for await (const batch of runMerge(plan, host, { merges, user, signal, work })) {
      work.markActive();
      yield batch;
      cells += batch.rows * batch.columns.length;
      if (cells < FEW_CELLS) continue;
      if (cells < MANY_CELLS && !isTimeSliceOver(clock.monotonic())) continue;
      cells = 0;
      await host.pause();
    }
  } finally {
    fragments.end();
  }
}

/** The databases whose tables a SELECT reads. */
function databasesOf(statement: SelectStatement, { db: chosen }: Session): readonly string[] {
  return [...new Set(tablesOf(statement).flatMap(({ db = chosen }) => db ?? []))];
}

interface Metadata {
  readonly databases: ReadonlyMap<string, DbMeta>;
  /** By `tableKey`. */
  readonly tables: ReadonlyMap<string, PlanTable>;
  readonly precision: Precision;
  /** The rows of the system tables that the statement reads, by `tableKey`. */
  readonly listings: ReadonlyMap<string, Listing>;
}

async function readMetadata(
  statement: SelectStatement,
  session: Session,
  environment: SelectEnvironment,
): Promise<Metadata> {
  const { mnode } = environment;
  const namesByDb = new Map<string, Set<string>>();
  for (const { db = session.db, name } of tablesOf(statement)) {
    if (db === undefined)
      throw new TaosError(ErrorCode.TSC_DB_NOT_SELECTED, undefined, {
        detail: `no database is selected for ${name}: run use <database>, or write db.${name}`,
      });
    const names = namesByDb.get(db);
    if (names === undefined) namesByDb.set(db, new Set([name]));
    else names.add(name);
  }
  const databases = new Map<string, DbMeta>();
  const tables = new Map<string, PlanTable>();
  const listings = new Map<string, Listing>();
  for (const [db, names] of namesByDb) {
    const meta = await mnode.database(db);
    if (meta === undefined) {
      for (const name of names) {
        const listing = await readListing({ db, name }, statement, session, environment);
        if (listing !== undefined) listings.set(tableKey(db, name), listing);
      }
      continue;
    }
    databases.set(db, meta);
    const list = [...names];
    const found = await mnode.tables(db, list);
    found.forEach((table, i) => {
      if (table !== undefined) tables.set(tableKey(db, list[i]!), table);
    });
  }
  return { databases, tables, precision: precisionOf(databases), listings };
}

/**
 * Returns the databases' common precision. Throws if they differ, because timestamps in different
 * units would be compared and printed wrongly.
 */
function precisionOf(databases: ReadonlyMap<string, DbMeta>): Precision {
  const [first, ...others] = databases.values();
  const precision = first?.options.precision ?? 'ms';
  const other = others.find(({ options }) => options.precision !== precision);
  if (other === undefined) return precision;
  throw invalidOperation(
    'tables of different precision',
    `${first!.name} has precision ${precision}, ${other.name} has ${other.options.precision}: query them separately`,
  );
}
