import { decode, malformed } from '@tdnode/codec';
import { ErrorCode, TaosError } from '@tdnode/common';
import { NetworkError, errorOf, failureShape, type ResponseStream } from '@tdnode/contracts';
import type { MessageTags } from '../auth/message-tags.ts';
import { MAX_STREAM_FRAME_BYTES } from '../limits/limits.ts';
import { FrameKind, FrameReader, type Frame } from '../wire/stream-frame.ts';
import { networkFailure } from './network-failure.ts';

/** A streamed response whose headers have arrived. */
export interface OpenedStream {
  readonly body: AsyncIterable<Uint8Array>;
  /** Verifies each frame's authentication tag; undefined with TLS, where frames carry no tags. */
  readonly tags: MessageTags | undefined;
}

/**
 * The reading end of a streamed response. Bytes are read from the socket only as items are
 * consumed, which applies back-pressure to the sender. Leaving the loop or calling `cancel` closes
 * the socket, which cancels the sender.
 */
export class RemoteStream implements ResponseStream {
  readonly #endPoint: string;
  readonly #opening: Promise<OpenedStream>;
  readonly #controller: { abort(): void };
  #isCancelled = false;

  constructor(endPoint: string, opening: Promise<OpenedStream>, controller: { abort(): void }) {
    this.#endPoint = endPoint;
    this.#opening = opening;
    this.#controller = controller;
    opening.catch(() => undefined); // rethrown to the reader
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
      // A failure to open is a TaosError, so any other comes from a response that has begun.
      throw error instanceof TaosError ? error : networkFailure(this.#endPoint, error, true);
    } finally {
      this.cancel();
    }
  }
}

/**
 * Yields complete frames up to and including `end`. Throws on a failure frame, or if the body ends
 * early.
 */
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
