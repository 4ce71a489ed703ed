import {
  ErrorCode,
  TaosError,
  assert,
  backoffMs,
  leaderSearchMs,
  errorMessageOf,
  sleep,
  type Backoff,
  type Clock,
  type VgId,
} from '@tdnode/common';
import {
  NetworkError,
  RedirectError,
  isStream,
  remoteVnodes,
  routed,
  vnodeCalls,
  type CallClient,
  type QueryRequest,
  type ResponseStream,
  type VnodeService,
  type WriteKind,
  type WriteResult,
} from '@tdnode/contracts';
import { lostVgroup } from '@tdnode/mnode';
import type { ClusterMap } from './cluster-map.ts';
import {
  decideRetry,
  isDamage,
  isDamagedCopy,
  isMissingVnode,
  type FailedAttempt,
} from './retry-policy.ts';
import { RoutedStream } from './routed-stream.ts';
import { FollowerReads, type FollowerRead } from './follower-reads.ts';

/** The placement of vgroups (which dnodes hold their replicas), from the cached metadata. */
export interface VgroupPlacements {
  /** The replicas' dnode ids, the likely leader first; undefined for an unknown vgroup. */
  replicasOf(vgId: number): readonly number[] | undefined;
  /**
   * Whether the database ignores a row whose timestamp already exists (`update 0`), which makes
   * writes of rows idempotent.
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
  /**
   * Returns the calls that use the replication connection to that dnode; undefined if all must
   * use RPC.
   */
  readonly connectionTo?: (dnodeId: number) => Pick<VnodeService, 'write' | 'query'> | undefined;
  readonly map: ClusterMap;
  readonly client: CallClient;
  readonly clock: Clock;
  /** Whether followers serve queries. */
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
/** How many replicas `#leaderVersion` asks: any replica, and then the leader that it names. */
const LEADER_HOPS = 2;

/** The retry state of one call. */
interface Search {
  readonly vgId: VgId;
  /**
   * False for writes of rows. Those are still retried as idempotent if the database ignores
   * duplicate timestamps (`keepsFirst`).
   */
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
  /**
   * The error of the first replica with damaged files. It is reported if no other replica serves
   * the call by the deadline.
   */
  damage?: TaosError;
}

/**
 * Presents the vnodes of the whole cluster as one service. A call goes to the vgroup's leader, in
 * this process or by RPC; with `slaveQuery`, queries are spread over the followers too. A failed
 * call is retried until a deadline, as `decideRetry` directs.
 */
export class VnodeRouter {
  readonly vnodes: VnodeService = {
    ...routed(vnodeCalls, (invoke, request, call) => {
      if ('dnodeId' in request) return invoke(this.#service(request.dnodeId));
      assert(!isStream(call), 'streaming calls without a dnodeId use #stream');
      return this.#call(request.vgId, call.isIdempotent, async (service) => invoke(service));
    }),
    write: (vgId, kind, payload) => this.#routeWrite(vgId, kind, payload),
    query: (request) => this.#stream(request, true, (service, sent) => service.query(sent)),
    feed: (request) => this.#stream(request, false, (service, sent) => service.feed(sent)),
  };
  readonly #options: VnodeRouterOptions;
  readonly #remotes = new Map<number, VnodeService>();
  /** The leader of each vgroup, as named by the last redirect. */
  readonly #leaders = new Map<number, number>();
  /** The last pending metadata change of each vgroup. */
  readonly #changes = new Map<number, Promise<unknown>>();
  readonly #followerReads: FollowerReads;
  #isClosed = false;

  constructor(options: VnodeRouterOptions) {
    this.#options = options;
    const { slaveQuery, clock } = options;
    this.#followerReads = new FollowerReads({
      isOn: slaveQuery,
      clock,
      mayBeReachable: (dnodeId) => this.#mayBeReachable(dnodeId),
      askVersion: (vgId) => this.#leaderVersion(vgId as VgId),
    });
  }

  /**
   * Whether rows and table metadata changes execute in the order of the `write` calls. That is so
   * while all vnodes are in this process.
   */
  get areWritesInOrder(): boolean {
    return this.#options.map.isAlone;
  }

  #routeWrite(vgId: VgId, kind: WriteKind, payload: Uint8Array): Promise<WriteResult> {
    const { map, local, hasLocal } = this.#options;
    if (map.isAlone && hasLocal(vgId)) return local.write(vgId, kind, payload);
    const own = payload.slice(); // the caller may reuse its buffer before the retries end
    // Rows need not wait for earlier writes.
    if (kind === 'submit') return this.#write(vgId, kind, own);
    // Metadata changes are numbered, so the vnode ignores a repeated one.
    return this.#inOrder(vgId, () => this.#write(vgId, kind, own));
  }

  /**
   * Opens a stream from the leader or, with `isSpread` and `slaveQuery`, from the replica that is
   * next in the round-robin.
   */
  #stream<Q extends Pick<QueryRequest, 'vgId' | 'atLeast'>>(
    request: Q,
    isSpread: boolean,
    open: (service: VnodeService, request: Q) => ResponseStream,
  ): ResponseStream {
    const { map, local, hasLocal } = this.#options;
    const { vgId, atLeast = 0 } = request;
    if (map.isAlone && hasLocal(vgId)) return open(local, request);
    const search = this.#newSearch(vgId, true);
    const replicas = this.#options.placements.replicasOf(vgId) ?? [];
    let follower = isSpread ? this.#followerReads.next(vgId, replicas) : undefined;
    return new RoutedStream({
      ...(replicas.length > 1 ? { isResumable: isDamage } : {}),
      open: () => {
        search.dnodeId = follower?.dnodeId ?? this.#choose(search);
        const service = this.#service(search.dnodeId);
        if (follower === undefined) return open(service, request);
        return open(service, { ...request, atLeast: Math.max(follower.atLeast, atLeast) });
      },
      retry: async (error) => {
        if (follower !== undefined && (error instanceof RedirectError || isDamage(error)))
          this.#followerReads.skipReplica(vgId, follower.dnodeId);
        follower = undefined;
        await this.#prepareRetry(search, error);
        if (search.damage !== undefined) follower = await this.#replicaAfterDamage(search);
      },
    });
  }

  /**
   * Picks a replica for a read that hit damaged files. The damaged replica may be the leader, so a
   * follower may answer in its place, even with `slaveQuery 0`, once that follower has applied
   * everything in the leader's WAL. Returns undefined while there is no leader.
   */
  async #replicaAfterDamage(search: Search): Promise<FollowerRead | undefined> {
    // If this call fails, so does the read that follows, and that failure is handled.
    const atLeast = await this.#leaderVersion(search.vgId).catch(() => undefined);
    return atLeast === undefined ? undefined : { dnodeId: this.#choose(search), atLeast };
  }

  /**
   * Makes follower reads ask the leaders for their versions again. Called when the mnode may have
   * changed tables for a client of this dnode, which must then read its own changes.
   */
  forgetVersions(): void {
    this.#followerReads.forget();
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
    if (search.damage === undefined && isDamagedCopy(error, placements.replicasOf(vgId))) {
      search.damage = error;
      search.deadline = clock.monotonic() + SEARCH_MS; // a long query may reach the damage late
    }
    const attempt = this.#describeFailure(search, error);
    let decision = decideRetry(attempt);
    if (decision === 'fail') throw error;
    if (decision === 'timeout') throw search.damage ?? this.#timeoutError(vgId, error);
    this.#setLeader(vgId, attempt.redirectTo);
    if (decision === 'refresh') {
      if (attempt.replicas === undefined && this.#guessHost(search)) return;
      const placement = await this.#refresh(vgId);
      decision = decideRetry({ ...attempt, placement, replicas: placements.replicasOf(vgId) });
    }
    switch (decision) {
      case 'redirect':
        return;
      case 'next':
        return void failed.add(dnodeId);
      case 'backoff':
        failed.clear();
        return sleep(backoffMs(BACKOFF, search.round++));
      case 'lost':
        throw this.#lostError(vgId) ?? error;
      default:
        throw error;
    }
  }

  /**
   * Directs the next attempt to a dnode that has not been asked; returns false if none is left. A
   * vgroup without a placement may exist all the same: a dnode whose mnode loses the leadership
   * knows no placements, while its statements are still running. Rows are not sent on a guess, since
   * the coordinator looks their tables up again.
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
    const { clock, map, placements } = this.#options;
    const leader = error instanceof RedirectError ? this.#idOf(error.where) : undefined;
    return {
      error,
      dnodeId,
      redirectTo: leader === dnodeId ? undefined : leader,
      isIdempotent: search.isIdempotent || placements.keepsFirst(vgId),
      isClosed: this.#isClosed,
      isOnlyDnode: map.isAlone && this.#isOnlyHere(vgId),
      isExpired: clock.monotonic() + backoffMs(BACKOFF, search.round) > search.deadline,
      replicas: placements.replicasOf(vgId),
      placement: 'cached',
      failed,
      mayBeReachable: (id) => this.#mayBeReachable(id),
    };
  }

  /**
   * Remembers the leader that a redirect named, or with undefined forgets the known leader. A new
   * leader may have acknowledged writes that this dnode has not seen, so the minimum version for
   * follower reads is fetched again.
   */
  #setLeader(vgId: VgId, leader: number | undefined): void {
    if (leader === undefined) return void this.#leaders.delete(vgId);
    if (this.#leaders.get(vgId) !== leader) this.#followerReads.forget(vgId);
    this.#leaders.set(vgId, leader);
  }

  #refresh(vgId: VgId): Promise<FailedAttempt['placement']> {
    return this.#options.placements.refresh(vgId).then(
      () => 'refreshed',
      () => 'unavailable',
    );
  }

  /** The error at the deadline. It names the vgroup and the hosts that should have it. */
  #timeoutError(vgId: VgId, error: unknown): unknown {
    if (error instanceof RedirectError) return noLeader(vgId, this.#searchMs);
    if (isMissingVnode(error)) return this.#lostError(vgId) ?? error;
    if (!(error instanceof NetworkError)) return error;
    const { placements, map } = this.#options;
    const hosts = placements.replicasOf(vgId)?.map((id) => map.endPointOf(id)) ?? [];
    const where = hosts.length === 0 ? '' : ` on ${hosts.join(', ')}`;
    const detail = `vgroup ${vgId}${where} cannot be reached: ${errorMessageOf(error)}`;
    return new NetworkError(error.code, error.wasSent, detail, error);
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

  async #write(vgId: VgId, kind: WriteKind, payload: Uint8Array): Promise<WriteResult> {
    // Rows are not idempotent in general: if a database updates rows with an existing timestamp, a
    // repeated write could overwrite newer values.
    const isIdempotent = kind !== 'submit';
    const result = await this.#call(vgId, isIdempotent, (vnode) =>
      vnode.write(vgId, kind, payload),
    );
    this.#followerReads.recordWrite(vgId, result.version);
    return result;
  }

  /** The last version in the leader's WAL; undefined while there is no leader. */
  async #leaderVersion(vgId: VgId): Promise<number | undefined> {
    const search = this.#newSearch(vgId, true);
    let dnodeId = this.#choose(search);
    for (let hops = 0; hops < LEADER_HOPS; hops++) {
      const { version, replication } = await this.#service(dnodeId).stats({ vgId });
      if (replication === undefined) return version;
      if (replication.role === 'master') return replication.lastVersion;
      if (replication.master < 0) return undefined;
      dnodeId = replication.master;
    }
    return undefined;
  }

  #mayBeReachable(dnodeId: number): boolean {
    return dnodeId === this.#options.self() || this.#options.mayBeReachable(dnodeId);
  }

  /**
   * Serializes the table metadata changes of a vgroup. They build on each other, so retries must
   * not reorder them.
   */
  #inOrder<T>(vgId: number, write: () => Promise<T>): Promise<T> {
    const before = this.#changes.get(vgId);
    const result = before === undefined ? write() : before.then(write, write);
    this.#changes.set(vgId, result);
    const forget = (): void => {
      if (this.#changes.get(vgId) === result) this.#changes.delete(vgId);
    };
    result.then(forget, forget);
    return result;
  }

  async #call<T>(
    vgId: VgId,
    isIdempotent: boolean,
    call: (service: VnodeService) => Promise<T>,
  ): Promise<T> {
    const search = this.#newSearch(vgId, isIdempotent);
    for (;;) {
      try {
        return await call(this.#service(this.#choose(search)));
      } catch (error) {
        await this.#prepareRetry(search, error);
      }
    }
  }

  #service(dnodeId: number): VnodeService {
    const { self, local, client, map, connectionTo } = this.#options;
    if (dnodeId === self()) return local;
    let remote = this.#remotes.get(dnodeId);
    if (remote === undefined) {
      const calls = remoteVnodes(client, () => map.endPointOf(dnodeId));
      remote = {
        ...calls,
        write: (...write) => (connectionTo?.(dnodeId) ?? calls).write(...write),
        query: (request) => (connectionTo?.(dnodeId) ?? calls).query(request),
      };
      this.#remotes.set(dnodeId, remote);
    }
    return remote;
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

/**
 * The error at the deadline if the last attempt ended in a redirect, so that no leader was found.
 */
function noLeader(vgId: number, searchMs: number): TaosError {
  return new TaosError(ErrorCode.VND_NOT_SYNCED, undefined, {
    detail: `vgroup ${vgId} has had no master for ${searchMs / 1000} s: too few of its replicas reach each other, see show vgroups`,
  });
}
