/** The layout of a journal's blocks and entries. See docs/internals/formats/journal.md. */
import { randomBytes } from 'node:crypto';
import { crc32 } from 'node:zlib';
import { padded } from '../format.ts';

/** A block begins at a multiple of this, so that a torn write cannot damage an earlier one. */
export const PAGE_BYTES = 4096;

const ID_BYTES = 16;
const BLOCK_MAGIC = Buffer.from('TDNDJNL1');
const BlockField = { length: 24, crc: 28, entries: 32 } as const;
const EntryField = {
  length: 0,
  keyLength: 4,
  thread: 6,
  segment: 8,
  position: 16,
  key: 24,
} as const;

const ZEROS = new Uint8Array(PAGE_BYTES);

/** Records of a WAL, and where they belong. */
export interface Entry {
  readonly thread: number;
  /** The path of the WAL's key, within the data folder. */
  readonly key: string;
  /** The first version of the segment. */
  readonly segment: number;
  readonly position: number;
  readonly records: Uint8Array;
}

/** The folder of the journal's files. */
export function journalFolder(dataDir: string): string {
  return `${dataDir}/journal`;
}

/**
 * Returns the id of a new journal, which begins the names of its files and each of its blocks. Nobody
 * can guess it, so a user's string that is left of an overwritten block never passes for a block.
 */
export function newJournalId(): string {
  return randomBytes(ID_BYTES).toString('hex');
}

/** The name of the file for the laps of one parity. */
export function journalFileName(id: string, parity: number): string {
  return `${id}.${parity}`;
}

/** The first bytes of each block in the file with this name. */
export function blockSignature(fileName: string): Buffer {
  return Buffer.concat([BLOCK_MAGIC, Buffer.from(fileName.slice(0, 2 * ID_BYTES), 'hex')]);
}

/** The header of one WAL's entries, which is filled in again for each. */
export class EntryHeader {
  readonly bytes: Buffer;

  constructor(thread: number, key: string) {
    const keyLength = Buffer.byteLength(key);
    this.bytes = Buffer.alloc(EntryField.key + padded(keyLength));
    this.bytes.writeUInt16LE(keyLength, EntryField.keyLength);
    this.bytes.writeUInt16LE(thread, EntryField.thread);
    this.bytes.write(key, EntryField.key);
  }

  fill(segment: number, position: number, length: number): void {
    this.bytes.writeUInt32LE(length, EntryField.length);
    this.bytes.writeDoubleLE(segment, EntryField.segment);
    this.bytes.writeDoubleLE(position, EntryField.position);
  }
}

/** An encoded block. */
export interface Block {
  readonly parts: readonly Uint8Array[];
  readonly bytes: number;
}

/** Encodes a block without copying `entries`, which may be cut at any byte. */
export function blockOf(signature: Uint8Array, entries: readonly Uint8Array[]): Block {
  let length = 0;
  let crc = 0;
  for (const part of entries) {
    length += part.length;
    crc = crc32(part, crc);
  }
  const header = Buffer.allocUnsafe(BlockField.entries);
  header.set(signature);
  header.writeUInt32LE(length, BlockField.length);
  header.writeUInt32LE(crc, BlockField.crc);
  const bytes = blockBytes(length);
  return { parts: [header, ...entries, ZEROS.subarray(0, bytes - header.length - length)], bytes };
}

function blockBytes(entriesLength: number): number {
  return Math.ceil((BlockField.entries + entriesLength) / PAGE_BYTES) * PAGE_BYTES;
}

/** The entries of all intact blocks in a journal's file. */
export function* entriesIn(file: Uint8Array, signature: Buffer): Generator<Entry, void> {
  const bytes = Buffer.from(file.buffer, file.byteOffset, file.length);
  for (let at = 0; at < bytes.length;) {
    const entries = intactEntries(bytes.subarray(at), signature);
    if (entries !== undefined) yield* decodeEntries(entries);
    // Other pages are a torn block, or the rest of one from an earlier lap.
    at += entries === undefined ? PAGE_BYTES : blockBytes(entries.length);
  }
}

function intactEntries(block: Buffer, signature: Buffer): Buffer | undefined {
  if (block.length < BlockField.entries) return undefined;
  if (!signature.equals(block.subarray(0, BlockField.length))) return undefined;
  const end = BlockField.entries + block.readUInt32LE(BlockField.length);
  if (end > block.length) return undefined;
  const entries = block.subarray(BlockField.entries, end);
  return crc32(entries) === block.readUInt32LE(BlockField.crc) ? entries : undefined;
}

function* decodeEntries(bytes: Buffer): Generator<Entry, void> {
  for (let at = 0; at < bytes.length;) {
    const keyAt = at + EntryField.key;
    const keyLength = bytes.readUInt16LE(at + EntryField.keyLength);
    const recordsAt = keyAt + padded(keyLength);
    const end = recordsAt + bytes.readUInt32LE(at + EntryField.length);
    yield {
      thread: bytes.readUInt16LE(at + EntryField.thread),
      key: bytes.toString('utf8', keyAt, keyAt + keyLength),
      segment: bytes.readDoubleLE(at + EntryField.segment),
      position: bytes.readDoubleLE(at + EntryField.position),
      records: bytes.subarray(recordsAt, end),
    };
    at = end;
  }
}
