/**
 * Frames between replicas: a message, padded to a multiple of 8, followed in an append by its
 * records in WAL format. See docs/internals/protocols/sync.md. Kinds from `FIRST_SNAPSHOT_KIND` on
 * are defined in `../snapshot`.
 */
import { ByteReader, ByteWriter, dnodeOf } from '@tdnode/common';
import { DamagedRecordError } from '@tdnode/wal';
import type { ReplicaId } from '../core/types.ts';
import { decodeMessage, encodeMessage } from '../messages/codec.ts';
import type { Message } from '../messages/message.ts';
import { encodePledge, type Pledge } from '../messages/pledge.ts';
import { checkRecords, type ReplicaLog } from './replica-log.ts';

/**
 * Frame kinds from this one on belong to snapshot transfers and to refills, which restore damaged
 * files from another replica.
 */
const FIRST_SNAPSHOT_KIND = 64;

/** The offset of the kind byte in a frame. */
export const KIND_OFFSET = 4;

/** A decoded frame for the core. */
export interface ReplicaFrame {
  readonly message: Message;
  /** The records of an append, 8-byte aligned in their buffer. */
  readonly records: Uint8Array<ArrayBuffer>;
}

/** Whether the frame belongs to a snapshot transfer or a refill. */
export function isSnapshotFrame(frame: Uint8Array): boolean {
  return (frame[KIND_OFFSET] ?? 0) >= FIRST_SNAPSHOT_KIND;
}

/** The scratch buffer in which each message is encoded. */
const writer = new ByteWriter(256);

/** Encodes a message with its padding, without records. */
export function encodeFrameHead(vgId: number, message: Message): Uint8Array<ArrayBuffer> {
  writeFrameHead(vgId, message);
  return writer.copy();
}

function writeFrameHead(vgId: number, message: Message): void {
  writer.reset();
  encodeMessage(writer, vgId, message);
  writer.align(8);
}

/** Encodes a pledge, to be sent after the start of a frame that was encoded without one. */
export function encodeFramePledge(pledge: Pledge): Uint8Array<ArrayBuffer> {
  writer.reset();
  encodePledge(writer, pledge);
  return writer.copy();
}

/**
 * Returns the parts of a frame, including an append's records. They are valid until the next frame
 * is encoded. Returns undefined if a record is damaged on disk; the frame then counts as lost, and
 * `WalDamageHandler` deals with the damage.
 */
export function frameParts(
  vgId: number,
  message: Message,
  log: Pick<ReplicaLog, 'bytes'>,
): readonly Uint8Array[] | undefined {
  writeFrameHead(vgId, message);
  const head = writer.view();
  if (message.kind !== 'append' || message.prevVersion === message.lastVersion) return [head];
  try {
    return [head, ...log.bytes(message.prevVersion + 1, message.lastVersion)];
  } catch (error) {
    if (error instanceof DamagedRecordError) return undefined;
    throw error;
  }
}

/**
 * Decodes a frame. Returns undefined if it is malformed or of another vgroup. The records are
 * copied only if they are misaligned.
 */
export function readFrame(frame: Uint8Array<ArrayBuffer>, vgId: number): ReplicaFrame | undefined {
  const reader = new ByteReader(frame);
  const decoded = decodeMessage(reader);
  if (decoded === undefined || decoded.vgId !== vgId) return undefined;
  const at = (reader.offset + 7) & ~7;
  const rest = frame.subarray(Math.min(at, frame.length));
  const records = rest.byteOffset % 8 === 0 ? rest : new Uint8Array(rest);
  return { message: decoded.message, records };
}

/**
 * Decodes and validates a frame for replica `id`. Returns an error message if it is invalid, or
 * undefined if it is addressed to another incarnation on this dnode and should be dropped silently.
 */
export function checkedFrame(
  frame: Uint8Array<ArrayBuffer>,
  { vgId, id }: { readonly vgId: number; readonly id: ReplicaId },
): ReplicaFrame | string | undefined {
  const read = readFrame(frame, vgId);
  if (read === undefined) return 'not a message of this vgroup';
  const { message, records } = read;
  if (message.to !== id)
    return dnodeOf(message.to) === dnodeOf(id) ? undefined : `for replica ${message.to}`;
  if (message.kind !== 'append') return read;
  return checkRecords(records, message.prevVersion + 1, message.lastVersion) ?? read;
}
