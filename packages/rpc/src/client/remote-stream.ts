/**
 * The reader's end of a streamed answer. Bytes are taken from the socket only as items are asked for, so the
 * sender waits for the reader; leaving the loop, or `cancel`, closes the socket, which cancels the other end.
 */
import { decode, malformed } from '@tdnode/codec';
import { ErrorCode, TaosError } from '@tdnode/common';
import { NetworkError, errorOf, failureShape, type ResponseStream } from '@tdnode/contracts';
import type { MessageTags } from '../auth/message-tags.ts';
import { MAX_STREAM_FRAME_BYTES } from '../limits/limits.ts';
import { FrameKind, FrameReader, type Frame } from '../wire/stream-frame.ts';
import { networkFailure } from './network-failure.ts';

/** An answer that has begun. */
export interface OpenedStream {
  readonly body: AsyncIterable<Uint8Array>;
  /** Of its frames; undefined: they have none. */
  readonly tags: MessageTags | undefined;
}

/** See the head of this file. */
export class RemoteStream implements ResponseStream {
  readonly #endPoint: string;
  readonly #opening: Promise<OpenedStream>;
  readonly #controller: { abort(): void };
  #isCancelled = false;

  constructor(endPoint: string, opening: Promise<OpenedStream>, controller: { abort(): void }) {
    this.#endPoint = endPoint;
    this.#opening = opening;
    this.#controller = controller;
    opening.catch(() => undefined); // the reader gets it
  }

  cancel(): void {
    this.#isCancelled = true;
    this.#controller.abort();
  }

  async *[Symbol.asyncIterator](): AsyncGenerator<Uint8Array> {
    try {
      const { body, tags } = await this.#opening;
      for await (const frame of framesOf(body, tags)) {
        if (frame.kind === FrameKind.end) return;
        if (frame.kind !== FrameKind.item) throw malformed(`a frame of kind ${frame.kind}`);
        yield frame.payload;
      }
    } catch (error) {
      if (this.#isCancelled) return;
      throw error instanceof TaosError ? error : networkFailure(this.#endPoint, error);
    } finally {
      this.cancel();
    }
  }
}

/** Whole frames up to `end`, that one too; a failure frame, and an end without one, throw. */
export async function* framesOf(
  body: AsyncIterable<Uint8Array>,
  tags?: MessageTags,
): AsyncGenerator<Frame> {
  const reader = new FrameReader(MAX_STREAM_FRAME_BYTES, tags);
  for await (const piece of body) {
    for (const frame of reader.feed(piece)) {
      if (frame.kind === FrameKind.failure) throw errorOf(decode(failureShape, frame.payload));
      yield frame;
      if (frame.kind === FrameKind.end) return;
    }
  }
  throw new NetworkError(ErrorCode.RPC_NETWORK_UNAVAIL, true, 'the response was truncated');
}
