/**
 * Runs a SELECT: reads its tables' metadata, plans it, sends a fragment to each vgroup, and merges
 * the results.
 */
import {
  Account,
  ErrorCode,
  SHORT_STATEMENT_ITERATIONS,
  TaosError,
  batchBytes,
  boundedStep,
  invalidOperation,
  isTooComplex,
  tableKey,
  timeArithmetic,
  type Batch,
  type Clock,
  type Precision,
  type ResourcePool,
  type TimeZone,
} from '@tdnode/common';
import type { DbMeta, MnodeService, Session, VnodeService } from '@tdnode/contracts';
import {
  type Listing,
  type PlanCache,
  type PlanEnvironment,
  type PlanTable,
  type PlanTarget,
  type QueryPlan,
} from '@tdnode/query';
import { tablesOf, type Explain, type SelectStatement } from '@tdnode/sql';
import { emptyIfDropped } from './dropped-vgroups.ts';
import { EXPLAIN_COLUMNS, explain, explainAnalyze } from './explain.ts';
import type { MergeThreads } from './merge/merge-threads.ts';
import { planInSlices, planRequestOf, type RunForPlanner } from './merge/planning.ts';
import { runMerge } from './merge/run-merge.ts';
import { namedTables } from './named-tables.ts';
import { placedVnodes, type PlacedVnodes } from './placed-vnodes.ts';
import { readForPlanner } from './planner-rows.ts';
import { QueryFragments } from './query-fragments.ts';
import type { SqlResult } from './sql-service.ts';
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
  /** What accounts draw on. Default: no limit. */
  readonly pool?: ResourcePool | undefined;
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

/** A result of more bytes is streamed, so that its account pays for it until it is read. */
const ARRAY_BYTES = 256 * 1024;

/** Plans and starts a SELECT; aborting the account ends it. Throws TaosError. */
export async function executeSelect(
  statement: SelectStatement,
  session: Session & { readonly zone: TimeZone },
  environment: SelectEnvironment,
  account: Account,
): Promise<SelectResult> {
  const planEnvironment = await planEnvironmentOf(statement, session, environment, account);
  const run = { statement, session, planEnvironment, environment, account };
  return startPlan(await makePlan(run), run);
}

/** One execution of a SELECT. */
interface SelectRun {
  readonly statement: SelectStatement;
  readonly session: Session;
  readonly planEnvironment: PlanEnvironment & { readonly vnodes: PlacedVnodes };
  readonly environment: SelectEnvironment;
  readonly account: Account;
}

async function startPlan(
  plan: QueryPlan,
  { statement, session, planEnvironment, environment, account }: SelectRun,
): Promise<SelectResult> {
  const { columns, precision } = plan;
  const fragments = new QueryFragments(planEnvironment.vnodes, account);
  try {
    const batches = await fragments.smallResult(plan);
    if (batches !== undefined) {
      fragments.end();
      const bytes = batches.reduce((sum, batch) => sum + batchBytes(batch), 0);
      if (bytes <= ARRAY_BYTES) return { kind: 'rows', columns, precision, batches };
      return { kind: 'rows', columns, precision, batches: held(batches, bytes, account) };
    }
  } catch (error) {
    fragments.end();
    throw error;
  }
  const databases = (): readonly string[] => databasesOf(statement, session);
  return {
    kind: 'rows',
    columns,
    precision,
    batches: batchesOf(plan, databases, environment, fragments, account),
  };
}

function held(batches: readonly Batch[], bytes: number, account: Account): AsyncGenerator<Batch> {
  const claim = account.claim();
  claim.set(bytes);
  return (async function* () {
    try {
      yield* batches;
    } finally {
      claim.set(0);
    }
  })();
}

/** Runs `explain` or `explain analyze`. */
export async function executeExplain(
  { select, analyze }: Explain,
  session: Session & { readonly zone: TimeZone },
  environment: SelectEnvironment,
  account: Account,
): Promise<SelectResult> {
  const planEnvironment = await planEnvironmentOf(select, session, environment, account);
  const plan = await makePlan({
    statement: select,
    session,
    planEnvironment,
    environment,
    account,
  });
  const batches = analyze
    ? explainAnalyze(plan, { ...environment, vnodes: planEnvironment.vnodes }, account)
    : explain(plan);
  return { kind: 'rows', columns: EXPLAIN_COLUMNS, precision: plan.precision, batches };
}

/** Planning yields to the event loop before it starts on a select list with this many items. */
const WIDE_ITEMS = 500;
/** A larger step of planning, about 500 selects or 5,000 columns, moves it to a merge thread. */
const LOCAL_STEP_UNITS = 4_000_000;

/** Returns the cached plan, or plans the SELECT. */
async function makePlan(selectRun: SelectRun): Promise<QueryPlan> {
  const { statement, planEnvironment, environment, account } = selectRun;
  const { plans, merges } = environment;
  const maxUnits = merges && LOCAL_STEP_UNITS;
  let plan: QueryPlan | undefined;
  try {
    plan = boundedStep(
      'planning a select',
      () => plans?.find(statement, planEnvironment),
      maxUnits,
    );
    if (plan !== undefined) return plan;
    if (statement.branches.some(({ items }) => items.length >= WIDE_ITEMS))
      await account.pause(SHORT_STATEMENT_ITERATIONS);
    account.resume();
    const run: RunForPlanner = async (part) =>
      readForPlanner((await startPlan(part, selectRun)).batches, part, account);
    plan = await planInSlices(statement, planEnvironment, account, { run, maxStepUnits: maxUnits });
  } catch (error) {
    if (merges === undefined || !isTooComplex(error)) throw error;
    plan = await merges.plan(planRequestOf(statement, planEnvironment), account);
  }
  plans?.add(statement, planEnvironment, plan);
  return plan;
}

/**
 * Fetches the metadata that a SELECT needs. A plan made from the result must run on the returned
 * `vnodes`, which tell each vnode the vgroup splits that this metadata reflects.
 */
export async function planEnvironmentOf(
  statement: SelectStatement,
  session: Session & { readonly zone: TimeZone },
  environment: SelectEnvironment,
  account = new Account(),
): Promise<PlanEnvironment & { readonly vnodes: PlacedVnodes }> {
  const metadata = await readMetadata(statement, session, environment, account);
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
 * After `FEW_CELLS` result cells of 8 bytes, the query yields if its time slice is over. After `MANY_CELLS`,
 * it always yields.
 */
const FEW_CELLS = 4096;
const MANY_CELLS = 65_536;

/** Starts a plan's fragments and merges their results. Leaving the loop early cancels them. */
async function* batchesOf(
  plan: QueryPlan,
  databases: () => readonly string[],
  { mnode, merges }: SelectEnvironment,
  fragments: QueryFragments,
  account: Account,
): AsyncGenerator<Batch> {
  const open = (target: PlanTarget): AsyncIterable<Uint8Array> =>
    emptyIfDropped(fragments.stream(target), target.vgId, { databases, mnode });
  const host = { open, account, pause: account.pause, isDue: account.isDue };
  const current = account.forcedClaim();
  try {
    let cells = 0;
    for await (const batch of runMerge(plan, host, merges)) {
      account.resume();
      const bytes = batchBytes(batch);
      current.set(bytes);
      yield batch;
      cells += bytes / 8;
      if (cells < FEW_CELLS) continue;
      if (cells < MANY_CELLS && !account.isDue()) continue;
      cells = 0;
      await account.pause();
    }
  } finally {
    current.set(0);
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
  account: Account,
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
        const listing = await readListing({ db, name }, statement, session, environment, account);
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
