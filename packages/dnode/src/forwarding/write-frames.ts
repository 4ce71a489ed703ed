/**
 * The frames of forwarded writes, which the replication transport carries outside any vgroup
 * (docs/internals/protocols/transport.md). All fields are little-endian. The sender chooses the
 * request ids and never reuses one on a connection.
 */
import { decode, encode } from '@tdnode/codec';
import { ByteReader, ByteWriter, type VgId } from '@tdnode/common';
import {
  errorOf,
  failureOf,
  failureShape,
  type WriteKind,
  type WriteResult,
} from '@tdnode/contracts';

/** The vgroup id of frames that are addressed to the dnode itself. */
export const NO_VGROUP = 0;

const FrameKind = { write: 1, written: 2, failed: 3 } as const;
const KINDS: readonly WriteKind[] = ['submit', 'change', 'digest'];

/** Size of a write frame's header; a multiple of 8, to keep the payload aligned. */
const WRITE_HEADER_BYTES = 16;

/** A decoded frame. */
export type WriteFrame =
  | {
      readonly kind: 'write';
      readonly request: number;
      readonly vgId: VgId;
      readonly type: WriteKind;
      /** A view into the frame. */
      readonly payload: Uint8Array;
    }
  | { readonly kind: 'written'; readonly request: number; readonly result: WriteResult }
  | { readonly kind: 'failed'; readonly request: number; readonly error: Error };

const writer = new ByteWriter();

/** Encodes the header that precedes a write's payload. Like the responses, it is valid until the next is encoded. */
export function writeFrameHeader(request: number, vgId: VgId, type: WriteKind): Uint8Array {
  writer.reset();
  writer.u8(FrameKind.write);
  writer.u8(KINDS.indexOf(type));
  writer.u16(0);
  writer.u32(vgId);
  writer.f64(request);
  return writer.view();
}

/** Encodes the response to a successful write. */
export function writtenFrame(request: number, { version, discarded }: WriteResult): Uint8Array {
  writer.reset();
  writer.u8(FrameKind.written);
  writer.align(8);
  writer.f64(request);
  writer.f64(version);
  if (discarded !== undefined) writer.f64(discarded);
  return writer.view();
}

/** Encodes the response to a failed write. */
export function failedFrame(request: number, error: unknown): Uint8Array {
  writer.reset();
  writer.u8(FrameKind.failed);
  writer.align(8);
  writer.f64(request);
  writer.bytes(encode(failureShape, failureOf(error)));
  return writer.view();
}

/**
 * Decodes a frame. Returns undefined if it is truncated or of an unknown kind. Throws TaosError if
 * the error in a `failed` frame cannot be decoded.
 */
export function readWriteFrame(frame: Uint8Array): WriteFrame | undefined {
  const reader = new ByteReader(frame);
  const kind = reader.u8();
  const type = KINDS[reader.u8()];
  reader.u16();
  const vgId = reader.u32() as VgId;
  const request = reader.f64();
  if (reader.error !== undefined) return undefined;
  switch (kind) {
    case FrameKind.write:
      if (type === undefined) return undefined;
      return { kind: 'write', request, vgId, type, payload: frame.subarray(WRITE_HEADER_BYTES) };
    case FrameKind.written: {
      const version = reader.f64();
      const result = reader.remaining > 0 ? { version, discarded: reader.f64() } : { version };
      return reader.error === undefined ? { kind: 'written', request, result } : undefined;
    }
    case FrameKind.failed: {
      const failure = decode(failureShape, reader.bytes(reader.remaining));
      return { kind: 'failed', request, error: errorOf(failure) };
    }
    default:
      return undefined;
  }
}
