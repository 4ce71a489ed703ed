/**
 * The messages of streams on a connection between HTTP workers (docs/internals/protocols/transport.md).
 * A long message is cut into several frames, between which forwarded writes can pass.
 */
import { blob, count, malformed, struct } from '@tdnode/codec';
import { ByteReader, ByteWriter } from '@tdnode/common';
import { stream } from '@tdnode/contracts';
import { MAX_STREAM_FRAME_BYTES, type ThreadMessage } from '@tdnode/rpc';

/** The vgroup id of these frames. */
export const STREAM_FRAMES = 1;

/** The only stream. It holds a request of `vnode.query`, encoded at `level`. */
export const linkQuery = stream({
  name: 'link.query',
  request: struct({ level: count, request: blob(MAX_STREAM_FRAME_BYTES) }),
  isIdempotent: true,
});

/** `piece` is a part of the bytes of the next message. */
const KINDS = ['piece', 'open', 'cancel', 'taken', 'item', 'end', 'failure'] as const;
const PIECE_BYTES = 256 * 1024;
const HEADER_BYTES = 16;
const NO_BYTES = new Uint8Array(0);

/** Returns the frames of a message, each as its parts. They refer to the message's bytes. */
export function framesOfMessage(message: ThreadMessage): Uint8Array[][] {
  const frames: Uint8Array[][] = [];
  let rest = 'bytes' in message ? message.bytes : NO_BYTES;
  for (; rest.length > PIECE_BYTES; rest = rest.subarray(PIECE_BYTES))
    frames.push([header('piece', message.id, 0), rest.subarray(0, PIECE_BYTES)]);
  frames.push([header(message.kind, message.id, 'count' in message ? message.count : 0), rest]);
  return frames;
}

function header(kind: ThreadMessage['kind'] | 'piece', id: number, credit: number): Uint8Array {
  const writer = new ByteWriter(HEADER_BYTES);
  writer.u32((KINDS as readonly string[]).indexOf(kind));
  writer.u32(credit);
  writer.f64(id);
  return writer.view();
}

/** Reassembles the messages of one connection. */
export class StreamFrameReader {
  #pieces: Uint8Array[] = [];
  #length = 0;

  /** Returns the message that a frame completes, in its own buffer. Throws TaosError. */
  read(frame: Uint8Array): ThreadMessage | undefined {
    const reader = new ByteReader(frame);
    const kind = KINDS[reader.u32()];
    const credit = reader.u32();
    const id = reader.f64();
    const piece = frame.subarray(HEADER_BYTES);
    this.#length += piece.length;
    if (kind === undefined || reader.error !== undefined || this.#length > MAX_STREAM_FRAME_BYTES)
      throw malformed('a frame of a stream');
    this.#pieces.push(piece);
    if (kind === 'piece') return undefined;
    const bytes = this.#join();
    if (kind === 'open') return { kind, id, name: linkQuery.name, bytes };
    if (kind === 'taken') return { kind, id, count: credit };
    return kind === 'cancel' ? { kind, id } : { kind, id, bytes };
  }

  #join(): Uint8Array {
    const bytes = new Uint8Array(this.#length);
    let at = 0;
    for (const piece of this.#pieces) {
      bytes.set(piece, at);
      at += piece.length;
    }
    this.#pieces = [];
    this.#length = 0;
    return bytes;
  }
}
