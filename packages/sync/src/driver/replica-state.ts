/**
 * The replica's state file (docs/internals/formats/replica.md): the term, the vote, and snapshot
 * metadata for flushed versions that the log may no longer contain.
 *
 * The file has two copies of the state. They are overwritten in place and synced one after the
 * other, the newest copy last. An intact copy therefore survives even consecutive torn writes, and
 * a term and vote can be saved on a full disk.
 */
import { crc32 } from 'node:zlib';
import { ByteReader, ByteWriter, CorruptionError, type FileSystem } from '@tdnode/common';
import { decodeConfig, encodeConfig } from '../core/config-codec.ts';
import type { ConfigAt, HardState, ReplicaId } from '../core/types.ts';

/**
 * Raft's snapshot metadata: the last included version, its term, and the config in effect there.
 */
export interface SnapshotMeta {
  readonly version: number;
  readonly term: number;
  readonly config: ConfigAt;
}

/** A replica's persistent state besides its log. */
export interface ReplicaState {
  /**
   * The id of the replica that the file belongs to. 0 in files that predate incarnations, meaning
   * incarnation 0 of the local dnode.
   */
  readonly owner: ReplicaId;
  readonly hardState: HardState;
  /** Sorted by version and never empty. The first describes the start of the log. */
  readonly snapshotMetas: readonly SnapshotMeta[];
  /**
   * An upper bound on the times at which the leader logged the writes in the last received
   * snapshot, in ms since 1970. Later WAL records never get an earlier time. Omitted if no snapshot
   * was received.
   */
  readonly snapshotTime?: number;
  /** Whether the WAL has lost its end, and no leader has restored it yet. See `core/cut-tail.ts`. */
  readonly hasCutTail?: boolean;
}

/** The state file's name in the replica's folder. */
export const STATE_FILE = 'replica';

const MAGIC = 0x52_44_4e_54;
const FORMAT_VERSION = 2;
/**
 * Format 2 followed by an extra term, which release 0.1.0 needed after a power failure. This format
 * is read but never written, and the extra term is ignored.
 */
const EXTRA_TERM_FORMAT_VERSION = 3;
/**
 * The format with a single copy per file, whose checksum covers the bytes from `OLD_BODY_OFFSET`
 * on. It is read but never written.
 */
const OLD_FORMAT_VERSION = 1;
const OLD_BODY_OFFSET = 16;
/** Each copy has its own page, so that no write touches both. */
const COPY_BYTES = 4096;
const COPIES = 2;
/** The offset at which a copy's checksummed bytes begin. */
const CHECKED_OFFSET = 12;
/** The flag for `hasCutTail`. */
const CUT_TAIL = 1;

interface Copy {
  readonly state: ReplicaState;
  /** Incremented with every save. */
  readonly sequence: number;
  /** The copy's offset in the file. */
  readonly at: number;
}

/**
 * Loads the state from `folder`, or returns undefined if there is no file. Throws CorruptionError
 * if no copy is intact.
 */
export function loadState(fs: FileSystem, folder: string): ReplicaState | undefined {
  const path = `${folder}/${STATE_FILE}`;
  if (!fs.exists(path)) return undefined;
  const newest = newestCopy(path, fs.readFile(path));
  if (newest instanceof CorruptionError) throw newest;
  return newest.state;
}

/**
 * Like `loadState`, but makes the state durable, so that the replica can rely on it. Its save may
 * have been interrupted, or its sync may have failed. In that case only writing it again helps.
 */
export function recoverState(fs: FileSystem, folder: string): ReplicaState | undefined {
  // The previous process may have been killed between a rename and its sync.
  fs.syncFolder(folder);
  const path = `${folder}/${STATE_FILE}`;
  if (!fs.exists(path)) return undefined;
  const bytes = fs.readFile(path);
  const newest = newestCopy(path, bytes);
  if (newest instanceof CorruptionError) throw newest;
  writeInPlace(fs, path, bytes.subarray(newest.at, newest.at + COPY_BYTES), [newest.at]);
  return newest.state;
}

/**
 * Whether the state file exists and has a corrupt copy. A file of format 1 has only one copy to
 * check.
 */
export function hasCorruptCopy(fs: FileSystem, folder: string): boolean {
  const path = `${folder}/${STATE_FILE}`;
  if (!fs.exists(path)) return false;
  const bytes = fs.readFile(path);
  const places = bytes.length < COPY_BYTES ? [0] : [0, COPY_BYTES];
  return places.some(
    (at) => readCopy(path, bytes.subarray(at, at + COPY_BYTES), at) instanceof CorruptionError,
  );
}

/**
 * Records that the WAL in `folder` is about to lose its end. This must come first, because the WAL
 * shows no sign of it afterwards. Returns false if there is no state file, as for a replica that has
 * never had a peer.
 */
export function saveCutTail(fs: FileSystem, folder: string): boolean {
  const state = loadState(fs, folder);
  if (state === undefined) return false;
  saveState(fs, folder, { ...state, hasCutTail: true });
  return true;
}

/** Undoes `saveCutTail`, because the replicas that may have the lost entries will not return. */
export function forgetCutTail(fs: FileSystem, folder: string): void {
  const state = loadState(fs, folder);
  if (state !== undefined) saveState(fs, folder, { ...state, hasCutTail: false });
}

/** Durably replaces the state in `folder`. */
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
  writeInPlace(fs, path, copy, [other, newest.at]);
}

/** Writes and syncs `copy` at each offset in turn. */
function writeInPlace(
  fs: FileSystem,
  path: string,
  copy: Uint8Array,
  offsets: readonly number[],
): void {
  const handle = fs.open(path, 'write');
  try {
    for (const at of offsets) {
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

/** Returns the newest intact copy or, if there is none, the error of the first. */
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
  if (format < OLD_FORMAT_VERSION || format > EXTRA_TERM_FORMAT_VERSION)
    return new CorruptionError(
      path,
      at + 4,
      `format ${format}, this build supports ${EXTRA_TERM_FORMAT_VERSION}`,
    );
  const isOld = format === OLD_FORMAT_VERSION;
  if (crc !== crc32(bytes.subarray(isOld ? OLD_BODY_OFFSET : CHECKED_OFFSET)))
    return new CorruptionError(path, at + 8, 'checksum mismatch');
  const sequence = isOld ? 0 : reader.f64();
  const hardState = { term: reader.f64(), votedFor: reader.i32() };
  const snapshotMetas = Array.from({ length: reader.u8() }, () => readSnapshotMeta(reader));
  const snapshotTime = format === FORMAT_VERSION ? reader.f64() : 0;
  const flags = format === FORMAT_VERSION ? reader.u8() : 0;
  if (reader.error !== undefined || snapshotMetas.length === 0)
    return new CorruptionError(path, at + reader.offset, reader.error ?? 'no snapshot metadata');
  const state = {
    owner,
    hardState,
    snapshotMetas,
    ...(snapshotTime === 0 ? {} : { snapshotTime }),
    ...((flags & CUT_TAIL) === 0 ? {} : { hasCutTail: true }),
  };
  return { state, sequence, at };
}

/** Encodes one copy, padded with zeros. */
export function encodeState(
  { owner, hardState, snapshotMetas, snapshotTime = 0, hasCutTail = false }: ReplicaState,
  sequence: number,
): Uint8Array {
  const body = new ByteWriter(COPY_BYTES);
  body.u32(owner);
  body.f64(sequence);
  body.f64(hardState.term);
  body.i32(hardState.votedFor);
  body.u8(snapshotMetas.length);
  for (const snapshotMeta of snapshotMetas) writeSnapshotMeta(body, snapshotMeta);
  body.f64(snapshotTime);
  body.u8(hasCutTail ? CUT_TAIL : 0);
  const copy = new Uint8Array(COPY_BYTES);
  copy.set(body.view(), CHECKED_OFFSET);
  const head = new ByteWriter(CHECKED_OFFSET);
  head.u32(MAGIC);
  head.u32(FORMAT_VERSION);
  head.u32(crc32(copy.subarray(CHECKED_OFFSET)));
  copy.set(head.view());
  return copy;
}

/** Writes the version, the term and the config's version (each f64), followed by the config. */
export function writeSnapshotMeta(
  writer: ByteWriter,
  { version, term, config }: SnapshotMeta,
): void {
  writer.f64(version);
  writer.f64(term);
  writer.f64(config.version);
  encodeConfig(writer, config.config);
}

/** Reads what `writeSnapshotMeta` wrote. The caller must check `reader.error`. */
export function readSnapshotMeta(reader: ByteReader): SnapshotMeta {
  const version = reader.f64();
  const term = reader.f64();
  return { version, term, config: { version: reader.f64(), config: decodeConfig(reader) } };
}
