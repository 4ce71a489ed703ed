/**
 * The vnodes of the whole cluster as one service: a call goes to this process where the vnode is here, else by RPC to
 * the dnode that has it, its master where it is replicated.
 *
 * Reads are spread over slaves where they may answer (slave-reads.ts).
 *
 * What failed is asked again, elsewhere where there is an elsewhere, until a deadline: reads always, rows only when
 * they surely were not stored or may come twice. A replica with damaged files is treated like one that did not answer.
 * A place that turned out wrong is looked up again.
 */
import {
  ErrorCode,
  TaosError,
  assert,
  masterSearchMs,
  sentenceOf,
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
import { RoutedStream } from './routed-stream.ts';
import { SlaveReads, type SlaveRead } from './slave-reads.ts';

/** Where vgroups are, as the metadata says. */
export interface VgroupPlaces {
  /** dnode ids, the likeliest master first; undefined: no such vgroup is known. */
  replicasOf(vgId: number): readonly number[] | undefined;
  /** Whether of rows with equal time the first stays: rows that come twice change nothing. */
  keepsFirst(vgId: number): boolean;
  /** Asks the metadata again where this vgroup is. */
  refresh(vgId: number): Promise<void>;
}

/** What a router stands on. */
export interface VnodeRouterOptions {
  readonly self: () => number;
  readonly local: VnodeService;
  readonly hasLocal: (vgId: number) => boolean;
  readonly places: VgroupPlaces;
  /** False where a dnode surely does not answer: it is asked last. */
  readonly mayAnswer: (dnodeId: number) => boolean;
  /** The way to the vnodes of a dnode that is connected, for writes; undefined: by RPC. */
  readonly writesTo?: (dnodeId: number) => Pick<VnodeService, 'write'> | undefined;
  readonly map: ClusterMap;
  readonly client: CallClient;
  readonly clock: Clock;
  /** Whether slaves answer reads. */
  readonly slaveQuery: boolean;
  /** `electionTimeout` of taos.cfg; left out: its default. */
  readonly electionTimeoutMs?: number | undefined;
}

/** How long a call looks for the vnode; a fail-over takes less. */
const SEARCH_MS = 8_000;
const FIRST_PAUSE_MS = 10;
const LAST_PAUSE_MS = 200;
/** Replicas that are asked who the master is. */
const MASTER_HOPS = 2;

/** One search for the dnode that answers. */
export interface Search {
  readonly vgId: VgId;
  /** False for rows: those may be asked again only where the first stays. */
  readonly isIdempotent: boolean;
  /** When it is given up, by the monotonic clock. */
  end: number;
  pauseMs: number;
  /** Dnodes that did not answer in this round. */
  readonly failed: Set<number>;
  /** Who is asked now. */
  dnodeId: number;
  /** What a replica with damaged files answered. */
  damage?: TaosError;
}

/** See the head of this file. */
export class VnodeRouter {
  readonly vnodes: VnodeService = {
    ...routed(vnodeCalls, (invoke, request, call) => {
      if ('dnodeId' in request) return invoke(this.#service(request.dnodeId));
      assert(!isStream(call), 'a stream from the leader has its own route');
      return this.#ask(request.vgId, call.isIdempotent, async (service) => invoke(service));
    }),
    write: (vgId, kind, payload) => this.#submit(vgId, kind, payload),
    query: (request) => this.#stream(request, true, (service, sent) => service.query(sent)),
    feed: (request) => this.#stream(request, false, (service, sent) => service.feed(sent)),
  };
  readonly #options: VnodeRouterOptions;
  readonly #remotes = new Map<number, VnodeService>();
  /** Masters as redirects told them. */
  readonly #masters = new Map<number, number>();
  /** The last change of a vgroup under way. */
  readonly #changes = new Map<number, Promise<unknown>>();
  readonly #slaveReads: SlaveReads;
  #isClosed = false;

  constructor(options: VnodeRouterOptions) {
    this.#options = options;
    const { slaveQuery, clock } = options;
    this.#slaveReads = new SlaveReads({
      isOn: slaveQuery,
      clock,
      mayAnswer: (dnodeId) => this.#mayAnswer(dnodeId),
      askVersion: (vgId) => this.#masterVersion(vgId as VgId),
    });
  }

  /** Whether vnodes carry out writes of all kinds in the order in which `write` was called: while they are all in this process. */
  get areWritesInOrder(): boolean {
    return this.#options.map.isAlone;
  }

  #submit(vgId: VgId, kind: WriteKind, payload: Uint8Array): Promise<WriteResult> {
    const { map, local, hasLocal } = this.#options;
    if (map.isAlone && hasLocal(vgId)) return local.write(vgId, kind, payload);
    const own = payload.slice(); // the caller may use its buffer again before the search ends
    // Where the last row stays, one that comes twice could undo what was written in between.
    if (kind === 'submit') return this.#write(vgId, kind, own);
    // A change that comes twice is one change.
    return this.#inOrder(vgId, () => this.#write(vgId, kind, own));
  }

  /** A stream from the leader, or with `isSpread` from a follower if it is that one's turn. */
  #stream<Q extends Pick<QueryRequest, 'vgId' | 'atLeast'>>(
    request: Q,
    isSpread: boolean,
    open: (service: VnodeService, request: Q) => ResponseStream,
  ): ResponseStream {
    const { map, local, hasLocal } = this.#options;
    const { vgId, atLeast = 0 } = request;
    if (map.isAlone && hasLocal(vgId)) return open(local, request);
    const search = this.search(vgId, true);
    const replicas = this.#options.places.replicasOf(vgId) ?? [];
    let slave = isSpread ? this.#slaveReads.next(vgId, replicas) : undefined;
    return new RoutedStream({
      ...(replicas.length > 1 ? { isResumable: isDamage } : {}),
      open: () => {
        search.dnodeId = slave?.dnodeId ?? this.choose(search);
        const service = this.#service(search.dnodeId);
        if (slave === undefined) return open(service, request);
        return open(service, { ...request, atLeast: Math.max(slave.atLeast, atLeast) });
      },
      retry: async (error) => {
        if (slave !== undefined && (error instanceof RedirectError || isDamage(error)))
          this.#slaveReads.behind(vgId, slave.dnodeId);
        slave = undefined;
        await this.failed(search, error);
        if (search.damage !== undefined) slave = await this.#anyReplica(search);
      },
    });
  }

  /**
   * The damaged replica may be the master, so a follower may answer in its place, even with `slaveQuery 0`, once it has
   * applied all that the master has logged. Undefined: there is no master now.
   */
  async #anyReplica(search: Search): Promise<SlaveRead | undefined> {
    // If this call fails, so does the read that follows, and that failure is judged.
    const atLeast = await this.#masterVersion(search.vgId).catch(() => undefined);
    return atLeast === undefined ? undefined : { dnodeId: this.choose(search), atLeast };
  }

  /** Vnodes may have been changed by writes that this dnode is told nothing of: by the mnode, for one of its clients. */
  changedUnseen(): void {
    this.#slaveReads.forget();
  }

  /** From now on nobody is asked twice: this dnode stops. */
  close(): void {
    this.#isClosed = true;
  }

  /** Begins a search. */
  search(vgId: VgId, isIdempotent: boolean): Search {
    const end = this.#options.clock.monotonic() + this.#searchMs;
    const failed = new Set<number>();
    return { vgId, isIdempotent, end, pauseMs: FIRST_PAUSE_MS, failed, dnodeId: 0 };
  }

  /** Who is to be asked now: who is known as master, this dnode, then the replicas in order. */
  choose(search: Search): number {
    const { vgId, failed } = search;
    const { self, hasLocal, places } = this.#options;
    const own = self();
    const likely = [
      this.#masters.get(vgId),
      hasLocal(vgId) ? own : undefined,
      ...(places.replicasOf(vgId) ?? []),
    ].filter((id) => id !== undefined);
    const untried = likely.filter((id) => !failed.has(id));
    const there = untried.find((id) => this.#mayAnswer(id));
    search.dnodeId = there ?? untried[0] ?? likely[0] ?? own;
    return search.dnodeId;
  }

  /** Judges a failure: resolves when asking again makes sense, rejects with what the caller is to know. */
  async failed(search: Search, error: unknown): Promise<void> {
    const { vgId, dnodeId, failed } = search;
    const { clock, map, places } = this.#options;
    const isIdempotent = search.isIdempotent || places.keepsFirst(vgId);
    const isPlaceWrong = hasNoVnode(error);
    const isNowhereElse = map.isAlone && this.#isOnlyHere(vgId);
    if (isPlaceWrong && isNowhereElse) throw this.#lost(vgId) ?? error;
    const hasOtherCopy = isDamage(error) && (places.replicasOf(vgId)?.length ?? 0) > 1;
    if (hasOtherCopy && search.damage === undefined) {
      search.damage = error;
      search.end = clock.monotonic() + SEARCH_MS; // a long query may meet damage late
    }
    if (this.#isClosed || isNowhereElse || !(hasOtherCopy || isWorthAnother(error, isIdempotent)))
      throw error;
    if (clock.monotonic() + search.pauseMs > search.end)
      throw search.damage ?? this.#unfound(vgId, error);
    const master = error instanceof RedirectError ? this.#idOf(error.where) : undefined;
    if (master !== undefined && master !== dnodeId) {
      if (this.#masters.get(vgId) !== master) this.#slaveReads.forget(vgId);
      this.#masters.set(vgId, master);
      if (!failed.has(master)) return;
    } else {
      this.#masters.delete(vgId);
    }
    failed.add(dnodeId);
    const isFresh = isPlaceWrong && (await this.#refresh(vgId));
    const replicas = places.replicasOf(vgId);
    if (replicas === undefined && isPlaceWrong) throw error;
    // Who should have it, alone, has it not: waiting brings nothing.
    if (isFresh && replicas?.every((id) => id === dnodeId) === true)
      throw this.#lost(vgId) ?? error;
    // Nobody waits for one that is silent while another may become master.
    if (replicas?.some((id) => !failed.has(id) && this.#mayAnswer(id)) === true) return;
    failed.clear();
    await new Promise((resolve) => setTimeout(resolve, search.pauseMs));
    search.pauseMs = Math.min(search.pauseMs * 2, LAST_PAUSE_MS);
  }

  /** Whether the metadata could be asked where the vgroup is. */
  #refresh(vgId: VgId): Promise<boolean> {
    return this.#options.places.refresh(vgId).then(
      () => true,
      () => false,
    );
  }

  /** What a search ends with: it names what cannot be reached, and where that should be. */
  #unfound(vgId: VgId, error: unknown): unknown {
    if (error instanceof RedirectError) return noMaster(vgId, this.#searchMs);
    if (hasNoVnode(error)) return this.#lost(vgId) ?? error;
    if (!(error instanceof NetworkError)) return error;
    const { places, map } = this.#options;
    const hosts = places.replicasOf(vgId)?.map((id) => map.endPointOf(id)) ?? [];
    const where = hosts.length === 0 ? '' : ` on ${hosts.join(', ')}`;
    const detail = `vgroup ${vgId}${where} cannot be reached: ${sentenceOf(error)}`;
    return new NetworkError(error.code, error.wasSent, detail, error);
  }

  /** False where a dnode has joined, and got the vgroup, that this one has not heard of yet. */
  #isOnlyHere(vgId: VgId): boolean {
    const { places, self } = this.#options;
    return places.replicasOf(vgId)?.every((id) => id === self()) !== false;
  }

  /** What the metadata counts on and no dnode has; undefined: the metadata knows no such vgroup. */
  #lost(vgId: VgId): TaosError | undefined {
    const { places, map } = this.#options;
    const hosts = places.replicasOf(vgId)?.map((id) => map.endPointOf(id));
    return hosts === undefined ? undefined : lostVgroup(vgId, hosts);
  }

  async #write(vgId: VgId, kind: WriteKind, payload: Uint8Array): Promise<WriteResult> {
    const isIdempotent = kind !== 'submit';
    const result = await this.#ask(vgId, isIdempotent, (vnode) => vnode.write(vgId, kind, payload));
    this.#slaveReads.acknowledged(vgId, result.version);
    return result;
  }

  /** The last version in the log of the vgroup's master; undefined while nobody calls itself that. */
  async #masterVersion(vgId: VgId): Promise<number | undefined> {
    const search = this.search(vgId, true);
    let dnodeId = this.choose(search);
    for (let hops = 0; hops < MASTER_HOPS; hops++) {
      const { version, replication } = await this.#service(dnodeId).stats({ vgId });
      if (replication === undefined) return version;
      if (replication.role === 'master') return replication.lastVersion;
      if (replication.master < 0) return undefined;
      dnodeId = replication.master;
    }
    return undefined;
  }

  #mayAnswer(dnodeId: number): boolean {
    return dnodeId === this.#options.self() || this.#options.mayAnswer(dnodeId);
  }

  /** Changes of a vgroup build on each other: a search for its master must not turn them around. */
  #inOrder<T>(vgId: number, write: () => Promise<T>): Promise<T> {
    const before = this.#changes.get(vgId);
    const turn = before === undefined ? write() : before.then(write, write);
    this.#changes.set(vgId, turn);
    const forget = (): void => {
      if (this.#changes.get(vgId) === turn) this.#changes.delete(vgId);
    };
    turn.then(forget, forget);
    return turn;
  }

  async #ask<T>(
    vgId: VgId,
    isIdempotent: boolean,
    call: (service: VnodeService) => Promise<T>,
  ): Promise<T> {
    const search = this.search(vgId, isIdempotent);
    for (;;) {
      try {
        return await call(this.#service(this.choose(search)));
      } catch (error) {
        await this.failed(search, error);
      }
    }
  }

  #service(dnodeId: number): VnodeService {
    const { self, local, client, map, writesTo } = this.#options;
    if (dnodeId === self()) return local;
    let remote = this.#remotes.get(dnodeId);
    if (remote === undefined) {
      const calls = remoteVnodes(client, () => map.endPointOf(dnodeId));
      remote = { ...calls, write: (...write) => (writesTo?.(dnodeId) ?? calls).write(...write) };
      this.#remotes.set(dnodeId, remote);
    }
    return remote;
  }

  get #searchMs(): number {
    return masterSearchMs(SEARCH_MS, this.#options.electionTimeoutMs);
  }

  #idOf(where: readonly string[]): number | undefined {
    for (const endPoint of where) {
      const id = this.#options.map.idOf(endPoint);
      if (id !== undefined) return id;
    }
    return undefined;
  }
}

/** What a search ends with when every replica that answers says that another one is the master. */
function noMaster(vgId: number, searchMs: number): TaosError {
  return new TaosError(ErrorCode.VND_NOT_SYNCED, undefined, {
    detail: `vgroup ${vgId} has had no master for ${searchMs / 1000} s: too few of its replicas reach each other, see show vgroups`,
  });
}

/** The vnode is not there, or takes nothing at this moment: nothing was executed. */
const NOT_EXECUTED: ReadonlySet<number> = new Set([
  ErrorCode.VND_INVALID_VGROUP_ID,
  ErrorCode.VND_IS_BALANCING,
  ErrorCode.VND_IS_FLOWCTRL,
  // Its dnode has just joined: the next answer to this dnode's report names it.
  ErrorCode.RPC_NETWORK_UNAVAIL,
]);
/** A read was cut off, because the vnode moves away or takes over another replica's files. */
const CUT_OFF: ReadonlySet<number> = new Set([
  ErrorCode.VND_NOT_SYNCED,
  ErrorCode.VND_IS_DROPPING,
  ErrorCode.VND_IS_CLOSING,
]);

/** Whether the dnode that was asked has no such vnode. */
function hasNoVnode(error: unknown): boolean {
  return error instanceof TaosError && error.code === ErrorCode.VND_INVALID_VGROUP_ID;
}

/** Whether a replica refused because of its files. A write that is refused so was not logged. */
function isDamage(error: unknown): error is TaosError {
  return error instanceof TaosError && error.code === ErrorCode.TDB_FILE_CORRUPTED;
}

function isWorthAnother(error: unknown, isIdempotent: boolean): boolean {
  if (error instanceof RedirectError) return true;
  if (error instanceof NetworkError) return isIdempotent || !error.wasSent;
  if (!(error instanceof TaosError)) return false;
  return NOT_EXECUTED.has(error.code) || (isIdempotent && CUT_OFF.has(error.code));
}
