/**
 * What a replica must not forget besides its log: docs/format/replica.md. Term and vote, and *anchors*: terms
 * and configs of versions that the log may no longer hold, because they are in files.
 *
 * Invariants: anchors ascend by version; the first one is where the log's own knowledge begins. The file has two copies
 * of the state, written in place one after the other, each fsynced, the newest one last: so the newest is always whole, also
 * where a write before has failed half-way, and a full disk, which takes no new file, still takes a term and a vote.
 */
import { crc32 } from 'node:zlib';
import { ByteReader, ByteWriter, CorruptionError, type FileSystem } from '@tdnode/common';
import { decodeConfig, encodeConfig } from '../core/config-codec.ts';
import type { ConfigAt, HardState, ReplicaId } from '../core/types.ts';

/** A version, the term it was written under, and the config in force there. */
export interface Anchor {
  readonly version: number;
  readonly term: number;
  readonly config: ConfigAt;
}

/** See the head of this file. */
export interface ReplicaState {
  /** Whose state this is; 0: written before copies had lives, by life 0 of the dnode that has it. */
  readonly owner: ReplicaId;
  readonly hardState: HardState;
  /** Never empty. */
  readonly anchors: readonly Anchor[];
  /** No record in the last snapshot that was received has a later write time. Omitted: there was none. */
  readonly snapshotTime?: number;
}

/** Name of the file in the replica's folder. */
export const STATE_FILE = 'replica';

const MAGIC = 0x52_44_4e_54;
const FORMAT_VERSION = 2;
/** The same with one more field at the end, a term that release 0.1.0 needed after a power cut. Read only; the field is ignored. */
const FLOOR_FORMAT_VERSION = 3;
/** One copy a file, replaced by another file; the checksum begins later. Read only. */
const OLD_FORMAT_VERSION = 1;
const OLD_BODY_OFFSET = 16;
/** A copy has a page of its own, so that no write touches both. */
const COPY_BYTES = 4096;
const COPIES = 2;
/** Where a copy's checksummed bytes begin. */
const CHECKED_OFFSET = 12;

interface Copy {
  readonly state: ReplicaState;
  /** Grows with every change. */
  readonly sequence: number;
  /** Where in the file it stands. */
  readonly at: number;
}

/** The state in `folder`; undefined when there is none yet. Throws CorruptionError when no copy is sound. */
export function loadState(fs: FileSystem, folder: string): ReplicaState | undefined {
  const path = `${folder}/${STATE_FILE}`;
  if (!fs.exists(path)) return undefined;
  // The process before may have been killed between a write and its sync: what is read is on the disk from now on.
  const handle = fs.open(path, 'write');
  try {
    handle.sync();
  } finally {
    handle.close();
  }
  const newest = newestCopy(path, fs.readFile(path));
  if (newest instanceof CorruptionError) throw newest;
  return newest.state;
}

/** Whether there is a state file with fewer than two sound copies. A sound file of format 1 has one and does not count. */
export function hasCorruptCopy(fs: FileSystem, folder: string): boolean {
  const path = `${folder}/${STATE_FILE}`;
  if (!fs.exists(path)) return false;
  const bytes = fs.readFile(path);
  const places = bytes.length < COPY_BYTES ? [0] : [0, COPY_BYTES];
  return places.some(
    (at) => readCopy(path, bytes.subarray(at, at + COPY_BYTES), at) instanceof CorruptionError,
  );
}

/** Replaces the state in `folder`; it is on the disk when this returns. */
export function saveState(fs: FileSystem, folder: string, state: ReplicaState): void {
  const path = `${folder}/${STATE_FILE}`;
  const bytes = fs.exists(path) ? fs.readFile(path) : new Uint8Array(0);
  const newest = bytes.length === COPIES * COPY_BYTES ? newestCopy(path, bytes) : undefined;
  if (newest === undefined || newest instanceof CorruptionError) {
    createFile(fs, folder, state);
    return;
  }
  const copy = encodeState(state, newest.sequence + 1);
  const other = newest.at === 0 ? COPY_BYTES : 0;
  const handle = fs.open(path, 'write');
  try {
    for (const at of [other, newest.at]) {
      handle.write(copy, at);
      handle.sync();
    }
  } finally {
    handle.close();
  }
}

function createFile(fs: FileSystem, folder: string, state: ReplicaState): void {
  const path = `${folder}/${STATE_FILE}`;
  const copy = encodeState(state, 1);
  const handle = fs.open(`${path}.new`, 'create');
  try {
    for (let i = 0; i < COPIES; i++) handle.write(copy, i * COPY_BYTES);
    handle.sync();
  } finally {
    handle.close();
  }
  fs.rename(`${path}.new`, path);
  fs.syncFolder(folder);
}

/** The newest sound copy; what is wrong with the first one when there is none. */
function newestCopy(path: string, bytes: Uint8Array): Copy | CorruptionError {
  let newest: Copy | undefined;
  let failure: CorruptionError | undefined;
  for (let at = 0; at < Math.max(1, bytes.length); at += COPY_BYTES) {
    const copy = readCopy(path, bytes.subarray(at, at + COPY_BYTES), at);
    if (copy instanceof CorruptionError) failure ??= copy;
    else if (newest === undefined || copy.sequence > newest.sequence) newest = copy;
  }
  return newest ?? failure!;
}

function readCopy(path: string, bytes: Uint8Array, at: number): Copy | CorruptionError {
  const reader = new ByteReader(bytes);
  const magic = reader.u32();
  const format = reader.u32();
  const crc = reader.u32();
  const owner = reader.u32();
  if (reader.error !== undefined || magic !== MAGIC)
    return new CorruptionError(path, at, 'not the state of a replica');
  if (format < OLD_FORMAT_VERSION || format > FLOOR_FORMAT_VERSION)
    return new CorruptionError(
      path,
      at + 4,
      `format ${format}, this build supports ${FLOOR_FORMAT_VERSION}`,
    );
  const isOld = format === OLD_FORMAT_VERSION;
  if (crc !== crc32(bytes.subarray(isOld ? OLD_BODY_OFFSET : CHECKED_OFFSET)))
    return new CorruptionError(path, at + 8, 'checksum mismatch');
  const sequence = isOld ? 0 : reader.f64();
  const hardState = { term: reader.f64(), votedFor: reader.i32() };
  const anchors = Array.from({ length: reader.u8() }, () => readAnchor(reader));
  const snapshotTime = format === FORMAT_VERSION ? reader.f64() : 0;
  if (reader.error !== undefined || anchors.length === 0)
    return new CorruptionError(path, at + reader.offset, reader.error ?? 'no snapshot metadata');
  const state = { owner, hardState, anchors, ...(snapshotTime === 0 ? {} : { snapshotTime }) };
  return { state, sequence, at };
}

/** One copy, filled up with zeros. */
export function encodeState(
  { owner, hardState, anchors, snapshotTime = 0 }: ReplicaState,
  sequence: number,
): Uint8Array {
  const body = new ByteWriter(COPY_BYTES);
  body.u32(owner);
  body.f64(sequence);
  body.f64(hardState.term);
  body.i32(hardState.votedFor);
  body.u8(anchors.length);
  for (const anchor of anchors) writeAnchor(body, anchor);
  body.f64(snapshotTime);
  const copy = new Uint8Array(COPY_BYTES);
  copy.set(body.view(), CHECKED_OFFSET);
  const head = new ByteWriter(CHECKED_OFFSET);
  head.u32(MAGIC);
  head.u32(FORMAT_VERSION);
  head.u32(crc32(copy.subarray(CHECKED_OFFSET)));
  copy.set(head.view());
  return copy;
}

/** Version f64, term f64, then the config's version f64 and the config. */
export function writeAnchor(writer: ByteWriter, { version, term, config }: Anchor): void {
  writer.f64(version);
  writer.f64(term);
  writer.f64(config.version);
  encodeConfig(writer, config.config);
}

/** What `writeAnchor` wrote; look at `reader.error` afterwards. */
export function readAnchor(reader: ByteReader): Anchor {
  const version = reader.f64();
  const term = reader.f64();
  return { version, term, config: { version: reader.f64(), config: decodeConfig(reader) } };
}
