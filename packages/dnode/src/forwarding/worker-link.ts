import { decode, encode } from '@tdnode/codec';
import { threadWatch, type Clock, type VgId } from '@tdnode/common';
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
import { STREAM_FRAMES, StreamFrameReader, framesOfMessage, linkQuery } from './stream-frames.ts';
import { WriteForwarder } from './write-forwarder.ts';

/** Results wait here while the connection's queue has this much, which bounds the delay of a write. */
const QUEUED_RESULT_BYTES = 512 * 1024;

/** Dependencies of a `WorkerLink`. */
export interface WorkerLinkOptions {
  /** The vnodes of this dnode. */
  readonly vnodes: Pick<VnodeService, 'write' | 'query'>;
  readonly clock: Clock;
  readonly featureLevel: () => number;
  readonly electionTimeoutMs?: number | undefined;
}

/**
 * One end of a connection between HTTP workers of two dnodes. The dialler sends writes and
 * fragments, and the other worker runs them on its engines. It carries no replication, so results
 * of any size stream over it, with the flow control of calls between threads.
 */
export class WorkerLink implements LinkHandler {
  readonly #link: ThreadLink;
  readonly #options: WorkerLinkOptions;
  readonly #writes: WriteForwarder;
  readonly #streams: ThreadCalls;
  readonly #reader = new StreamFrameReader();
  /** The frames of streams that the link has not taken yet. The streams' credit bounds them. */
  readonly #unsent: Uint8Array[][] = [];

  constructor(link: ThreadLink, options: WorkerLinkOptions) {
    const { vnodes, clock, electionTimeoutMs } = options;
    this.#link = link;
    this.#options = options;
    this.#writes = new WriteForwarder({
      send: (_dnodeId, vgId, parts) => link.send(vgId, parts, 'live'),
      vnodes,
      clock,
      electionTimeoutMs,
    });
    this.#streams = new ThreadCalls({
      post: (messages) => this.#post(messages),
      soon: (task) => void setImmediate(task),
    });
    this.#streams.handleStream(linkQuery, ({ level, request }) => {
      threadWatch.begin('(a query for another dnode)', clock.monotonic());
      return vnodes.query(decode(vnodeCalls.query.request, request, level));
    });
  }

  get isBusy(): boolean {
    return this.#writes.isWaiting || this.#streams.isWaiting;
  }

  /** Like `VnodeService.write`, on the other dnode. */
  write(vgId: VgId, kind: WriteKind, payload: Uint8Array): Promise<WriteResult> {
    return this.#writes.write(this.#link.dnodeId, vgId, kind, payload);
  }

  /** Like `VnodeService.query`, on the other dnode. */
  query(query: QueryRequest): ResponseStream {
    const level = this.#options.featureLevel();
    const request = encode(vnodeCalls.query.request, query, level);
    return this.#streams.stream('', linkQuery, { level, request });
  }

  onFrame(vgId: number, bytes: Uint8Array): void {
    if (vgId !== STREAM_FRAMES) return this.#writes.receive(this.#link.dnodeId, bytes);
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
  }

  #post(messages: readonly ThreadMessage[]): void {
    for (const message of messages) this.#unsent.push(...framesOfMessage(message));
    this.onSent();
  }
}
