/**
 * The source side of copying a vnode as an image, which is a snapshot plus the WAL after it: pins a
 * replica's snapshot, so that its files stay readable, and reads its WAL.
 */
import { crc32 } from 'node:zlib';
import {
  CorruptionError,
  ErrorCode,
  TaosError,
  assert,
  loadMissing,
  type FileRange,
} from '@tdnode/common';
import type { ExtractStep, FilePiece, LogCopy, PinnedImage, RecordProof } from '@tdnode/contracts';
import type { ExtractPiece } from '@tdnode/tsdb';
import { metaLogRanges } from '../replication/snapshot.ts';
import type { Vnode } from '../vnode.ts';
import { MovingTables } from './moving-tables.ts';
import { PieceQueue } from './piece-queue.ts';
import type { Pin } from './pins.ts';

/** Bytes of WAL in one response, unless a single record is longer. */
const LOG_COPY_BYTES = 4 * 1024 * 1024;
/** How long a replica may take to receive a version, or to make it final. */
const REPLICATION_WAIT_MS = 10_000;
/** How long a flush may take. */
const FLUSH_WAIT_MS = 240_000;
/** Time slice of an extract, and how long one call looks for its next piece. */
const SLICE_MS = 5;
const EXTRACT_CALL_MS = 1000;

const STORE_PREFIX = 'tsdb/';

/** What a call will read. An undefined range needs no load. */
type Ranges = readonly (FileRange | undefined)[];

/** Access to one vnode through its engine. */
export interface ImageSource {
  /** Returns the current vnode instance; throws if it is not open. */
  readonly vnode: () => Vnode;
  /** Lets the engine send the vnode's frames and run its work, and resolves after a short delay. */
  readonly wait: () => Promise<void>;
  /** Yields to the event loop. */
  readonly pause: () => Promise<void>;
}

/** Flushes up to `minVersion` and pins the files. Throws if the replica stays behind or is damaged. */
export async function pinImage(
  source: ImageSource,
  minVersion: number,
  movingUids?: Uint8Array,
): Promise<PinnedImage> {
  const isApplied = (vnode: Vnode): boolean => vnode.appliedVersion >= minVersion;
  await until(source, isApplied, REPLICATION_WAIT_MS, `has not received version ${minVersion}`);
  const isFlushed = (vnode: Vnode): boolean => vnode.flushUpTo(minVersion);
  await until(source, isFlushed, FLUSH_WAIT_MS, 'has not finished its flush');
  const locate = ({ fs, folder, proofs, store }: Vnode): Ranges => [
    ...metaLogRanges(fs, folder),
    proofs.locate(store.flushedVersion + 1),
  ];
  return afterLoading(source, locate, () => pinFiles(source.vnode(), movingUids));
}

function pinFiles(vnode: Vnode, movingUids: Uint8Array | undefined): PinnedImage {
  const { healer, store, meta, pins, config, proofs } = vnode;
  const snapshot = store.healer.holes.length > 0 ? undefined : healer.openSnapshot('image');
  if (snapshot === undefined)
    throw new TaosError(ErrorCode.TDB_FILE_CORRUPTED, undefined, {
      detail: `this replica of vgroup ${config.vgId} has damaged files`,
    });
  const files = snapshot.files.map(({ name, size, crc }) => ({ name, size, crc }));
  const { version } = snapshot;
  const proof = proofs.at(version + 1);
  if (movingUids === undefined) return { pinId: pins.add(snapshot), version, files, proof };
  const moving = new MovingTables(movingUids);
  const extract = store.extract((tid) => moving.has(meta, tid));
  // The other files precede the store's in the snapshot, so filtering does not change the indexes
  // by which `readPiece` finds them.
  const metaFiles = files.filter(({ name }) => !name.startsWith(STORE_PREFIX));
  return { pinId: pins.add(snapshot, extract), version, files: metaFiles, proof };
}

/** Produces the next piece of a pin's extract. If a block is damaged, this reports it to the healer and throws. */
export async function readExtract(source: ImageSource, pinId: number): Promise<ExtractStep> {
  const { clock } = source.vnode();
  const end = clock.monotonic() + EXTRACT_CALL_MS;
  for (;;) {
    const step = runExtractSlice(source.vnode(), pinId);
    if (step.isComplete || step.piece !== undefined || clock.monotonic() >= end) return step;
    await source.vnode().pins.use(pinId).extract?.pieces.unparked();
    await source.pause();
  }
}

function runExtractSlice({ pins, healer, clock }: Vnode, pinId: number): ExtractStep {
  const { extract } = pins.use(pinId);
  assert(extract !== undefined, 'only a pin with moving tables has an extract');
  const end = clock.monotonic() + SLICE_MS;
  try {
    do {
      if (extract.pieces.isParked) break;
      const { done, value } = extract.pieces.next();
      if (done === true) return { isComplete: true };
      if (value !== undefined) return { piece: filePieceOf(value), isComplete: false };
    } while (clock.monotonic() < end);
    return { isComplete: false };
  } catch (error) {
    healer.noteError(error);
    // A generator that has thrown would look complete to the next call.
    pins.release(pinId);
    throw error;
  }
}

function filePieceOf({ name, offset, bytes, crc }: ExtractPiece): FilePiece {
  const end = offset + bytes.length;
  const extent = crc === undefined ? { size: end + 1, crc: 0 } : { size: end, crc };
  return { file: { name: STORE_PREFIX + name, ...extent }, offset, bytes };
}

/** A range of bytes in a file of a pinned snapshot. */
export interface Piece {
  readonly pinId: number;
  readonly file: number;
  readonly offset: number;
  readonly length: number;
}

/**
 * Reads a piece of a file. If the file is damaged, this reports it to the healer and throws, with
 * its last piece at the latest.
 */
export function readPiece(source: ImageSource, piece: Piece): Uint8Array | Promise<Uint8Array> {
  const { pins, fs } = source.vnode();
  const { snapshot, queues } = pins.use(piece.pinId);
  const { file, offset } = piece;
  const read = (): Uint8Array => readLoadedPiece(source.vnode(), piece);
  const fileBytes = snapshot.files[file]?.size ?? 0;
  const length = Math.min(piece.length, fileBytes - offset);
  const path = length > 0 ? snapshot.pathOf?.(file) : undefined;
  if (fs.loads === undefined || path === undefined) return read();

  // A backup reads several files at once, so each has its own queue.
  const queue = queues.get(file) ?? new PieceQueue(fs.loads);
  queues.set(file, queue);
  const range = { path, position: offset, length, fileBytes, isUnopened: true };
  return queue.add(range, read).finally(() => {
    if (offset + length < fileBytes || !queue.isEmpty) return;
    queue.close();
    queues.delete(file);
  });
}

function readLoadedPiece({ pins, healer }: Vnode, piece: Piece): Uint8Array {
  const pin = pins.use(piece.pinId);
  try {
    return readChecked(pin, piece);
  } catch (error) {
    if (error instanceof CorruptionError) healer.noteCorrupt(pin.snapshot.files[piece.file]!.name);
    throw error;
  }
}

function readChecked({ snapshot, reads }: Pin, { file, offset, length }: Piece): Uint8Array {
  const expected = snapshot.files[file]!;
  const bytes = snapshot.read(file, offset, length);
  const size = offset + bytes.length;
  if (size < Math.min(expected.size, offset + length))
    throw new CorruptionError(expected.name, size, 'the file is truncated');
  const before = offset === 0 ? { size: 0, crc: 0 } : reads.get(file);
  // Only pieces that are read in order add up to the file's checksum.
  if (before?.size !== offset || bytes.length === 0) return bytes;
  const crc = crc32(bytes, before.crc);
  if (size === expected.size && crc !== expected.crc)
    throw new CorruptionError(expected.name, 0, 'wrong file checksum');
  reads.set(file, { size, crc });
  return bytes;
}

/**
 * Returns final records starting at `from`, up to about `LOG_COPY_BYTES`. A leader that has
 * less than that first waits until all records now in its WAL are final. `after` is the caller's
 * proof of the record before `from`.
 */
export function copyLog(
  source: ImageSource,
  from: number,
  after?: RecordProof,
): LogCopy | undefined | Promise<LogCopy | undefined> {
  const locate = ({ log, proofs }: Vnode): Ranges => [
    proofs.locate(from),
    log.locate(from, LOG_COPY_BYTES),
  ];
  return afterLoading(source, locate, () => copyLoadedLog(source, from, after));
}

async function copyLoadedLog(
  source: ImageSource,
  from: number,
  after?: RecordProof,
): Promise<LogCopy | undefined> {
  const { replica } = source.vnode();
  replica.wake();
  const end = replica.lastVersion;
  const isLeader = replica.role === 'master';
  // A reader that is far behind need not wait for a sync with each call.
  const early =
    replica.finalVersion > from ? source.vnode().log.copy(from, LOG_COPY_BYTES) : undefined;
  const isFull = early !== undefined && early.last < replica.finalVersion;
  if (isLeader && end >= from && !isFull) {
    replica.requestFinal(end);
    const isFinal = (vnode: Vnode): boolean => vnode.replica.finalVersion >= end;
    await until(source, isFinal, REPLICATION_WAIT_MS, 'cannot sync its WAL with a majority');
  }
  const { log, proofs } = source.vnode();
  if ((isLeader && end < from - 1) || (after !== undefined && proofs.contradicts(from, after)))
    return { bytes: new Uint8Array(0), last: from - 1, end, isLeader, isRewound: true };
  const copy = isFull ? early : log.copy(from, LOG_COPY_BYTES);
  if (copy === undefined) return undefined;
  const proof = (copy.last < from ? after : undefined) ?? proofs.at(copy.last + 1);
  return { ...copy, end, isLeader, proof };
}

/** Returns final records that end directly before `before`, or undefined if they are not retained. */
export function copyLogBefore(
  source: ImageSource,
  before: number,
): Uint8Array | undefined | Promise<Uint8Array | undefined> {
  const locate = ({ log }: Vnode): Ranges => [log.locateBefore(before, LOG_COPY_BYTES)];
  return afterLoading(source, locate, () => source.vnode().log.copyBefore(before, LOG_COPY_BYTES));
}

/** Calls `read` once the ranges are cached, which is at once if they need no load. */
function afterLoading<T>(
  source: ImageSource,
  locate: (vnode: Vnode) => Ranges,
  read: () => T | Promise<T>,
): T | Promise<T> {
  const vnode = source.vnode();
  const { loads } = vnode.fs;
  if (loads === undefined) return read();
  const ranges = locate(vnode).filter((range) => range !== undefined);
  const loading = loadMissing(loads, ranges);
  if (loading === undefined) return read();
  return loading.then(async (evict) => {
    try {
      return await read();
    } finally {
      evict();
    }
  });
}

async function until(
  source: ImageSource,
  isDone: (vnode: Vnode) => boolean,
  limitMs: number,
  problem: string,
): Promise<void> {
  const { clock, config } = source.vnode();
  const deadline = clock.monotonic() + limitMs;
  while (!isDone(source.vnode())) {
    if (clock.monotonic() > deadline)
      throw new TaosError(ErrorCode.VND_NOT_SYNCED, undefined, {
        detail: `this replica of vgroup ${config.vgId} ${problem} after ${limitMs / 1000} s`,
      });
    await source.wait();
  }
}
