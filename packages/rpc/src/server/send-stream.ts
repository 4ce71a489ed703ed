import type { ServerResponse } from 'node:http';
import { encode } from '@tdnode/codec';
import { failureOf, failureShape, type ResponseStream } from '@tdnode/contracts';
import type { MessageTags } from '../auth/message-tags.ts';
import { STALLED_READER_MS } from '../limits/limits.ts';
import { FrameKind, frameHeader } from '../wire/stream-frame.ts';

/** The optional parts of a stream. */
export interface StreamParts {
  /** The payload of a header frame that precedes the items. */
  readonly head?: Uint8Array;
  /** If set, each frame is followed by its authentication tag. */
  readonly tags?: MessageTags;
  /**
   * Whether the reader may stall for as long as it stays connected. The owner of the server must
   * then detect a lost host itself, and end its calls.
   */
  readonly mayPause?: boolean;
}

/**
 * Sends `items` as a streamed response, under back-pressure. The source is cancelled if the reader
 * disconnects or stalls for `STALLED_READER_MS`. An error from the source is sent as a failure
 * frame; a stream that ends without `end` or `failure` is broken. Resolves when the response has
 * ended, successfully or not.
 */
export async function sendStream(
  response: ServerResponse,
  items: ResponseStream,
  parts: StreamParts = {},
): Promise<void> {
  const { head } = parts;
  const sendFrame = (kind: FrameKind, payload: Uint8Array): Promise<void> =>
    writeFrame(response, kind, payload, parts);
  const onClose = (): void => items.cancel();
  response.once('close', onClose);
  try {
    if (head !== undefined) await sendFrame(FrameKind.head, head);
    for await (const item of items) {
      if (response.destroyed) return;
      await sendFrame(FrameKind.item, item);
    }
    await sendFrame(FrameKind.end, new Uint8Array(0));
  } catch (error) {
    if (!response.destroyed) {
      await sendFrame(FrameKind.failure, encode(failureShape, failureOf(error)));
    }
  } finally {
    response.off('close', onClose);
    response.end();
  }
}

async function writeFrame(
  response: ServerResponse,
  kind: FrameKind,
  payload: Uint8Array,
  { tags, mayPause = false }: StreamParts,
): Promise<void> {
  if (response.destroyed) return;
  const header = frameHeader(kind, payload.length);
  // The socket is corked, not the response: a corked response has a buffer of its own and can
  // return false from write() although the socket never fills, so that no `drain` follows.
  const { socket } = response;
  socket?.cork();
  response.write(header);
  let canWriteMore = response.write(payload);
  if (tags !== undefined) canWriteMore = response.write(tags.next(header, payload));
  socket?.uncork();
  if (!canWriteMore) await waitForDrain(response, mayPause);
}

/** Resolves when the socket drains or closes. Destroys the response if the reader stalls. */
function waitForDrain(response: ServerResponse, mayPause: boolean): Promise<void> {
  return new Promise((resolve) => {
    const timer = mayPause ? undefined : setTimeout(() => response.destroy(), STALLED_READER_MS);
    const done = (): void => {
      clearTimeout(timer);
      response.off('drain', done);
      response.off('close', done);
      resolve();
    };
    response.once('drain', done);
    response.once('close', done);
  });
}
