/**
 * A streamed answer: frames leave as the reader takes them, and what makes them is cancelled when it goes away
 * or takes nothing for two minutes. An error behind the first frame is a failure frame; a stream that ends
 * without `end` or `failure` broke.
 */
import type { ServerResponse } from 'node:http';
import { encode } from '@tdnode/codec';
import { failureOf, failureShape, type ResponseStream } from '@tdnode/contracts';
import type { MessageTags } from '../auth/message-tags.ts';
import { STALLED_READER_MS } from '../limits/limits.ts';
import { FrameKind, frameHeader } from '../wire/stream-frame.ts';

/** What a stream has besides items. */
export interface StreamParts {
  /** The first frame. */
  readonly head?: Uint8Array;
  /** Each frame is followed by its tag. */
  readonly tags?: MessageTags;
}

/** Sends all items; resolves when the answer ended, also when it broke. */
export async function sendStream(
  response: ServerResponse,
  items: ResponseStream,
  { head, tags }: StreamParts = {},
): Promise<void> {
  const sendFrame = (kind: FrameKind, payload: Uint8Array): Promise<void> =>
    writeFrame(response, kind, payload, tags);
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
  tags: MessageTags | undefined,
): Promise<void> {
  if (response.destroyed) return;
  const header = frameHeader(kind, payload.length);
  // The socket is corked, not the response: from Node.js 22 on, a corked response has a buffer of its own and can
  // return false from write() although the socket never fills, so that no `drain` follows.
  const { socket } = response;
  socket?.cork();
  response.write(header);
  let hasRoom = response.write(payload);
  if (tags !== undefined) hasRoom = response.write(tags.next(header, payload));
  socket?.uncork();
  if (!hasRoom) await roomIn(response);
}

/** Resolves when the socket takes more, or closed. */
function roomIn(response: ServerResponse): Promise<void> {
  return new Promise((resolve) => {
    const timer = setTimeout(() => response.destroy(), STALLED_READER_MS);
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
