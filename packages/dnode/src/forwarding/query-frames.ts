/**
 * The frames of forwarded queries (docs/internals/protocols/transport.md). Like those of writes,
 * they travel outside any vgroup. They exist since `Level.forwardedQueries`.
 */
import { ByteReader, ByteWriter } from '@tdnode/common';

/** The numbers continue those of write-frames.ts. */
export const QueryFrameKind = { query: 4, result: 5, useRpc: 6, cancel: 7 } as const;

/** Larger requests and results use RPC, so that they cannot delay replication. */
export const MAX_FORWARDED_BYTES = 64 * 1024;

export interface QueryFrame {
  readonly kind: number;
  /** The number that the coordinator's dnode gave to the query. */
  readonly id: number;
  /** The feature level at which a `query` frame's request is encoded. */
  readonly level?: number;
  /** The request of a `query` frame, or the batches of a `result` frame. */
  readonly items?: readonly Uint8Array[];
}

/** Sends a frame to a dnode. Returns false if the transport did not accept it. */
export type SendQueryFrame = (dnodeId: number, frame: QueryFrame) => boolean;

const writer = new ByteWriter(256);

/** The result is valid until the next call. */
export function encodeQueryFrame({ kind, id, level = 0, items = [] }: QueryFrame): Uint8Array {
  writer.reset();
  writer.u8(kind);
  writer.u8(level);
  writer.f64(id);
  writer.u32(items.length);
  for (const item of items) {
    writer.u32(item.length);
    writer.bytes(item);
  }
  return writer.view();
}

/** Returns undefined if the frame is truncated or of another kind. Each item gets its own buffer. */
export function readQueryFrame(bytes: Uint8Array): Required<QueryFrame> | undefined {
  const kind = bytes[0] ?? 0;
  if (kind < QueryFrameKind.query || kind > QueryFrameKind.cancel) return undefined;
  const reader = new ByteReader(bytes);
  reader.skip(1);
  const level = reader.u8();
  const id = reader.f64();
  const items: Uint8Array[] = [];
  for (let left = reader.u32(); left > 0 && reader.error === undefined; left--)
    items.push(new Uint8Array(reader.bytes(reader.u32())));
  const isValid = reader.error === undefined && Number.isSafeInteger(id) && id >= 0;
  return isValid ? { kind, id, level, items } : undefined;
}
