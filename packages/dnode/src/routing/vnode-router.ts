import {
  ErrorCode,
  TaosError,
  assert,
  backoffMs,
  errorMessageOf,
  leaderSearchMs,
  readMark,
  systemRandom,
  type Backoff,
  type Clock,
  type VgId,
} from '@tdnode/common';
import {
  Level,
  NetworkError,
  RedirectError,
  isStream,
  routed,
  vnodeCalls,
  type QueryRequest,
  type ResponseStream,
  type VnodeService,
  type WriteKind,
  type WriteResult,
} from '@tdnode/contracts';
import { lostVgroup, outageRemedy } from '@tdnode/mnode';
import type { Absences } from './absences.ts';
import { ChangeOrder } from './change-order.ts';
import type { ClusterMap } from '../state/cluster-map.ts';
import { decideRetry, isMissingVnode, isReplicaFault, type FailedAttempt } from './retry-policy.ts';
import { RoutedStream } from './routed-stream.ts';
import {
  currentReplicas,
  surveyReplicas,
  type CurrentReplica,
  type Survey,
} from './replica-survey.ts';
import { ReadSpreader } from './read-spreader.ts';
import { SilenceWatch } from './silence-watch.ts';
import { WriteSessions } from './write-sessions.ts';

/** Sends a payload with retries. Unless `isIdempotent`, it must not repeat one that may have run. */
type SendWrite = (payload: Uint8Array, isIdempotent: boolean) => Promise<WriteResult>;

/** The placement of vgroups (which dnodes hold their replicas), from the cached metadata. */
export interface VgroupPlacements {
  /** The replicas' dnode ids, the likely leader first; undefined for an unknown vgroup. */
  replicasOf(vgId: number): readonly number[] | undefined;
  /**
   * Whether the database ignores a row whose timestamp already exists (`update 0`), which makes
   * writes of rows idempotent below `Level.writeIds`.
   */
  keepsFirst(vgId: number): boolean;
  /** Reloads the vgroup's placement from the mnode. */
  refresh(vgId: number): Promise<void>;
}

/** The dependencies and settings of a `VnodeRouter`. */
export interface VnodeRouterOptions {
  readonly self: () => number;
  readonly local: VnodeService;
  readonly hasLocal: (vgId: number) => boolean;
  readonly placements: VgroupPlacements;
  /** False for a dnode that is known to be unreachable; it is tried last. */
  readonly mayBeReachable: (dnodeId: number) => boolean;
  readonly absences: Pick<Absences, 'isDown'>;
  readonly hasArbitrator: () => boolean;
  /** Creates a client of another dnode's vnodes. */
  readonly remote: (dnodeId: number) => VnodeService;
  /**
   * Returns the calls that use a standing connection to that dnode; undefined if all must use
   * `remote`.
   */
  readonly connectionTo?: (dnodeId: number) => Pick<VnodeService, 'write' | 'query'> | undefined;
  readonly map: ClusterMap;
  readonly clock: Clock;
  readonly featureLevel: () => number;
  /** Whether followers take a share of long queries. */
  readonly slaveQuery: boolean;
  /** `electionTimeout` of taos.cfg; omitted: its default. */
  readonly electionTimeoutMs?: number | undefined;
}

/**
 * How long a call is retried, unless a long election timeout requires more. It is longer than a
 * failover takes.
 */
const SEARCH_MS = 8_000;
const BACKOFF: Backoff = { firstMs: 10, maxMs: 200 };
/** Time for a full leader to pass on its leadership. If all replicas are full, waiting is useless. */
const FULL_DISK_SEARCH_MS = 2_000;
/** A replica that leaves a survey unanswered for this long, or for an election timeout, is silent. */
const SILENCE_MS = 1_000;
/** While no replica serves a vgroup, its placement is reloaded this often. */
const REFRESH_MS = 1_000;

/** The retry state of one call. */
interface Search {
  readonly vgId: VgId;
  readonly isIdempotent: boolean;
  /** In monotonic ms. */
  deadline: number;
  /** Counts from 1. A round tries each reachable replica once and ends with a backoff. */
  round: number;
  /** The dnodes that have failed in this round. */
  readonly failed: Set<number>;
  /** The dnode of the current attempt. */
  dnodeId: number;
  /** The dnode to try for a vgroup whose placement is unknown. */
  guess?: number | undefined;
  /** The first `isReplicaFault`. It is reported if no other replica serves the call by the deadline. */
  fault?: TaosError;
  /** The leader that the last redirect has named. */
  named?: number | undefined;
  /** Set if all replicas are known to be down. */
  outage?: TaosError;
  /** The replica that a survey has chosen for the next attempt of a read. */
  reader?: CurrentReplica | undefined;
}

/**
 * Presents the vnodes of the whole cluster as one service. A call goes to the vgroup's leader, in
 * this process or by RPC; a read may go to a follower that has all of the leader's WAL
 * (docs/internals/protocols/sync.md). A failed call is retried until a deadline, as `decideRetry`
 * directs. It fails at once if too many replicas have been down for longer than it would wait.
 */
export class VnodeRouter {
  readonly vnodes: VnodeService = {
    ...routed(vnodeCalls, (invoke, request, call) => {
      if ('dnodeId' in request) return invoke(this.vnodesOn(request.dnodeId));
      assert(!isStream(call), 'streaming calls without a dnodeId use #stream');
      return this.#call(request.vgId, call.isIdempotent, async (service) => invoke(service));
    }),
    write: (vgId, kind, payload) => this.#routeWrite(vgId, kind, payload),
    query: (request) => this.#stream(request, true, (service, sent) => service.query(sent)),
    feed: (request) => this.#stream(request, false, (service, sent) => service.feed(sent)),
  };
  readonly #options: VnodeRouterOptions;
  readonly #remotes = new Map<number, VnodeService>();
  /** The dnode to try first for each vgroup: its last known leader, or a guess after a failure. */
  readonly #leaders = new Map<number, number>();
  /** The vgroups whose placement is being reloaded, or was a moment ago. */
  readonly #refreshing = new Set<number>();
  readonly #spreader = new ReadSpreader();
  readonly #changes: ChangeOrder;
  readonly #sessions = new WriteSessions(systemRandom);
  readonly #silence: SilenceWatch;
  #isClosed = false;

  constructor(options: VnodeRouterOptions) {
    this.#options = options;
    this.#silence = new SilenceWatch(options.clock, (vgId) => this.#survey(vgId, this.#silenceMs));
    this.#changes = new ChangeOrder(systemRandom);
  }

  #routeWrite(vgId: VgId, kind: WriteKind, payload: Uint8Array): Promise<WriteResult> {
    const { map, local, hasLocal } = this.#options;
    if (map.isAlone && hasLocal(vgId)) return local.write(vgId, kind, payload);
    const send = (bytes: Uint8Array, isIdempotent: boolean): Promise<WriteResult> =>
      this.#call(vgId, isIdempotent, (vnode) => vnode.write(vgId, kind, bytes));
    // Each kind is copied, because the caller may reuse its buffer before the retries end.
    switch (kind) {
      case 'submit':
        return this.#sendRows(vgId, payload, send);
      case 'change':
        return this.#changes.run(vgId, Buffer.from(payload), (numbered) => send(numbered, true));
      case 'digest':
        return send(Buffer.from(payload), true);
    }
  }

  #sendRows(vgId: VgId, payload: Uint8Array, send: SendWrite): Promise<WriteResult> {
    const { featureLevel, placements } = this.#options;
    const { mode, rule, sender } = readMark(payload);
    // A correction names its sender, by which the vnode recognizes a repeat.
    if (sender !== 0) return send(Buffer.from(payload), true);
    if (featureLevel() >= Level.writeIds)
      return this.#sessions.run(vgId, payload, (identified) => send(identified, true));
    // Without an id, a retry could overwrite newer values unless the first row of a timestamp stays.
    const keepsFirst = mode === 'insert' && rule !== 'overwrite' && placements.keepsFirst(vgId);
    return send(Buffer.from(payload), keepsFirst);
  }

  /** Opens a stream from the leader or, with `isSpread` and `slaveQuery`, from any current replica. */
  #stream<Q extends Pick<QueryRequest, 'vgId' | 'atLeast'> & { readonly waitMs?: number }>(
    request: Q,
    isSpread: boolean,
    open: (service: VnodeService, request: Q) => ResponseStream,
  ): ResponseStream {
    const { map, local, hasLocal, placements, slaveQuery, clock } = this.#options;
    const { vgId } = request;
    if (map.isAlone && hasLocal(vgId)) return open(local, request);
    const search = this.#newSearch(vgId, true);
    const isResumable = (placements.replicasOf(vgId)?.length ?? 0) > 1;
    const maySpread = isSpread && slaveQuery && isResumable;
    let ready: Promise<void> | undefined;
    if (!this.#mayBeReachable(this.#choose(search))) ready = this.#checkOutage(search);
    else if (maySpread)
      ready = this.#spreader.spread(vgId, (waitMs) => this.#chooseReader(search, waitMs));
    let openedAt = 0;
    let hasFailed = false;
    return new RoutedStream({
      isResumable,
      ready,
      open: (isResumed) => {
        if (search.outage !== undefined) throw search.outage;
        const { reader } = search;
        openedAt = clock.monotonic();
        search.dnodeId = reader?.dnodeId ?? this.#choose(search);
        // The first replica has confirmed the watches, which another does not have.
        const asked = isResumed ? { ...request, needsWatches: undefined } : request;
        const sent = reader === undefined ? asked : { ...asked, atLeast: reader.atLeast };
        return open(this.vnodesOn(search.dnodeId), sent);
      },
      watch: async (response) => {
        const value = await this.#silence.watch(vgId, search.dnodeId, response, request.waitMs);
        if (maySpread) this.#spreader.noteDuration(vgId, clock.monotonic() - openedAt);
        return value;
      },
      retry: async (error) => {
        // A long query may fail late, so its retries count from its first failure.
        if (!hasFailed) search.deadline = clock.monotonic() + this.#searchMs;
        hasFailed = true;
        search.reader = undefined;
        await this.#prepareRetry(search, error);
        // The faulty replica may be the leader, so a follower may answer even with `slaveQuery 0`.
        if (search.fault !== undefined) await this.#chooseReader(search, this.#silenceMs);
      },
    });
  }

  /** Sets `search.reader` to any current replica that has not failed, if a survey finds one. */
  async #chooseReader(search: Search, waitMs: number): Promise<void> {
    const current = currentReplicas(await this.#survey(search.vgId, waitMs));
    const untried = current.filter(({ dnodeId }) => !search.failed.has(dnodeId));
    search.reader = untried[Math.floor(systemRandom.next() * untried.length)];
  }

  /** Asks the reachable replicas about their roles, and remembers the leader. */
  async #survey(vgId: VgId, waitMs: number): Promise<Survey> {
    const replicas = this.#options.placements.replicasOf(vgId) ?? [];
    const survey = await surveyReplicas(
      replicas.length > 1 ? replicas.filter((dnodeId) => this.#mayBeReachable(dnodeId)) : [],
      async (dnodeId) => (await this.vnodesOn(dnodeId).stats({ vgId })).replication,
      waitMs,
    );
    if (survey.leader !== undefined) this.#leaders.set(vgId, survey.leader);
    return survey;
  }

  /** Stops all retries, because this dnode is shutting down. */
  close(): void {
    this.#isClosed = true;
  }

  #newSearch(vgId: VgId, isIdempotent: boolean): Search {
    const deadline = this.#options.clock.monotonic() + this.#searchMs;
    return { vgId, isIdempotent, deadline, round: 1, failed: new Set(), dnodeId: 0 };
  }

  /** Picks the dnode for the next attempt: the known leader, this dnode, then the replicas in order. */
  #choose(search: Search): number {
    const { vgId, failed } = search;
    const { self, hasLocal, placements } = this.#options;
    const own = self();
    const first = this.#leaders.get(vgId) ?? (hasLocal(vgId) ? own : undefined);
    if (first !== undefined && !failed.has(first) && this.#mayBeReachable(first))
      return (search.dnodeId = first);
    const likely = [
      this.#leaders.get(vgId),
      hasLocal(vgId) ? own : undefined,
      ...(placements.replicasOf(vgId) ?? [search.guess]),
    ].filter((id) => id !== undefined);
    const untried = likely.filter((id) => !failed.has(id));
    const reachable = untried.find((id) => this.#mayBeReachable(id));
    search.dnodeId = reachable ?? untried[0] ?? likely[0] ?? own;
    return search.dnodeId;
  }

  /** Resolves when the call should be retried; otherwise rejects with the error for the caller. */
  async #prepareRetry(search: Search, error: unknown): Promise<void> {
    const { vgId, dnodeId, failed } = search;
    const { clock, placements } = this.#options;
    if (search.outage !== undefined) throw search.outage;
    const isFault =
      error instanceof TaosError && isReplicaFault(error, placements.replicasOf(vgId));
    if (isFault && search.fault === undefined) {
      const isFull = error.code === ErrorCode.VND_NO_DISKSPACE;
      search.fault = error;
      search.deadline = clock.monotonic() + (isFull ? FULL_DISK_SEARCH_MS : this.#searchMs);
    }
    const attempt = this.#describeFailure(search, error);
    if (error instanceof RedirectError) search.named = attempt.redirectTo;
    let decision = decideRetry(attempt);
    // Also if this call ends here, so that the next one does not meet the same failure.
    if (decision !== 'fail' || isFault || error instanceof NetworkError) this.#leave(vgId, attempt);
    if (decision === 'fail') throw error;
    if (decision === 'timeout') throw search.fault ?? this.#timeoutError(search, error);
    if (decision === 'refresh') {
      if (attempt.replicas === undefined && this.#guessHost(search)) return;
      const placement = await this.#refresh(vgId);
      decision = decideRetry({ ...attempt, placement, replicas: placements.replicasOf(vgId) });
    }
    switch (decision) {
      case 'redirect':
      case 'next':
        return void failed.add(dnodeId);
      case 'backoff':
        if (await this.#lacksMajority(search, error)) throw this.#timeoutError(search, error);
        failed.clear();
        void this.#refreshMeanwhile(vgId);
        return this.#options.clock.sleep(backoffMs(BACKOFF, search.round++));
      case 'lost':
        throw this.#lostError(vgId) ?? error;
      default:
        throw error;
    }
  }

  /**
   * Directs the next attempt to a dnode that has not been asked; returns false if none is left. A
   * vgroup without a placement may exist all the same: a dnode whose mnode loses the leadership
   * knows no placements, while its statements are still running. A write that is not idempotent is
   * not sent on a guess, since the coordinator looks its tables up again.
   */
  #guessHost(search: Search): boolean {
    const { dnodeId, failed, isIdempotent } = search;
    if (!isIdempotent) return false;
    failed.add(dnodeId);
    const next = this.#options.map.dnodes.find(
      ({ dnodeId: id }) => !failed.has(id) && this.#mayBeReachable(id),
    );
    search.guess = next?.dnodeId;
    return next !== undefined;
  }

  #describeFailure(search: Search, error: unknown): FailedAttempt {
    const { vgId, dnodeId, failed } = search;
    const { clock, map, placements, self } = this.#options;
    const leader = error instanceof RedirectError ? this.#idOf(error.where) : undefined;
    return {
      error,
      dnodeId,
      redirectTo: leader === dnodeId ? undefined : leader,
      isIdempotent: search.isIdempotent,
      isClosed: this.#isClosed,
      // The dnode that failed may have been dropped since, after it had handed the vnode over.
      isOnlyDnode: dnodeId === self() && map.isAlone && this.#isOnlyHere(vgId),
      isExpired: clock.monotonic() + backoffMs(BACKOFF, search.round) > search.deadline,
      replicas: placements.replicasOf(vgId),
      placement: 'cached',
      failed,
      mayBeReachable: (id) => this.#mayBeReachable(id),
    };
  }

  /** Directs later calls away from a replica that failed: to the leader that it named, or the next. */
  #leave(vgId: VgId, { dnodeId, redirectTo, replicas = [] }: FailedAttempt): void {
    const known = this.#leaders.get(vgId) ?? dnodeId;
    if (redirectTo === undefined && known !== dnodeId) return; // they go elsewhere already
    const next = redirectTo ?? replicas[(replicas.indexOf(dnodeId) + 1) % replicas.length];
    if (next === undefined || next === dnodeId) this.#leaders.delete(vgId);
    else this.#leaders.set(vgId, next);
  }

  #refresh(vgId: VgId): Promise<FailedAttempt['placement']> {
    return this.#options.placements.refresh(vgId).then(
      () => 'refreshed',
      () => 'unavailable',
    );
  }

  /**
   * After a move, the leader may be a replica that neither the cached placement nor the followers'
   * redirects name. The search does not wait for the reload, since the mnode may be electing too.
   */
  async #refreshMeanwhile(vgId: VgId): Promise<void> {
    if (this.#refreshing.has(vgId)) return;
    this.#refreshing.add(vgId);
    await this.#refresh(vgId);
    this.#options.clock.after(REFRESH_MS, () => this.#refreshing.delete(vgId));
  }

  /** Sets `search.outage` if no replica is worth an attempt, which could hang until its deadline. */
  async #checkOutage(search: Search): Promise<void> {
    const { vgId } = search;
    const replicas = this.#options.placements.replicasOf(vgId);
    if (replicas === undefined || (await this.#countDown(replicas)) < replicas.length) return;
    const detail = this.#unreachableDetail(vgId, `no response for over ${this.#searchMs / 1000} s`);
    search.outage = new NetworkError(ErrorCode.RPC_NETWORK_UNAVAIL, false, detail);
  }

  /**
   * Whether the replicas that have responded have no leader, and are too few to elect one. Only the
   * first round asks, so that a call that began early in an outage keeps its whole deadline.
   */
  async #lacksMajority({ vgId, round, named }: Search, error: unknown): Promise<boolean> {
    if (round > 1 || !(error instanceof RedirectError)) return false;
    const replicas = this.#options.placements.replicasOf(vgId) ?? [];
    // Of two replicas without an arbitrator, the one that does not lead is a standby.
    if (replicas.length === 2 && !this.#options.hasArbitrator())
      return (await this.#countDown(replicas)) > 0;
    return named === undefined && 2 * (await this.#countDown(replicas)) > replicas.length;
  }

  async #countDown(dnodeIds: readonly number[]): Promise<number> {
    const { absences } = this.#options;
    const suspects = dnodeIds.filter((id) => !this.#mayBeReachable(id));
    const areDown = await Promise.all(suspects.map((id) => absences.isDown(id, this.#searchMs)));
    return areDown.filter(Boolean).length;
  }

  /** The error that ends a search. It names the vgroup and the hosts that should have it. */
  #timeoutError(search: Search, error: unknown): unknown {
    const { vgId } = search;
    if (error instanceof RedirectError)
      return new TaosError(ErrorCode.VND_NOT_SYNCED, undefined, {
        detail: this.#noLeaderDetail(search),
      });
    if (isMissingVnode(error)) return this.#lostError(vgId) ?? error;
    if (!(error instanceof NetworkError)) return error;
    const detail = this.#unreachableDetail(vgId, errorMessageOf(error));
    return new NetworkError(error.code, error.wasSent, detail, error);
  }

  #unreachableDetail(vgId: VgId, cause: string): string {
    const replicas = this.#options.placements.replicasOf(vgId);
    if (replicas === undefined) return `vgroup ${vgId} cannot be reached: ${cause}`;
    const detail = `vgroup ${vgId} on ${this.#namesOf(replicas)} cannot be reached: ${cause}`;
    if (replicas.every((id) => this.#mayBeReachable(id))) return detail;
    return `${detail}; ${outageRemedy(vgId, replicas.length)}`;
  }

  #noLeaderDetail({ vgId, named }: Search): string {
    const replicas = this.#options.placements.replicasOf(vgId) ?? [];
    const lost = replicas.filter((id) => !this.#mayBeReachable(id));
    // A standby starts no election, so the leader that it names may be dead.
    if (named !== undefined && lost.includes(named) && replicas.length > 2)
      return `this dnode has no connection to ${this.#namesOf([named])}, the master of vgroup ${vgId}: use another dnode, and check the network between the two`;
    const detail = `vgroup ${vgId} has had no master for ${this.#searchMs / 1000} s`;
    if (2 * lost.length < replicas.length || lost.length === 0)
      return `${detail}: too few of its replicas reach each other, see show vgroups`;
    return `${detail}, and this dnode has no connection to ${this.#namesOf(lost)}; ${outageRemedy(vgId, replicas.length)}`;
  }

  #namesOf(dnodeIds: readonly number[]): string {
    const { dnodes } = this.#options.map;
    const names = dnodeIds.map(
      (id) => dnodes.find(({ dnodeId }) => dnodeId === id)?.endPoint ?? `dnode ${id}`,
    );
    return names.join(', ');
  }

  /**
   * True unless the placement lists another dnode. That can happen even while the cluster map has
   * only this dnode, because the map may lag behind the metadata.
   */
  #isOnlyHere(vgId: VgId): boolean {
    const { placements, self } = this.#options;
    return placements.replicasOf(vgId)?.every((id) => id === self()) !== false;
  }

  /** The error for a vgroup that the metadata lists but no dnode has; undefined if it is not listed. */
  #lostError(vgId: VgId): TaosError | undefined {
    const { placements, map } = this.#options;
    const hosts = placements.replicasOf(vgId)?.map((id) => map.endPointOf(id));
    return hosts === undefined ? undefined : lostVgroup(vgId, hosts);
  }

  #mayBeReachable(dnodeId: number): boolean {
    return dnodeId === this.#options.self() || this.#options.mayBeReachable(dnodeId);
  }

  async #call<T>(
    vgId: VgId,
    isIdempotent: boolean,
    call: (service: VnodeService) => Promise<T>,
  ): Promise<T> {
    const search = this.#newSearch(vgId, isIdempotent);
    for (;;) {
      try {
        const dnodeId = this.#choose(search);
        if (search.round === 1 && !this.#mayBeReachable(dnodeId)) await this.#checkOutage(search);
        if (search.outage !== undefined) throw search.outage;
        return await this.#silence.watch(vgId, dnodeId, call(this.vnodesOn(dnodeId)));
      } catch (error) {
        await this.#prepareRetry(search, error);
      }
    }
  }

  /** The vnodes of one dnode, whose calls are neither redirected nor retried. */
  vnodesOn(dnodeId: number): VnodeService {
    const { self, local, connectionTo } = this.#options;
    if (dnodeId === self()) return local;
    let remote = this.#remotes.get(dnodeId);
    if (remote === undefined) {
      const calls = this.#options.remote(dnodeId);
      remote = {
        ...calls,
        write: (...write) => (connectionTo?.(dnodeId) ?? calls).write(...write),
        query: (request) => (connectionTo?.(dnodeId) ?? calls).query(request),
      };
      this.#remotes.set(dnodeId, remote);
    }
    return remote;
  }

  get #silenceMs(): number {
    return Math.max(SILENCE_MS, this.#options.electionTimeoutMs ?? 0);
  }

  get #searchMs(): number {
    return leaderSearchMs(SEARCH_MS, this.#options.electionTimeoutMs);
  }

  #idOf(where: readonly string[]): number | undefined {
    for (const endPoint of where) {
      const id = this.#options.map.idOf(endPoint);
      if (id !== undefined) return id;
    }
    return undefined;
  }
}
