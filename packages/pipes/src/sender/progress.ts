/**
 * How far a pipe is. The target stores it, so that it goes back with the target's data if that is
 * dropped or restored.
 */
import { decode, encode, f64, list, maybe, string, struct, u8, type TypeOf } from '@tdnode/codec';
import {
  Level,
  positionsOf,
  storedFeedOffsets,
  tableCursor,
  type FeedOffsets,
  type TableCursor,
  type TransferDefinition,
} from '@tdnode/contracts';

const VERSION = 1;
/** With more pending tables than this, the next run compares all. */
const PENDING_MAX = 200;

/** Precedes all tables. */
export const FIRST_TABLE: TableCursor = { schemaUid: 0, uid: 0 };

const progress = struct({
  /** The target has all changes before these, except those of the tables below. */
  offsets: storedFeedOffsets,
  /** The tables after it are yet to be compared; undefined if none is. */
  cursor: maybe(tableCursor),
  /** Further tables and supertables that must be compared. */
  pending: list(string),
});
export type Progress = TypeOf<typeof progress>;

const stored = struct({ version: u8, uid: f64, created: f64, progress });

type Pipe = Pick<TransferDefinition, 'uid' | 'created'>;

/** The bytes for the target. */
export function encodeProgress({ uid, created }: Pipe, value: Progress): Uint8Array {
  const bounded =
    value.pending.length > PENDING_MAX ? { ...value, cursor: FIRST_TABLE, pending: [] } : value;
  return encode(stored, { version: VERSION, uid, created, progress: bounded }, Level.pipes);
}

/** Returns undefined if the bytes are empty, or from an earlier pipe of the same name. */
export function decodeProgress({ uid, created }: Pipe, bytes: Uint8Array): Progress | undefined {
  if (bytes[0] !== VERSION) return undefined;
  const found = decode(stored, bytes, Level.pipes);
  return found.uid === uid && found.created === created ? found.progress : undefined;
}

/** Returns the vgroups in which `offsets` lie before `goal`, each with the write time of its last copied record, or 0. */
export function behind(offsets: FeedOffsets, goal: FeedOffsets): Map<number, number> {
  const positions = positionsOf(offsets);
  return new Map(
    goal
      .filter(([vgId, end]) => (positions.get(vgId)?.offset ?? 0) < end)
      .map(([vgId]) => [vgId, positions.get(vgId)?.history?.time ?? 0]),
  );
}
