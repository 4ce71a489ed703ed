import { ErrorCode, TaosError, refuseStateTable } from '@tdnode/common';
import { NO_TAG_HASH, keepsTags, type SeriesRequest, type SeriesTable } from '@tdnode/contracts';
import { addChildren } from '../catalog/child-tables.ts';
import { awaitDelivery, nameTaken } from '../catalog/tables.ts';
import { TableMemoryError } from '../cluster/table-memory.ts';
import { noSuchTable, requireDb, stateOf, type Context } from '../context.ts';
import type { QueuePosition } from '../delivery/change-sender.ts';
import type { DeliveryStage } from '../delivery/delivery-state.ts';
import { creatorOf } from '../rights/table-limits.ts';
import type { DbState, SchemaState } from '../sdb/db-state.ts';
import { NewTables, type PlannedTable } from './new-tables.ts';
import { searchVgroups, type Sought } from './search.ts';

/** A round takes no further request once it has this many series, since it blocks the thread. */
const SERIES_PER_ROUND = 5000;

/** A round's result for a series. One that is `pending` may have a table that a vnode did not have yet. */
type Outcome = SeriesTable | { readonly kind: 'pending'; readonly position: QueuePosition };

interface Call {
  readonly request: SeriesRequest;
  readonly rowsFollow: boolean;
  readonly resolve: (outcomes: Outcome[]) => void;
  readonly reject: (error: unknown) => void;
  series: readonly Sought[];
  /** Undefined for a series that the search has found, or that is pending. */
  planned: readonly (PlannedTable | undefined)[];
}

/**
 * Finds the tables of series, and creates those that are missing. Each database has one round at a
 * time, so that no series is created twice. A round serves the waiting requests with one search and
 * one WAL record, and ends when it has proposed that. See docs/internals/protocols/series.md.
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
    return this.#resolvePending(request, rowsFollow, 'applied');
  }

  /** Takes part in a round. For pending series, waits until their changes reach `stage`, and asks again. */
  async #resolvePending(
    request: SeriesRequest,
    rowsFollow: boolean,
    stage: DeliveryStage,
  ): Promise<SeriesTable[]> {
    const outcomes = await this.#joinRound(request, rowsFollow);
    if (outcomes.every((outcome) => outcome.kind !== 'pending')) return outcomes;
    const pending = outcomes.filter((outcome) => outcome.kind === 'pending');
    const positions = new Set(pending.map(({ position }) => position));
    const [reason] = await this.#context.sender.catchUpTo([...positions], stage);
    if (reason !== undefined) throw reason;
    // A series that is pending again was not in those tables. It is new once they are confirmed.
    const found = await this.#resolvePending(
      onlyPending(request, outcomes),
      rowsFollow,
      'confirmed',
    );
    let next = 0;
    return outcomes.map((outcome) => (outcome.kind === 'pending' ? found[next++]! : outcome));
  }

  #joinRound(request: SeriesRequest, rowsFollow: boolean): Promise<Outcome[]> {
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
      await this.#runRound(calls).catch((error: unknown) => rejectAll(calls, error));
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
    const finish = (call: Call): void => call.resolve(outcomesOf(db, call));
    // A request whose tables were all found neither waits for new ones, nor fails with them.
    passing(planned.filter(isComplete), finish);
    const creating = planned.filter((call) => !isComplete(call));
    if (creating.length === 0) return;
    // The record is proposed at once, so the next round finds its tables in the vgroups' queues.
    this.#create(db, creating, plan).then(
      () => passing(creating, finish),
      (error: unknown) => rejectAll(creating, error),
    );
  }

  #plan(db: DbState, call: Call, plan: NewTables): void {
    const { groups, maxTables = Infinity } = call.request;
    // The search is void if a supertable has changed meanwhile.
    if (this.#databaseOf(call.request) !== db) throw outdated(`database ${db.name} was replaced`);
    for (const group of groups) supertableOf(db, group);
    for (const { failure } of call.series) if (failure !== undefined) throw failure;
    const creator = creatorOf(call.request.session);
    call.planned = call.series.map((one) =>
      one.uid === 0 && one.pendingAt === undefined ? plan.plan(one, maxTables, creator) : undefined,
    );
  }

  async #create(db: DbState, calls: readonly Call[], { children }: NewTables): Promise<void> {
    const context = this.#context;
    const stage = calls.every(({ rowsFollow }) => rowsFollow) ? 'held' : 'confirmed';
    // Another statement may just have created a table that is wanted by name.
    const named = calls.flatMap(({ series }) =>
      series
        .filter(({ wanted }) => wanted.tagHash === NO_TAG_HASH)
        .map(({ wanted }) => wanted.name),
    );
    const delivering = awaitDelivery(context, db, named, stage);
    const refuse = (error: unknown): never[] => {
      if (!(error instanceof TableMemoryError)) throw error;
      // The requests go on, because their series that have tables must still get their rows.
      for (const call of calls) refuseMissing(db, call, error.reason);
      return [];
    };
    const creating =
      children.length === 0 ? [] : addChildren(context, db, children, stage).catch(refuse);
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
        sought.push({
          wanted,
          supertable,
          uid: 0,
          vgId: 0,
          failure: undefined,
          pendingAt: undefined,
        });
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

function rejectAll(calls: readonly Call[], error: unknown): void {
  for (const { reject } of calls) reject(error);
}

/** The part of a request whose series are pending. */
function onlyPending(request: SeriesRequest, outcomes: readonly Outcome[]): SeriesRequest {
  let at = 0;
  const groups = request.groups.map((group) => {
    const series = group.series.filter(() => outcomes[at++]!.kind === 'pending');
    return { ...group, series };
  });
  return { ...request, groups: groups.filter(({ series }) => series.length > 0) };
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

function outcomesOf({ tables, views, supertables }: DbState, { series, planned }: Call): Outcome[] {
  return series.map(({ uid, vgId, supertable, pendingAt }, at): Outcome => {
    if (uid !== 0) return { kind: 'table', uid, vgId };
    if (pendingAt !== undefined) return { kind: 'pending', position: pendingAt };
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
