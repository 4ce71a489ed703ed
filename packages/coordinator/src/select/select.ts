/**
 * Runs a SELECT: reads its tables' metadata, plans it, sends a fragment to each vgroup, and merges
 * the results.
 */
import {
  Account,
  ErrorCode,
  ErrorCode3,
  SHORT_STATEMENT_ITERATIONS,
  TaosError,
  batchBytes,
  isTooComplex,
  timeArithmetic,
  userOfLogin,
  withWarnings,
  type Batch,
  type Clock,
  type ResourcePool,
  type TimeZone,
} from '@tdnode/common';
import {
  keepDaysOf,
  notATableError,
  type DbMeta,
  type Session,
  type VnodeService,
} from '@tdnode/contracts';
import {
  thresholds,
  findMixingCall,
  mergesTablesIn,
  mixedSeriesError,
  mixedSeriesWarning,
  type PlanCache,
  type PlanEnvironment,
  type PlanTarget,
  type QueryPlan,
  type SeriesCheck,
} from '@tdnode/query';
import { tablesOf, type Explain, type SelectStatement } from '@tdnode/sql';
import { requireStillReadable } from '../access/rights.ts';
import { emptyIfDropped } from '../catalog/dropped-vgroups.ts';
import { EXPLAIN_COLUMNS, explain, explainAnalyze } from './explain.ts';
import type { MergeThreads } from '../merge/merge-threads.ts';
import {
  planInSlices,
  planRequestOf,
  type PlanRequest,
  type RunForPlanner,
} from '../merge/planning.ts';
import { runMerge } from '../merge/run-merge.ts';
import { placedVnodes, type PlacedVnodes } from '../catalog/placed-vnodes.ts';
import { readForPlanner } from './planner-rows.ts';
import { PlanningTime } from './planning-time.ts';
import { QueryFragments } from './query-fragments.ts';
import { explainedRollups, hasRollups, planRollups, historyWarning } from './select-rollups.ts';
import { peekMetadata, readMetadata, type SelectMetadata } from './select-metadata.ts';
import type { RightsCheck, SqlResult } from '../sql-service.ts';
import { isSystemDatabase, readListing } from '../system/system-databases.ts';
import type { ListedView } from '../system/system-table.ts';
import { lookUpSelect, type MetadataSource } from './look-up-select.ts';
import { notingVgroups, recheckSelect, type OpenSelect } from './recheck-select.ts';
import { withChosenVgroups } from './select-vgroups.ts';
import type { PartHints } from './part-hints.ts';
import {
  SelectInParts,
  watched,
  type BatchWatcher,
  type Batches,
  type StartPlan,
} from './select-parts.ts';
import { SingleSeries, type RunWatching } from './single-series.ts';
import { needingWatches, startingWatch, type Watch } from './watched-vnodes.ts';
import { mayHaveParts, settleParts, type PartsContext } from './settle-parts.ts';

/** The dependencies and settings of a SELECT. */
export interface SelectEnvironment extends MetadataSource {
  readonly featureLevel: () => number;
  readonly vnodes: VnodeService;
  readonly version: string;
  readonly keepColumnName: boolean;
  /** Bytes a query may hold at the coordinator and in each fragment. */
  readonly memoryBudgetBytes: number;
  readonly clock: Clock;
  /** What accounts draw on. Default: no limit. */
  readonly pool?: ResourcePool | undefined;
  /** The uids of the rollups that may answer in place of raw rows. Default: all. */
  readonly usableRollups?: readonly number[];
  /** The threads that merge large results. Default: merge on this thread. */
  readonly merges?: MergeThreads;
  /** For system tables, which cannot import it because it plans selects. Default: they list no views. */
  readonly listViews?: (
    db: string,
    session: Session,
    environment: SelectEnvironment,
    account: Account,
  ) => Promise<readonly ListedView[]>;
  /** Whether selects also read the expired rows that have not been removed, as continuous queries do. */
  readonly readsExpired?: boolean;
  /**
   * Set for the selects of an `update` or `delete`, which gets their warnings. It reports the
   * history of its own table itself.
   */
  readonly change?: { readonly tableUid: number; readonly warnings: Set<string> };
  /** The select is only described, so system tables need no rows. */
  readonly needsOnlyColumns?: true;
  /** The plan cache. Without it, every select is planned. */
  readonly plans?: PlanCache;
  /** Without it, every plan that can have parts runs with them. */
  readonly partHints?: PartHints;
  /** Without it, selects share no answers about their series. */
  readonly singleSeries?: SingleSeries;
}

/** A query's result. A small one is an array, and others are streamed as the caller reads them. */
export type SelectResult = Omit<Extract<SqlResult, { kind: 'rows' }>, 'batches'> & {
  readonly batches: Batches;
};

/** A result of more bytes is streamed, so that its account pays for it until it is read. */
const ARRAY_BYTES = 256 * 1024;

/** Plans and starts a SELECT; aborting the account ends it. Throws or rejects with TaosError. */
export function executeSelect(
  written: SelectStatement,
  session: Session & { readonly zone: TimeZone },
  environment: SelectEnvironment,
  account: Account,
): Promise<SelectResult> {
  const start = ({ statement, planEnvironment }: ResolvedSelect): Promise<SelectResult> => {
    const run = { statement, session, planEnvironment, environment, account };
    const plan = cachedPlan(run);
    return plan ? startQuery(plan, run) : makePlan(run).then((made) => startQuery(made, run));
  };
  const metadata = peekMetadata(written, session, environment);
  return metadata === undefined
    ? resolveSelect(written, session, environment, account).then((resolved) =>
        start(resolved).catch((error: unknown) => rethrowWithMissingDb(error, resolved)),
      )
    : start({
        statement: written,
        planEnvironment: environmentOver(metadata, session, environment, () =>
          requireStillReadable([metadata.databases[0]!.name], session, environment.mnode),
        ),
      });
}

/** For a table of a database that does not exist, TDengine 3 reports the database. */
function rethrowWithMissingDb(
  error: unknown,
  { statement, planEnvironment }: ResolvedSelect,
): never {
  if (!(error instanceof TaosError) || error.code !== ErrorCode.MND_INVALID_TABLE_NAME) throw error;
  const { databases, db: sessionDb = '' } = planEnvironment;
  const isMissing = ({ db = sessionDb }: { readonly db?: string | undefined }): boolean =>
    !isSystemDatabase(db) && !databases.some(({ name }) => name === db);
  throw tablesOf(statement).some(isMissing) ? error.withCode3(ErrorCode3.MND_DB_NOT_EXIST) : error;
}

/** A SELECT with subqueries in place of its views, and what it is planned with. */
export interface ResolvedSelect {
  readonly statement: SelectStatement;
  /** A plan must run on these `vnodes`, which tell each vnode the vgroup splits that the metadata reflects. */
  readonly planEnvironment: PlanEnvironment & {
    readonly vnodes: PlacedVnodes;
    readonly databases: readonly DbMeta[];
    /** Covers the databases of its tables and of its views. */
    readonly checkRights: RightsCheck;
  };
}

/** One execution of a SELECT. */
interface SelectRun extends ResolvedSelect {
  readonly session: Session;
  readonly environment: SelectEnvironment;
  readonly account: Account;
  /** Set by the first of its plans that has one; subqueries may run while it is planned. */
  warning?: string | undefined;
  /** The same for calls of dialect 3.3 that have merged several tables into one series. */
  seriesWarning?: string | undefined;
  /** Set for `explain`. */
  readonly planning?: PlanningTime;
}

function startQuery(plan: QueryPlan, run: SelectRun): Promise<SelectResult> {
  const { seriesChecks = [] } = plan;
  const isWarned = (run.seriesWarning ?? plan.warning) !== undefined;
  if (seriesChecks.length === 0 && !isWarned) return startInVgroups(plan, run);
  return startWithChecks(plan, seriesChecks, run);
}

/**
 * Runs the series checks beside the query. The result waits for them, since no row may be
 * sent before a refusal, and most protocols send a warning before the rows.
 */
async function startWithChecks(
  plan: QueryPlan,
  checks: readonly SeriesCheck[],
  run: SelectRun,
): Promise<SelectResult> {
  const { featureLevel, readsExpired, change } = run.environment;
  // Dialect 3.3 only warns, and a continuous query has no client to warn.
  const isUnchecked = mergesTablesIn(run.session.dialect) && readsExpired === true;
  const singleSeries = run.environment.singleSeries ?? new SingleSeries(featureLevel);
  const open: SeriesCheck[] = [];
  const proven: SeriesCheck[] = [];
  const watches: Watch[] = [];
  for (const { names, plan: whole } of isUnchecked ? [] : checks) {
    const check = { names, plan: await withChosenVgroups(whole, run, { isShown: false }) };
    const watch = singleSeries.watchOf(check.plan);
    (watch === undefined ? open : proven).push(check);
    if (watch !== undefined) watches.push(watch);
  }
  const vnodes = needingWatches(run.planEnvironment.vnodes, watches, () => {
    for (const check of proven) singleSeries.forget(check.plan);
    return runChecks(proven, singleSeries, run);
  });
  const started = startInVgroups(plan, withVnodes(run, vnodes));
  const [result] = await Promise.all([started, runChecks(open, singleSeries, run)]);
  if (run.seriesWarning !== undefined) change?.warnings.add(run.seriesWarning);
  return withWarnings(result, [run.seriesWarning, plan.warning]);
}

/** The vgroups of the checks' plans must have been chosen. */
async function runChecks(
  checks: readonly SeriesCheck[],
  singleSeries: SingleSeries,
  run: SelectRun,
): Promise<void> {
  const read: RunWatching = (watch) => {
    const { vnodes } = run.planEnvironment;
    const asking = watch === undefined ? run : withVnodes(run, startingWatch(vnodes, watch));
    return async (one) => readForPlanner(await startAsGiven(one, asking), one, run.account);
  };
  for (const check of checks) {
    if (run.seriesWarning !== undefined) return;
    if (await singleSeries.prove(check.plan, read)) continue;
    const name = await findMixingCall(check, await startAsGiven(check.plan, run));
    if (name === undefined) continue;
    if (!mergesTablesIn(run.session.dialect)) throw mixedSeriesError(name);
    run.seriesWarning ??= mixedSeriesWarning(name);
  }
}

function withVnodes(run: SelectRun, vnodes: PlacedVnodes): SelectRun {
  return { ...run, planEnvironment: { ...run.planEnvironment, vnodes } };
}

function startInVgroups(whole: QueryPlan, run: SelectRun): Promise<SelectResult> {
  // A warning about missing history depends on the vgroups that are read, and so shows the choice.
  const plan = withChosenVgroups(whole, run, { isShown: hasRollups(run.planEnvironment) });
  return plan instanceof Promise
    ? plan.then((one) => startChosen(one, run))
    : startChosen(plan, run);
}

function startChosen(plan: QueryPlan, run: SelectRun): Promise<SelectResult> {
  return hasRollups(run.planEnvironment) ? startWithRollups(plan, run) : startPlan(plan, run);
}

async function startWithRollups(raw: QueryPlan, run: SelectRun): Promise<SelectResult> {
  const { statement, planEnvironment, environment, account } = run;
  const { plan, reads } = planRollups(raw, statement, planEnvironment, environment.usableRollups);
  const { change, readsExpired } = environment;
  // A continuous query needs no warning, since it tracks what its source has lost. `update` and
  // `delete` report on their own table themselves.
  const checked = reads.filter(
    ({ table }) => readsExpired !== true && table.uid !== change?.tableUid,
  );
  const asker = { client: run.session, cluster: environment };
  run.warning ??= await historyWarning(checked, planEnvironment, asker, account);
  if (run.warning !== undefined) change?.warnings.add(run.warning);
  const result = await startPlan(plan, run);
  return run.warning === undefined ? result : { ...result, warning: run.warning };
}

async function startPlan(plan: QueryPlan, run: SelectRun): Promise<SelectResult> {
  const { session, planEnvironment, environment } = run;
  const start: StartPlan = (one, watch) => startAsGiven(one, run, watch);
  const batches = await (mayHaveParts(plan)
    ? new SelectInParts(plan, partsContextOf(run, environment.partHints), start).start()
    : start(plan));
  const { columns, precision } = plan;
  const { checkRights } = planEnvironment;
  return { kind: 'rows', columns, precision, dialect: session.dialect, checkRights, batches };
}

function partsContextOf(select: SelectRun, hints: PartHints | undefined): PartsContext {
  const { planEnvironment, environment, account } = select;
  const run = timedIn(select.planning, async (plan) =>
    readForPlanner(await startAsGiven(plan, select), plan, account),
  );
  return { environment: planEnvironment, run, hints, nowMs: environment.clock.monotonic() };
}

function timedIn(planning: PlanningTime | undefined, run: RunForPlanner): RunForPlanner {
  return planning === undefined ? run : (plan) => planning.timed(() => run(plan));
}

async function startAsGiven(
  plan: QueryPlan,
  run: SelectRun,
  watch?: BatchWatcher,
): Promise<Batches> {
  const { planEnvironment, account } = run;
  const fragments = new QueryFragments(planEnvironment.vnodes, account);
  try {
    const batches = await fragments.smallResult(plan);
    if (batches === undefined) return batchesOf(plan, run, fragments, watch);
    fragments.end();
    const bytes = batches.reduce((sum, batch) => sum + batchBytes(batch), 0);
    return bytes <= ARRAY_BYTES ? batches : held(batches, bytes, account);
  } catch (error) {
    fragments.end();
    throw error;
  }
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

/** Plans a SELECT, for the columns of its result. */
export async function planOnly(
  written: SelectStatement,
  session: Session & { readonly zone: TimeZone },
  environment: SelectEnvironment,
  account: Account,
): Promise<QueryPlan> {
  const { statement, planEnvironment } = await resolveSelect(
    written,
    session,
    environment,
    account,
  );
  return makePlan({ statement, session, planEnvironment, environment, account });
}

/** Runs `explain` or `explain analyze`. */
export async function executeExplain(
  { select, analyze }: Explain,
  session: Session & { readonly zone: TimeZone },
  environment: SelectEnvironment,
  account: Account,
): Promise<SelectResult> {
  const planning = new PlanningTime(environment.clock);
  const { statement, planEnvironment } = await resolveSelect(select, session, environment, account);
  // Its counters would tell of the rows that the view leaves out.
  if (analyze && tablesOf(statement).some(({ readers }) => readers !== undefined))
    throw new TaosError(ErrorCode.MND_NO_RIGHTS, undefined, {
      detail: "explain analyze needs the right to read a view's tables, not only the view",
    });
  const run = { statement, session, planEnvironment, environment, account, planning };
  const raw = await withChosenVgroups(await makePlan(run), run, { isShown: true });
  const whole = explainedRollups(raw, statement, planEnvironment, environment.usableRollups);
  const parts = mayHaveParts(whole)
    ? await settleParts(whole, partsContextOf(run, undefined))
    : undefined;
  const plan = parts?.plan ?? whole;
  const batches = analyze
    ? explainAnalyze(plan, planning, { ...environment, vnodes: planEnvironment.vnodes }, account)
    : explain(plan);
  const { checkRights } = planEnvironment;
  return {
    kind: 'rows',
    columns: EXPLAIN_COLUMNS,
    precision: plan.precision,
    checkRights,
    batches,
  };
}

/** Planning yields to the event loop before it starts on a select list with this many items. */
const WIDE_ITEMS = 500;
/**
 * A merge thread starts planning again after each subquery whose result it needs. After this many
 * rounds, further subqueries become joins.
 */
const MAX_PLANNING_ROUNDS = 16;

/** Undefined on a cache miss, and if the where clause is too costly to bind on this thread. */
function cachedPlan({ statement, planEnvironment, environment }: SelectRun): QueryPlan | undefined {
  const { plans, merges } = environment;
  try {
    return plans?.find(
      statement,
      planEnvironment,
      merges && thresholds.MAX_LOCAL_PLANNING_UNITS.value,
    );
  } catch (error) {
    if (isTooComplex(error)) return undefined;
    throw error;
  }
}

/** Plans the SELECT, and caches the plan. */
async function makePlan(selectRun: SelectRun): Promise<QueryPlan> {
  const { statement, planEnvironment, environment, account } = selectRun;
  const { plans, merges } = environment;
  const maxUnits = merges && thresholds.MAX_LOCAL_PLANNING_UNITS.value;
  const required: PlanRequest['required'] = [];
  const run = timedIn(selectRun.planning, async (part) => {
    const rows = await readForPlanner((await startQuery(part, selectRun)).batches, part, account);
    if (part.isRequired) required.push(rows);
    return rows;
  });
  let plan: QueryPlan;
  try {
    if (statement.branches.some(({ items }) => items.length >= WIDE_ITEMS))
      await account.pause(SHORT_STATEMENT_ITERATIONS);
    account.resume();
    plan = await planInSlices(statement, planEnvironment, account, { run, maxStepUnits: maxUnits });
  } catch (error) {
    if (merges === undefined || !isTooComplex(error)) throw error;
    const request = { ...planRequestOf(statement, planEnvironment), required };
    for (let round = 1; ; round++) {
      plan = await merges.plan({ ...request, asksForMore: round < MAX_PLANNING_ROUNDS }, account);
      if (!plan.isRequired) break;
      await run(plan);
    }
  }
  plans?.add(statement, planEnvironment, plan);
  return plan;
}

/** Expands the views of a SELECT, and fetches the metadata that it needs. */
export async function resolveSelect(
  written: SelectStatement,
  session: Session & { readonly zone: TimeZone },
  environment: SelectEnvironment,
  account = new Account(),
): Promise<ResolvedSelect> {
  const open = await openSelect(written, session, environment);
  const planEnvironment = await readEnvironment(open, session, environment, account);
  return { statement: open.lookedUp.statement, planEnvironment };
}

/** Like `resolveSelect`, for statements that work on stored tables. Throws TaosError for a view. */
export async function planEnvironmentOf(
  statement: SelectStatement,
  session: Session & { readonly zone: TimeZone },
  environment: SelectEnvironment,
  account = new Account(),
): Promise<ResolvedSelect['planEnvironment']> {
  const open = await openSelect(statement, session, environment);
  const [view] = open.lookedUp.views;
  if (view !== undefined) throw notATableError(view.db, view.name);
  return readEnvironment(open, session, environment, account);
}

async function openSelect(
  written: SelectStatement,
  session: Session,
  environment: SelectEnvironment,
): Promise<OpenSelect> {
  const startedMs = environment.clock.now();
  return { written, startedMs, lookedUp: await lookUpSelect(written, session, environment) };
}

async function readEnvironment(
  open: OpenSelect,
  session: Session & { readonly zone: TimeZone },
  environment: SelectEnvironment,
  account: Account,
): Promise<ResolvedSelect['planEnvironment']> {
  const { lookedUp } = open;
  const { statement } = lookedUp;
  // Several system tables of one select may list the same views.
  const listed = new Map<string, readonly ListedView[]>();
  const views = async (db: string): Promise<readonly ListedView[]> => {
    if (!listed.has(db))
      listed.set(db, (await environment.listViews?.(db, session, environment, account)) ?? []);
    return listed.get(db)!;
  };
  const select = async (query: SelectStatement): Promise<Batches> =>
    (await executeSelect(query, { ...session, dialect: 3 }, environment, account)).batches;
  const metadata = await readMetadata(lookedUp, session, environment, (db, name) =>
    readListing({ db, name }, statement, session, { ...environment, views, select }, account),
  );
  const asked = new Set<number>();
  const checkRights: RightsCheck = () => {
    if (lookedUp.isLimited) return recheckSelect(open, asked, session, environment);
    const names = metadata.databases.map(({ name }) => name);
    const ofViews = lookedUp.views.map(({ db }) => db);
    return requireStillReadable([...names, ...ofViews], session, environment.mnode);
  };
  const planned = environmentOver(metadata, session, environment, checkRights);
  return lookedUp.isLimited
    ? { ...planned, vnodes: notingVgroups(planned.vnodes, asked) }
    : planned;
}

/** The longest `keep` of the databases and their rollups. */
function historyDaysOf(databases: readonly DbMeta[]): number {
  let days = 0;
  for (const { options, rollups = [] } of databases) {
    days = Math.max(days, keepDaysOf(options, undefined));
    for (const { keepDays } of rollups) days = Math.max(days, keepDays);
  }
  return days;
}

function environmentOver(
  { databases, precision, table, listing, vgroups }: SelectMetadata,
  session: Session & { readonly zone: TimeZone },
  environment: SelectEnvironment,
  checkRights: RightsCheck,
): SelectRun['planEnvironment'] {
  const nowMs = environment.clock.now();
  return {
    vnodes: placedVnodes(environment, databases),
    table,
    listing,
    vgroups,
    databases,
    checkRights,
    db: session.db,
    user: userOfLogin(session.user),
    dialect: session.dialect,
    isStored: session.isStored,
    isCorrection: environment.changed !== undefined,
    version: environment.version,
    precision,
    timeZone: session.zone,
    now: timeArithmetic(precision).fromMs(nowMs),
    historyDays: historyDaysOf(databases),
    keepColumnName: environment.keepColumnName,
    memoryBudgetBytes: environment.memoryBudgetBytes,
    featureLevel: environment.featureLevel(),
  };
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
  { statement, session, environment: { mnode, merges }, account }: SelectRun,
  fragments: QueryFragments,
  watch: BatchWatcher | undefined,
): AsyncGenerator<Batch> {
  const databases = (): readonly string[] => databasesOf(statement, session);
  const open = (target: PlanTarget): AsyncIterable<Uint8Array> => {
    const stream = emptyIfDropped(fragments.stream(target), target.vgId, { databases, mnode });
    return watch === undefined ? stream : watched(stream, target, watch);
  };
  const cancel = (target: PlanTarget): void => fragments.cancel(target);
  const host = { open, cancel, account, pause: account.pause, isDue: account.isDue };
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
