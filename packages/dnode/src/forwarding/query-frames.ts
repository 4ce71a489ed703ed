/**
 * The frames of forwarded queries (docs/internals/protocols/transport.md). Like those of writes,
 * they travel outside any vgroup.
 */
import { ByteReader, ByteWriter } from '@tdnode/common';

/** The numbers continue those of write-frames.ts. */
export const QueryFrameKind = { query: 4, result: 5, useRpc: 6, cancel: 7 } as const;

/** Larger requests and results use RPC, so that they cannot delay replication. */
export const MAX_FORWARDED_BYTES = 64 * 1024;

/** What a frame says about one query, which is a fragment in one vgroup. */
export interface QueryEntry {
  /** The number that the coordinator's thread gave to the query. */
  readonly id: number;
  /**
   * In a `query` frame, the output of `encodeRequests`, whose requests are numbered from `id` on.
   * In a `result` frame, the batches. In a `useRpc` frame, nothing or `CONGESTED`.
   */
  readonly items: readonly Uint8Array[];
}

export interface QueryFrame {
  readonly kind: number;
  /** The feature level at which a `query` frame's requests are encoded. */
  readonly level?: number;
  /** Several only in the response to a frame with several requests. */
  readonly entries: readonly QueryEntry[];
}

/** Says that the cause of a `useRpc` is the dnode's load, not the result. Only metrics use it. */
export const CONGESTED: readonly Uint8Array[] = [new Uint8Array(0)];

/** Whether a frame is for a `QueryForwarder`. The others are for `IncomingQueries`. */
export function isResponse({ kind }: QueryFrame): boolean {
  return kind === QueryFrameKind.result || kind === QueryFrameKind.useRpc;
}

/** Sends a frame to a dnode. Returns false if the transport did not accept it. */
export type SendQueryFrame = (dnodeId: number, frame: QueryFrame) => boolean;

const writer = new ByteWriter(256);

/** The result is valid until the next call. */
export function encodeQueryFrame({ kind, level = 0, entries }: QueryFrame): Uint8Array {
  writer.reset();
  writer.u8(kind);
  writer.u8(level);
  for (const { id, items } of entries) {
    writer.f64(id);
    writer.u32(items.length);
    for (const item of items) {
      writer.u32(item.length);
      writer.bytes(item);
    }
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
  const entries: QueryEntry[] = [];
  do {
    const id = reader.f64();
    const items: Uint8Array[] = [];
    for (let left = reader.u32(); left > 0 && reader.error === undefined; left--)
      items.push(new Uint8Array(reader.bytes(reader.u32())));
    if (reader.error !== undefined || !Number.isSafeInteger(id) || id < 0) return undefined;
    entries.push({ id, items });
  } while (reader.remaining > 0);
  return { kind, level, entries };
}
