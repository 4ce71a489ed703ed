import { ErrorCode, TaosError, refuseStateTable } from '@tdnode/common';
import { NO_TAG_HASH, keepsTags, type SeriesRequest, type SeriesTable } from '@tdnode/contracts';
import { addChildren } from '../catalog/child-tables.ts';
import { awaitDelivery, nameTaken } from '../catalog/tables.ts';
import { TableMemoryError } from '../cluster/table-memory.ts';
import { noSuchTable, requireDb, stateOf, type Context } from '../context.ts';
import { creatorOf } from '../rights/table-limits.ts';
import type { DbState, SchemaState } from '../sdb/db-state.ts';
import { NewTables, type PlannedTable } from './new-tables.ts';
import { searchVgroups, type Sought } from './search.ts';

/** A round takes no further request once it has this many series, since it blocks the thread. */
const SERIES_PER_ROUND = 5000;

interface Call {
  readonly request: SeriesRequest;
  readonly rowsFollow: boolean;
  readonly resolve: (tables: SeriesTable[]) => void;
  readonly reject: (error: unknown) => void;
  series: readonly Sought[];
  /** Undefined for a series that the search has found. */
  planned: readonly (PlannedTable | undefined)[];
}

/**
 * Finds the tables of series, and creates those that are missing. Each database has one round at a
 * time, so that no series is created twice. A round serves the waiting requests with one search and
 * one WAL record. See docs/internals/protocols/series.md.
 */
export class SeriesRounds {
  readonly #context: Context;
  /** Has a database while its rounds run. */
  readonly #waiting = new Map<string, Call[]>();

  constructor(context: Context) {
    this.#context = context;
  }

  /** See `MnodeService.ensureSeries`. The caller checks the rights, with `ensurePermittedSeries`. */
  ensure(request: SeriesRequest, rowsFollow: boolean): Promise<SeriesTable[]> {
    return new Promise((resolve, reject) => {
      const call = { request, rowsFollow, resolve, reject, series: [], planned: [] };
      const waiting = this.#waiting.get(request.db);
      if (waiting === undefined) void this.#runRounds(request.db, [call]);
      else waiting.push(call);
    });
  }

  async #runRounds(db: string, waiting: Call[]): Promise<void> {
    this.#waiting.set(db, waiting);
    while (waiting.length > 0) {
      const calls = takeRound(waiting);
      await this.#runRound(calls).catch((error: unknown) => {
        for (const { reject } of calls) reject(error);
      });
    }
    this.#waiting.delete(db);
  }

  async #runRound(all: readonly Call[]): Promise<void> {
    const context = this.#context;
    const db = this.#databaseOf(all[0]!.request);
    const valid = passing(all, (call) => (call.series = this.#soughtOf(db, call.request)));
    const sought = valid.flatMap(({ series }) => series.filter(needsSearch));
    await searchVgroups(context, db, sought);
    const plan = new NewTables(stateOf(context), db);
    const planned = passing(valid, (call) => this.#plan(db, call, plan));
    const finish = (call: Call): void => call.resolve(tablesOf(db, call));
    // A request whose tables were all found neither waits for new ones, nor fails with them.
    passing(planned.filter(isComplete), finish);
    const creating = planned.filter((call) => !isComplete(call));
    await this.#create(db, creating, plan);
    passing(creating, finish);
  }

  #plan(db: DbState, call: Call, plan: NewTables): void {
    const { groups, maxTables = Infinity } = call.request;
    // The search is void if a supertable has changed meanwhile.
    if (this.#databaseOf(call.request) !== db) throw outdated(`database ${db.name} was replaced`);
    for (const group of groups) supertableOf(db, group);
    for (const { failure } of call.series) if (failure !== undefined) throw failure;
    const creator = creatorOf(call.request.session);
    call.planned = call.series.map((one) =>
      one.uid === 0 ? plan.plan(one, maxTables, creator) : undefined,
    );
  }

  async #create(db: DbState, calls: readonly Call[], { children }: NewTables): Promise<void> {
    const context = this.#context;
    const rowsFollow = calls.every((call) => call.rowsFollow);
    // Another statement may just have created a table that is wanted by name.
    const named = calls.flatMap(({ series }) =>
      series
        .filter(({ wanted }) => wanted.tagHash === NO_TAG_HASH)
        .map(({ wanted }) => wanted.name),
    );
    const delivering = awaitDelivery(context, db, named);
    const refuse = (error: unknown): never[] => {
      if (!(error instanceof TableMemoryError)) throw error;
      // The requests go on, because their series that have tables must still get their rows.
      for (const call of calls) refuseMissing(db, call, error.reason);
      return [];
    };
    const creating =
      children.length === 0 ? [] : addChildren(context, db, children, rowsFollow).catch(refuse);
    const [reason] = (await Promise.all([delivering, creating])).flat();
    // A vgroup that has not received its new table cannot take the rows that follow.
    if (reason !== undefined) throw reason;
    // After a loss of leadership, the next leader has yet to deliver the tables.
    context.sdb.requireLeader();
  }

  #databaseOf({ db, session }: SeriesRequest): DbState {
    this.#context.sdb.requireLeader();
    return requireDb(this.#context, db, session);
  }

  #soughtOf(db: DbState, { groups }: SeriesRequest): Sought[] {
    const sought: Sought[] = [];
    for (const group of groups) {
      const supertable = supertableOf(db, group);
      for (const wanted of group.series)
        sought.push({ wanted, supertable, uid: 0, vgId: 0, failure: undefined });
    }
    return sought;
  }
}

function takeRound(waiting: Call[]): Call[] {
  let count = 0;
  for (let size = 0; count < waiting.length && size < SERIES_PER_ROUND; count++)
    for (const { series } of waiting[count]!.request.groups) size += series.length;
  return waiting.splice(0, count);
}

/** Runs a step for each call, rejects those for which it throws, and returns the others. */
function passing(calls: readonly Call[], step: (call: Call) => unknown): Call[] {
  return calls.filter((call) => {
    try {
      step(call);
      return true;
    } catch (error) {
      call.reject(error);
      return false;
    }
  });
}

function needsSearch({ wanted, supertable }: Sought): boolean {
  return wanted.tagHash !== NO_TAG_HASH && supertable.tables > 0;
}

function refuseMissing(db: DbState, call: Call, reason: string): void {
  const refusal = { kind: 'overMemory', reason } as const;
  call.planned = call.planned.map((table) =>
    typeof table === 'string' && !nameTaken(db, table) ? refusal : table,
  );
}

function isComplete({ planned }: Call): boolean {
  return planned.every((table) => typeof table !== 'string');
}

/** Throws unless the writer's values and hashes are valid for the supertable as it is now. */
function supertableOf(
  db: DbState,
  { supertable: name, uid, tags }: SeriesRequest['groups'][number],
): SchemaState {
  refuseStateTable(name);
  const supertable = db.supertables.get(name);
  if (supertable === undefined) throw noSuchTable(name);
  if (supertable.uid !== uid) throw outdated(`supertable ${name} was dropped and created again`);
  if (!keepsTags(tags, supertable.schema.tags)) throw outdated(`the tags of ${name} have changed`);
  return supertable;
}

function tablesOf(
  { tables, views, supertables }: DbState,
  { series, planned }: Call,
): SeriesTable[] {
  return series.map(({ uid, vgId, supertable }, at): SeriesTable => {
    if (uid !== 0) return { kind: 'table', uid, vgId };
    const name = planned[at]!;
    if (typeof name !== 'string') return name;
    const table = tables.findText(name);
    if (table >= 0 && tables.schemaUid(table) === supertable.uid)
      return { kind: 'table', uid: tables.uid(table), vgId: tables.vgId(table) };
    if (views.has(name)) return { kind: 'view' };
    if (table >= 0 || supertables.has(name)) return { kind: 'otherTable' };
    throw outdated(`table ${name} was dropped`);
  });
}

/** The error that makes a writer read the catalog again. */
function outdated(detail: string): TaosError {
  return new TaosError(ErrorCode.TDB_INVALID_TABLE_ID, undefined, { detail });
}
