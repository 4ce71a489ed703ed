import { decode } from '@tdnode/codec';
import { InFlightMap, TaosError, threadWatch, type Clock } from '@tdnode/common';
import {
  vnodeCalls,
  type QueryRequest,
  type ResponseStream,
  type VnodeService,
} from '@tdnode/contracts';
import {
  MAX_FORWARDED_BYTES,
  QueryFrameKind,
  type QueryFrame,
  type SendQueryFrame,
} from './query-frames.ts';

/** Fragments held for one dnode. Further ones start only when they arrive by RPC. */
const MAX_HELD = 128;
/** How long a fragment waits to be taken over. An RPC that comes later starts it again. */
const HOLD_MS = 30_000;

/** Dependencies of `IncomingQueries`. */
export interface IncomingQueriesOptions {
  /** The vnodes of this dnode. */
  readonly vnodes: Pick<VnodeService, 'query'>;
  readonly send: SendQueryFrame;
  readonly clock: Pick<Clock, 'monotonic'>;
}

interface HeldQuery {
  readonly id: number;
  readonly stream: ResponseStream;
  /** In monotonic ms. */
  readonly deadline: number;
}

/**
 * Runs the fragments that the `QueryForwarder` of another dnode sends. A small result that is
 * complete at once returns in a frame. Any other stream is held, unread, for an RPC to take over.
 */
export class IncomingQueries {
  readonly #options: IncomingQueriesOptions;
  /** By the sender's dnode id and its number for the query. */
  readonly #held = new Map<number, InFlightMap<HeldQuery>>();

  constructor(options: IncomingQueriesOptions) {
    this.#options = options;
  }

  /** Handles a `query` or `cancel` frame. */
  receive(from: number, frame: Required<QueryFrame>): void {
    const { id } = frame;
    let held = this.#held.get(from);
    if (held === undefined) this.#held.set(from, (held = new InFlightMap()));
    held.take(id)?.stream.cancel();
    if (frame.kind === QueryFrameKind.cancel) return;
    const { send, clock } = this.#options;
    const now = clock.monotonic();
    threadWatch.begin('(a query for another dnode)', now);
    const stream = held.size < MAX_HELD ? this.#start(frame) : undefined;
    if (stream !== undefined) held.set(id, { id, stream, deadline: now + HOLD_MS });
    if (stream?.atOnce === undefined) send(from, { kind: QueryFrameKind.useRpc, id });
    else void stream.atOnce().then((batches) => this.#respond(from, id, batches));
  }

  /** Removes and returns the stream that an RPC continues, if it is held. */
  take({ started }: QueryRequest): ResponseStream | undefined {
    return started && this.#held.get(started.dnodeId)?.take(started.id)?.stream;
  }

  peerLost(dnodeId: number): void {
    for (const { stream } of this.#held.get(dnodeId)?.values() ?? []) stream.cancel();
    this.#held.delete(dnodeId);
  }

  /** Cancels the fragments that were not taken over by `now` (monotonic ms). */
  expire(now: number): void {
    for (const held of this.#held.values())
      for (const { id, deadline } of held.values())
        if (deadline <= now) held.take(id)?.stream.cancel();
  }

  #start({ level, items: [bytes] }: Required<QueryFrame>): ResponseStream | undefined {
    try {
      return bytes && this.#options.vnodes.query(decode(vnodeCalls.query.request, bytes, level));
    } catch (error) {
      if (error instanceof TaosError) return undefined; // the RPC meets and reports the same error
      throw error;
    }
  }

  #respond(to: number, id: number, items: readonly Uint8Array[] | undefined): void {
    const held = this.#held.get(to);
    if (held?.get(id) === undefined) return; // cancelled, or already taken over
    const { send } = this.#options;
    const isSmall =
      items !== undefined &&
      items.reduce((sum, { length }) => sum + length, 0) <= MAX_FORWARDED_BYTES;
    if (isSmall && send(to, { kind: QueryFrameKind.result, id, items }))
      held.take(id)?.stream.cancel();
    else send(to, { kind: QueryFrameKind.useRpc, id });
  }
}
