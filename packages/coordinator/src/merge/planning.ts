/** Planning in time slices, and what another thread needs to plan a select. */
import {
  SHORT_STATEMENT_ITERATIONS,
  tableKey,
  timeZone,
  workDone,
  type Account,
} from '@tdnode/common';
import type { RightsChecked } from '@tdnode/contracts';
import {
  planInSteps,
  type Listing,
  type PlanEnvironment,
  type PlanTable,
  type PlanSteps,
  type QueryPlan,
  type ResultRows,
} from '@tdnode/query';
import { tableUseKey, tablesOf, type SelectStatement } from '@tdnode/sql';

/** Planning yields to the event loop after this much counted work. */
const SLICE_UNITS = 250_000;
/** The memory that planning holds per unit of work. */
const BYTES_PER_UNIT = 1 / 2;

/** Runs a plan whose result the planner needs. Resolves with undefined if that is too large. */
export type RunForPlanner = (plan: QueryPlan) => Promise<ResultRows | undefined>;

/** Plans a select at the account's expense. Throws TaosError if a step exceeds `maxStepUnits`. */
export function planInSlices(
  statement: SelectStatement,
  environment: PlanEnvironment,
  account: Account,
  {
    run,
    maxStepUnits,
  }: { readonly run?: RunForPlanner | undefined; readonly maxStepUnits?: number | undefined } = {},
): Promise<QueryPlan> {
  return runInSlices(planInSteps(statement, environment, maxStepUnits), account, run);
}

/** Runs the planner's steps at the account's expense. */
export async function runInSlices<T>(
  steps: PlanSteps<T>,
  account: Account,
  run?: RunForPlanner,
): Promise<T> {
  const memory = account.claim();
  let results: (ResultRows | undefined)[] | undefined;
  for (let units = 0; ;) {
    const before = workDone();
    const { done, value } = steps.next(results);
    const spent = workDone() - before;
    memory.set(memory.bytes + spent * BYTES_PER_UNIT);
    if (done === true) return value;
    results =
      run === undefined || value.length === 0 ? undefined : await Promise.all(value.map(run));
    if (results !== undefined) account.resume();
    units += spent;
    if (units < SLICE_UNITS) continue;
    units = 0;
    await account.pause(SHORT_STATEMENT_ITERATIONS);
  }
}

/** A select and its `PlanEnvironment`, as plain data that can be sent to a thread. */
export interface PlanRequest {
  readonly statement: SelectStatement;
  readonly settings: Omit<PlanEnvironment, 'table' | 'listing' | 'vgroups' | 'timeZone'>;
  readonly zone: string;
  /** By `tableUseKey`. */
  readonly tables: ReadonlyMap<string, RightsChecked<PlanTable> | undefined>;
  /** By `tableKey`. */
  readonly listings: ReadonlyMap<string, Listing | undefined>;
  /** By database. */
  readonly vgroups: ReadonlyMap<string, readonly number[]>;
  /** The results of the plans that are `isRequired`, in the order in which the planner asks for them. */
  readonly required?: (ResultRows | undefined)[];
  /**
   * Whether to answer with the next plan that `isRequired`, if the planner needs one beyond
   * `required`. If not set, the planner goes on without that plan's result.
   */
  readonly asksForMore?: boolean;
}

/**
 * Plans a request on a thread that runs no plans for the planner. Resolves with the select's plan,
 * or with one that `isRequired` if the request `asksForMore`.
 */
export function planOfRequest(request: PlanRequest, account: Account): Promise<QueryPlan> {
  return runInSlices(replayedSteps(request), account);
}

function* replayedSteps(request: PlanRequest): PlanSteps<QueryPlan> {
  const { statement, required = [], asksForMore = false } = request;
  const steps = planInSteps(statement, environmentOf(request));
  let replayed = 0;
  let results: (ResultRows | undefined)[] | undefined;
  for (;;) {
    const { done, value } = steps.next(results);
    if (done === true) return value;
    const plan = value.find(({ isRequired }) => isRequired);
    if (plan !== undefined && asksForMore && replayed === required.length) return plan;
    results = plan && [required[replayed++]];
    yield [];
  }
}

/** Looks up everything that the statement names. */
export function planRequestOf(
  statement: SelectStatement,
  environment: PlanEnvironment,
): PlanRequest {
  const { db, user, dialect, version, precision, now, keepColumnName } = environment;
  const { memoryBudgetBytes, featureLevel, isStored, isCorrection, historyDays } = environment;
  const tables = new Map<string, RightsChecked<PlanTable> | undefined>();
  const listings = new Map<string, Listing | undefined>();
  const vgroups = new Map<string, readonly number[]>();
  for (const { db: named = db ?? '', name, readers } of tablesOf(statement)) {
    tables.set(tableUseKey(named, name, readers), environment.table(named, name, readers));
    listings.set(tableKey(named, name), environment.listing?.(named, name));
    vgroups.set(named, environment.vgroups(named));
  }
  const settings = {
    db,
    user,
    dialect,
    isStored,
    isCorrection,
    version,
    precision,
    now,
    historyDays,
    keepColumnName,
    memoryBudgetBytes,
    ...(featureLevel === undefined ? {} : { featureLevel }),
  };
  return { statement, settings, zone: environment.timeZone.name, tables, listings, vgroups };
}

/** The inverse of `planRequestOf`. */
function environmentOf(request: PlanRequest): PlanEnvironment {
  const { settings, zone, tables, listings, vgroups } = request;
  return {
    ...settings,
    timeZone: timeZone(zone),
    table: (db, name, readers) => tables.get(tableUseKey(db ?? settings.db ?? '', name, readers)),
    listing: (db, name) => listings.get(tableKey(db ?? settings.db ?? '', name)),
    vgroups: (db) => vgroups.get(db) ?? [],
  };
}
