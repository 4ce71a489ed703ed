import { encode } from '@tdnode/codec';
import { InFlightMap, type Clock, type Random } from '@tdnode/common';
import { Level, vnodeCalls, type QueryRequest, type ResponseStream } from '@tdnode/contracts';
import {
  MAX_FORWARDED_BYTES,
  QueryFrameKind,
  type QueryFrame,
  type SendQueryFrame,
} from './query-frames.ts';

/** A query without a response for this long continues by RPC, which also recovers a lost frame. */
const WAIT_MS = 1000;

/** Dependencies of `QueryForwarder`. */
export interface QueryForwarderOptions {
  readonly self: () => number;
  readonly featureLevel: () => number;
  readonly send: SendQueryFrame;
  /** Calls `vnode.query` on a dnode. */
  readonly byRpc: (dnodeId: number, request: QueryRequest) => ResponseStream;
  readonly clock: Pick<Clock, 'monotonic'>;
  readonly random: Random;
}

interface PendingQuery {
  readonly id: number;
  readonly dnodeId: number;
  readonly request: QueryRequest;
  /** In monotonic ms. */
  readonly deadline: number;
  readonly stream: ForwardedStream;
}

/**
 * Starts fragments on other dnodes over the replication connections, where a short one costs one
 * frame each way. In every other case (a large, late or failed result, or a broken connection) the
 * request is repeated by RPC with its number, and takes over the running fragment if there is one.
 * So errors and flow control are always those of RPC. `IncomingQueries` is the other end.
 */
export class QueryForwarder {
  readonly #options: QueryForwarderOptions;
  readonly #pending = new InFlightMap<PendingQuery>();
  #lastId: number;

  constructor(options: QueryForwarderOptions) {
    this.#options = options;
    // A restarted process must not take over the fragments of its predecessor.
    this.#lastId = Math.floor(options.random.next() * 2 ** 48);
  }

  /** Like `VnodeService.query`, on the given dnode. */
  query(dnodeId: number, request: QueryRequest): ResponseStream {
    const { featureLevel, send, byRpc, clock } = this.#options;
    const level = featureLevel();
    if (level < Level.forwardedQueries) return byRpc(dnodeId, request);
    const id = ++this.#lastId;
    const bytes = encode(vnodeCalls.query.request, request, level);
    const frame = { kind: QueryFrameKind.query, id, level, items: [bytes] };
    if (bytes.length > MAX_FORWARDED_BYTES || !send(dnodeId, frame)) return byRpc(dnodeId, request);
    const stream = new ForwardedStream(() => {
      this.#pending.take(id);
      send(dnodeId, { kind: QueryFrameKind.cancel, id });
    });
    this.#pending.set(id, { id, dnodeId, request, stream, deadline: clock.monotonic() + WAIT_MS });
    return stream;
  }

  /** Handles a `result` or `useRpc` frame. */
  receive(from: number, { kind, id, items }: Required<QueryFrame>): void {
    const query = this.#pending.get(id);
    if (query?.dnodeId !== from) return;
    if (kind === QueryFrameKind.useRpc) return this.#continueByRpc(query);
    this.#pending.take(id);
    query.stream.complete(items);
  }

  peerLost(dnodeId: number): void {
    for (const query of this.#pending.values())
      if (query.dnodeId === dnodeId) this.#continueByRpc(query);
  }

  /** Stops waiting for the responses that are overdue at `now` (monotonic ms). */
  expire(now: number): void {
    for (const query of this.#pending.values())
      if (query.deadline <= now) this.#continueByRpc(query);
  }

  #continueByRpc({ id, dnodeId, request, stream }: PendingQuery): void {
    const { self, byRpc } = this.#options;
    this.#pending.take(id);
    stream.continueWith(() => byRpc(dnodeId, { ...request, started: { dnodeId: self(), id } }));
  }
}

/** A response that will be either a list of batches or an RPC stream. */
class ForwardedStream implements ResponseStream {
  /** Resolves with undefined if the response continues by RPC. */
  readonly #batches: Promise<readonly Uint8Array[] | undefined>;
  #resolve!: (batches: readonly Uint8Array[] | undefined) => void;
  /** Undefined once the other dnode is known to hold no fragment under this query's number. */
  #release: (() => void) | undefined;
  #rpc: ResponseStream | undefined;
  #openError: unknown;

  constructor(release: () => void) {
    this.#release = release;
    this.#batches = new Promise((resolve) => (this.#resolve = resolve));
  }

  complete(batches: readonly Uint8Array[]): void {
    this.#release = undefined;
    this.#resolve(batches);
  }

  continueWith(open: () => ResponseStream): void {
    try {
      this.#rpc = open();
    } catch (error) {
      this.#openError = error;
    }
    this.#resolve(undefined);
  }

  atOnce(): Promise<readonly Uint8Array[] | undefined> {
    return this.#batches;
  }

  cancel(): void {
    if (this.#release === undefined) return;
    this.#release();
    if (this.#rpc === undefined) this.#resolve([]);
    else this.#rpc.cancel();
    this.#release = undefined;
  }

  async *[Symbol.asyncIterator](): AsyncGenerator<Uint8Array> {
    try {
      const source = (await this.#batches) ?? this.#rpc;
      if (source === undefined) throw this.#openError;
      yield* source;
    } finally {
      this.cancel();
    }
  }
}
