/** One mnode leader's part in the change feed: the operations of `FeedService` and the retention of the WAL. */
import { ErrorCode, TaosError, invalidOperation } from '@tdnode/common';
import {
  offsetsOf,
  type ConsumerGroupKey,
  type ConsumerReport,
  type FeedOffsets,
  type FeedProgress,
  type FeedService,
  type Service,
  type TopicAssignment,
  type readerCalls,
} from '@tdnode/contracts';
import { dbByName } from '../catalog/databases.ts';
import { commit, stateOf, type Context } from '../context.ts';
import { LogHolds } from '../delivery/log-holds.ts';
import { batchedDropService } from '../dropped/batched-drops.ts';
import { successorService } from '../dropped/successors.ts';
import { inflowService } from '../inflows/inflow-service.ts';
import { copyService, type SerializeDropWork } from '../pipes/copy-service.ts';
import { RunningChanges } from '../inflows/running-changes.ts';
import { pipeService } from '../pipes/pipe-service.ts';
import type { DbState } from '../sdb/db-state.ts';
import type { ReaderState } from '../sdb/feed-state.ts';
import { sourceService } from '../streams/source-service.ts';
import { undoService } from '../undo/undo-service.ts';
import { assignmentOf, familiesOf } from './assignment.ts';
import { commitReaders, requireTopic } from './commit-feed.ts';
import { layoutOf } from './layout.ts';
import { LogFiller, lacksRetainedLog, retainsLog } from './log-filler.ts';
import { Members } from './members.ts';
import { noSuchGroup } from './topics.ts';

const GROUPS_MAX = 1000;
/**
 * For this long a new leader lets consumers keep their vgroups, so that all consumers can report
 * before any vgroup is reassigned.
 */
const GATHER_MS = 2000;
/** How often all replicas are asked for missing retained WAL, whatever their reports show. */
const FILL_MS = 60_000;

type Request<K extends keyof FeedService> = Parameters<FeedService[K]>[0];

/** The change feed state of one leadership term. */
export class Feeds {
  readonly filler: LogFiller;
  readonly members: Members;
  readonly #context: Context;
  readonly #holds: LogHolds;
  readonly #gatheredAt: number;
  #fillAt = 0;

  /**
   * The handlers may read uncommitted state, so the caller must wait for `Sdb.settled` before it
   * responds.
   */
  readonly inflowChanges: RunningChanges;
  readonly service: FeedService;
  readonly #readerService: Service<typeof readerCalls> = {
    topic: async ({ name }) => {
      const { db, topic } = requireTopic(this.#context, name);
      return { ...topic.definition, db: db.name };
    },
    layout: async ({ db }) => layoutOf(dbByName(this.#context, db)),
    committed: async ({ topic, group }) =>
      progressOf(requireTopic(this.#context, topic).topic.groups.get(group))?.offsets,
    createGroup: (request) => this.#createGroup(request),
    heartbeat: async (report) => this.#heartbeat(report),
    commit: (request) => this.#commit(request),
    leave: async ({ consumerId }) => this.members.leave(consumerId),
    streamProgress: async ({ db, uid }) =>
      progressOf(dbByName(this.#context, db).feed.streams.get(uid)),
    saveStream: (request) => this.#saveStream(request),
    recover: async ({ vgId, offset }) => (await this.filler.fill(vgId)).first <= offset,
  };

  constructor(context: Context, serializeDropWork: SerializeDropWork) {
    this.#context = context;
    this.inflowChanges = new RunningChanges(context.clock);
    this.service = {
      ...this.#readerService,
      ...sourceService(context),
      ...pipeService(context),
      ...undoService(context),
      ...batchedDropService(context, serializeDropWork),
      ...successorService(context, serializeDropWork),
      ...copyService(context, serializeDropWork),
      ...inflowService(context, this.inflowChanges),
    };
    this.filler = new LogFiller(context);
    this.members = new Members(context.clock);
    this.#holds = new LogHolds(context, 'feed');
    this.#gatheredAt = context.clock.monotonic() + GATHER_MS;
  }

  /**
   * Removes the consumers that have stopped sending heartbeats. To be called about once a second.
   */
  expireSessions(): void {
    this.members.expire();
  }

  /**
   * Removes the offsets of dropped continuous queries and pipes, and sends replicas their WAL holds: the
   * first version that the remaining readers need.
   */
  async updateHolds(): Promise<void> {
    const context = this.#context;
    for (const db of stateOf(context).dbs.values()) {
      for (const uid of db.feed.streams.keys()) {
        if (stateOf(context).dbs.get(db.name) !== db || this.#isRunning(uid)) continue;
        await commitReaders(context, db, {
          kind: 'dropReader',
          db: db.name,
          topic: '',
          reader: String(uid),
        });
      }
      const { topics, streams, removals } = db.feed;
      const ids = [...removals.values()].flatMap(({ id, pipe }) =>
        db.transfers.has(pipe) ? [] : id,
      );
      if (ids.length > 0 && stateOf(context).dbs.get(db.name) === db)
        await commit(context, [{ kind: 'dropRemovals', db: db.name, ids }]);
      if (topics.size + streams.size > 0)
        await this.#holds.update(db, (vgId) => neededFrom(db, vgId));
    }
  }

  /** Copies retained WAL to the replicas that lack it. */
  async fillAll(): Promise<void> {
    const context = this.#context;
    const asksAll = context.clock.monotonic() >= this.#fillAt;
    if (asksAll) this.#fillAt = context.clock.monotonic() + FILL_MS;
    const dbs = [...stateOf(context).dbs.values()].filter((db) => retainsLog(context, db));
    for (const place of dbs.flatMap((db) => db.vgroups.map((vgroup) => ({ db, vgroup })))) {
      const { vgId, replicas } = place.vgroup;
      const isDue = asksAll || replicas.some((id) => lacksRetainedLog(context, place, id));
      if (!isDue || replicas.length === 1) continue;
      if (!(await this.filler.fill(vgId)).isDone && asksAll) this.#fillAt = 0;
    }
  }

  #isRunning(uid: number): boolean {
    for (const { streams, transfers } of stateOf(this.#context).dbs.values())
      if (streams.has(uid) || transfers.has(uid)) return true;
    return false;
  }

  async #createGroup({ topic: name, group, offsets }: Request<'createGroup'>): Promise<void> {
    const { db, topic } = requireTopic(this.#context, name);
    if (topic.groups.has(group)) return;
    if (topic.groups.size >= GROUPS_MAX)
      throw invalidOperation(
        'too many consumer groups',
        `topic ${name} has ${GROUPS_MAX}, which is the limit; use drop consumer group`,
      );
    await this.#putOffsets(db, { topic: name, group }, offsets);
  }

  #heartbeat(report: ConsumerReport): TopicAssignment[] {
    const { id, group } = report;
    const found = report.topics.map(({ name, uid }) => {
      const { db, topic } = requireTopic(this.#context, name);
      if (topic.definition.uid !== uid)
        throw new TaosError(ErrorCode.MND_INVALID_TOPIC, undefined, {
          detail: `topic ${name} was created again or restored; subscribe anew`,
        });
      const state = topic.groups.get(group);
      if (state === undefined) throw noSuchGroup(name, group);
      return { name, layout: layoutOf(db), committed: offsetsOf(state.positions) };
    });
    const consumer = this.members.report(report);
    const isGathering = this.#context.clock.monotonic() < this.#gatheredAt;
    return found.map(({ name, layout, committed }) => {
      const offsets = new Map(committed.map(([vgId, offset]) => [vgId, offset]));
      const own = consumer.vgIds.get(name)!;
      const members = this.members.of({ topic: name, group });
      const shared = assignmentOf(id, members, familiesOf(layout.vgroups, offsets));
      const kept = own.filter((vgId) => layout.vgroups.some((one) => one.vgId === vgId));
      const vgIds = isGathering && kept.length > 0 ? kept : shared;
      consumer.vgIds.set(name, [...new Set([...own, ...vgIds])]);
      return { layout, vgIds, committed };
    });
  }

  async #commit({ topic: name, group, consumerId, offsets }: Request<'commit'>): Promise<number[]> {
    const { db, topic } = requireTopic(this.#context, name);
    if (!topic.groups.has(group)) throw noSuchGroup(name, group);
    const others = this.members.of({ topic: name, group }).filter(({ id }) => id !== consumerId);
    const taken = new Set(others.flatMap(({ vgIds }) => vgIds));
    const own = offsets.filter(([vgId]) => !taken.has(vgId));
    if (own.length > 0) await this.#putOffsets(db, { topic: name, group }, own);
    return offsets.map(([vgId]) => vgId).filter((vgId) => taken.has(vgId));
  }

  async #putOffsets(
    db: DbState,
    { topic, group }: ConsumerGroupKey,
    offsets: FeedOffsets,
  ): Promise<void> {
    const key = { db: db.name, topic, reader: group };
    await commit(this.#context, [{ kind: 'putOffsets', ...key, offsets, completeBefore: NaN }]);
  }

  async #saveStream({ uid, isFirst, ...progress }: Request<'saveStream'>): Promise<void> {
    const db = dbByName(this.#context, progress.db);
    const key = { topic: '', reader: String(uid) };
    const record = { kind: 'putOffsets', ...key, ...progress } as const;
    if (!this.#isRunning(uid)) return;
    if (!db.feed.streams.has(uid)) await commitReaders(this.#context, db, record);
    else if (!isFirst) await commit(this.#context, [record]);
  }
}

function progressOf(state: ReaderState | undefined): FeedProgress | undefined {
  return state && { offsets: offsetsOf(state.positions), completeBefore: state.completeBefore };
}

/**
 * Returns the first version of a vgroup's WAL that readers need. A topic keeps all that its limits
 * allow, for new groups and for seeks. Continuous queries keep only what they have yet to read.
 */
function neededFrom({ feed }: DbState, vgId: number): number {
  if (feed.topics.size > 0) return 0;
  return Math.min(
    ...Array.from(feed.streams.values(), ({ positions }) => positions.get(vgId)?.offset ?? 0),
  );
}
