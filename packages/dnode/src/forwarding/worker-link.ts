import { decode, encode } from '@tdnode/codec';
import { systemRandom, threadWatch, type Clock, type Timer, type VgId } from '@tdnode/common';
import {
  vnodeCalls,
  type QueryRequest,
  type ResponseStream,
  type VnodeService,
  type WriteKind,
  type WriteResult,
} from '@tdnode/contracts';
import { ThreadCalls, type ThreadMessage } from '@tdnode/rpc';
import type { LinkHandler, ThreadLink } from '@tdnode/sync';
import { IncomingQueries } from './incoming-queries.ts';
import { QueryForwarder } from './query-forwarder.ts';
import {
  QueryFrameKind,
  encodeQueryFrame,
  isResponse,
  readQueryFrame,
  type SendQueryFrame,
} from './query-frames.ts';
import { STREAM_FRAMES, StreamFrameReader, framesOfMessage, linkQuery } from './stream-frames.ts';
import type { TransportCounts } from './transport-counts.ts';
import { WriteForwarder } from './write-forwarder.ts';
import { NO_VGROUP } from './write-frames.ts';

/** Results wait here while the connection's queue has this much, which bounds the delay of a write. */
const QUEUED_RESULT_BYTES = 512 * 1024;
/** Interval between checks for overdue queries. */
const EXPIRY_CHECK_MS = 1_000;
/** Query numbers belong to their link, so both ends use this in place of a dnode id. */
const ONLY_PEER = 0;

/** Dependencies of a `WorkerLink`. */
export interface WorkerLinkOptions {
  /** The vnodes of this dnode. */
  readonly vnodes: Pick<VnodeService, 'write' | 'query'>;
  readonly clock: Clock;
  readonly featureLevel: () => number;
  readonly counts: TransportCounts;
  readonly electionTimeoutMs?: number | undefined;
}

/**
 * One end of a connection between HTTP workers of two dnodes. The dialler sends writes and
 * fragments, and the other worker runs them on its engines. It carries no replication, so its own
 * streams take the place of RPC, with the flow control of calls between threads.
 */
export class WorkerLink implements LinkHandler {
  readonly #link: ThreadLink;
  readonly #options: WorkerLinkOptions;
  readonly #writes: WriteForwarder;
  readonly #queries: QueryForwarder;
  readonly #incomingQueries: IncomingQueries;
  readonly #expiryTimer: Timer;
  readonly #streams: ThreadCalls;
  readonly #reader = new StreamFrameReader();
  /** The frames of streams that the link has not taken yet. The streams' credit bounds them. */
  readonly #unsent: Uint8Array[][] = [];

  constructor(link: ThreadLink, options: WorkerLinkOptions) {
    const { vnodes, clock, featureLevel, counts, electionTimeoutMs } = options;
    this.#link = link;
    this.#options = options;
    this.#writes = new WriteForwarder({
      send: (_dnodeId, vgId, parts) => link.send(vgId, parts, 'live'),
      vnodes,
      clock,
      electionTimeoutMs,
    });
    const send = this.#sendQueryFrame;
    this.#queries = new QueryForwarder({
      self: () => ONLY_PEER,
      featureLevel,
      send,
      byRpc: (_dnodeId, request) => this.#openStream(request),
      clock,
      random: systemRandom,
      counts,
    });
    this.#incomingQueries = new IncomingQueries({ vnodes, send, clock });
    this.#expiryTimer = clock.every(EXPIRY_CHECK_MS, () => {
      this.#queries.expire(clock.monotonic());
      this.#incomingQueries.expire(clock.monotonic());
    });
    this.#streams = new ThreadCalls({
      post: (messages) => this.#post(messages),
      soon: (task) => void setImmediate(task),
    });
    this.#streams.handleStream(linkQuery, ({ level, request }) => {
      threadWatch.begin('(a query for another dnode)', clock.monotonic());
      const query = decode(vnodeCalls.query.request, request, level);
      return this.#incomingQueries.take(query) ?? vnodes.query(query);
    });
  }

  get isBusy(): boolean {
    return this.#writes.isWaiting || this.#queries.isWaiting || this.#streams.isWaiting;
  }

  /** Like `VnodeService.write`, on the other dnode. */
  write(vgId: VgId, kind: WriteKind, payload: Uint8Array): Promise<WriteResult> {
    this.#options.counts.add('write', 'thread');
    return this.#writes.write(this.#link.dnodeId, vgId, kind, payload);
  }

  /** Like `VnodeService.query`, on the other dnode. */
  query(request: QueryRequest): ResponseStream {
    this.#options.counts.add('query', 'thread');
    return this.#queries.query(ONLY_PEER, request);
  }

  onFrame(vgId: number, bytes: Uint8Array): void {
    if (vgId !== STREAM_FRAMES) return this.#receiveForwarded(bytes);
    const message = this.#reader.read(bytes);
    if (message !== undefined) this.#streams.receive([message]);
  }

  onSent(): void {
    const link = this.#link;
    while (this.#unsent.length > 0 && link.queuedBytes() < QUEUED_RESULT_BYTES) {
      if (!link.send(STREAM_FRAMES, this.#unsent[0]!, 'live')) return; // the link has ended
      this.#unsent.shift();
    }
  }

  onEnd(reason: string): void {
    const { dnodeId } = this.#link;
    this.#unsent.length = 0;
    this.#writes.peerLost(dnodeId);
    this.#streams.end(`the connection to dnode ${dnodeId} broke: ${reason}`);
    // The waiting queries continue as streams, and so fail like those.
    this.#queries.peerLost(ONLY_PEER);
    this.#incomingQueries.peerLost(ONLY_PEER);
    this.#expiryTimer.cancel();
  }

  #receiveForwarded(bytes: Uint8Array): void {
    const frame = readQueryFrame(bytes);
    if (frame === undefined) this.#writes.receive(this.#link.dnodeId, bytes);
    else if (isResponse(frame)) this.#queries.receive(ONLY_PEER, frame);
    else this.#incomingQueries.receive(ONLY_PEER, frame);
  }

  readonly #sendQueryFrame: SendQueryFrame = (_dnodeId, frame) => {
    const hasData = frame.kind === QueryFrameKind.query || frame.kind === QueryFrameKind.result;
    // A query or result that is refused here continues as a stream, whose frames let writes pass
    // between them.
    if (hasData && this.#link.queuedBytes() >= QUEUED_RESULT_BYTES) return false;
    return this.#link.send(NO_VGROUP, [encodeQueryFrame(frame)], 'live');
  };

  #openStream(query: QueryRequest): ResponseStream {
    const level = this.#options.featureLevel();
    const request = encode(vnodeCalls.query.request, query, level);
    return this.#streams.stream('', linkQuery, { level, request });
  }

  #post(messages: readonly ThreadMessage[]): void {
    for (const message of messages) this.#unsent.push(...framesOfMessage(message));
    this.onSent();
  }
}
