import { CorruptionError, isSystemError } from '@tdnode/common';
import type { ReplicaId } from '../core/types.ts';
import type { SnapshotMeta } from '../driver/replica-state.ts';
import type { SnapshotSource } from '../driver/state-machine.ts';
import type { Bandwidth } from './bandwidth.ts';
import type { SnapshotFrame } from './frames.ts';
import { SnapshotPrefetch, type LoadServices } from './snapshot-prefetch.ts';
import { SourceCheck } from './source-check.ts';

/** The maximum size of a chunk. */
export const CHUNK_BYTES = 256 * 1024;
/**
 * The maximum number of requests that wait for bandwidth or the disk. Further ones are dropped, and
 * the receiver repeats them.
 */
const WAITING_MAX = 16;
/** The offer is repeated after this many ticks without a request. */
const OFFER_TICKS = 5;
/** The transfer is abandoned after this many ticks without a request. */
const SILENT_TICKS = 60;
/** Bytes of a suspect file that are verified per tick, which takes a few milliseconds. */
const CHECKED_BYTES = 8 * 1024 * 1024;

type Request = Extract<SnapshotFrame, { kind: 'request' }>;

/**
 * The sending side of one file transfer. It offers the files by sending their list, serves requests
 * for chunks as bandwidth allows, and releases the files when the receiver is done or unresponsive.
 * The receiver drives the transfer, so only the receiver tracks progress.
 *
 * A receiver that requests a completely sent file from the start has found a checksum mismatch, and
 * could retry forever. The sender then verifies the file and, if it is corrupt, ends the transfer
 * and sets `corruptFile`.
 */
export class FileSource {
  readonly to: ReplicaId;
  readonly offerId: number;
  readonly #snapshot: SnapshotSource;
  readonly #snapshotMeta: SnapshotMeta;
  readonly #time: number;
  readonly #bandwidth: Bandwidth | undefined;
  readonly #send: (body: SourceBody) => void;
  readonly #loading: LoadServices | undefined;
  readonly #prefetch: SnapshotPrefetch | undefined;
  #waiting: Request[] = [];
  #silentTicks = 0;
  /** Whether reading the files has failed. */
  #hasReadFailed = false;
  /** The files that were sent up to their last byte. */
  readonly #fullySent = new Set<number>();
  #check: SourceCheck | undefined;
  /** The name of the corrupt file that ended the transfer. */
  corruptFile: string | undefined;

  constructor(options: {
    readonly to: ReplicaId;
    readonly offerId: number;
    readonly snapshot: SnapshotSource;
    readonly snapshotMeta: SnapshotMeta;
    readonly time: number;
    readonly bandwidth: Bandwidth | undefined;
    readonly send: (body: SourceBody) => void;
    readonly loading: LoadServices | undefined;
  }) {
    this.to = options.to;
    this.offerId = options.offerId;
    this.#snapshot = options.snapshot;
    this.#snapshotMeta = options.snapshotMeta;
    this.#time = options.time;
    this.#bandwidth = options.bandwidth;
    this.#send = options.send;
    this.#loading = options.loading;
    this.#prefetch = options.loading && new SnapshotPrefetch(options.snapshot, options.loading);
    this.#offer();
  }

  /** The snapshot's last version. */
  get version(): number {
    return this.#snapshot.version;
  }

  /** The total size of the files. */
  get sizeBytes(): number {
    return this.#snapshot.files.reduce((sum, { size }) => sum + size, 0);
  }

  /** Serves a request, immediately or when the disk and the bandwidth allow. */
  request(request: Request): void {
    this.#silentTicks = 0;
    const file = this.#snapshot.files[request.file];
    const { offset, length } = request;
    if (file === undefined || length > CHUNK_BYTES || offset < 0 || offset > file.size) return;
    if (offset === 0 && length > 0 && this.#fullySent.delete(request.file))
      this.#check ??= new SourceCheck(this.#snapshot, request.file, this.#loading);
    if (this.#waiting.length < WAITING_MAX) this.#waiting.push(request);
    this.#pump();
  }

  /** Goes on with the reads that have waited. */
  resume(): void {
    this.#pump();
    this.#verifySuspectFile();
  }

  /** Advances the timers. Returns false if the transfer must be abandoned. */
  tick(): boolean {
    this.resume();
    if (this.#hasReadFailed || this.corruptFile !== undefined) return false;
    if (this.#waiting.length > 0) return true;
    this.#silentTicks++;
    if (this.#silentTicks % OFFER_TICKS === 0) this.#offer();
    return this.#silentTicks < SILENT_TICKS;
  }

  /** Releases the snapshot. */
  close(): void {
    this.#prefetch?.close();
    this.#check?.close();
    this.#snapshot.release();
  }

  #verifySuspectFile(): void {
    const check = this.#check;
    const crc = check && this.#reading(check.file, () => check.run(CHECKED_BYTES));
    if (crc === undefined) return;
    const file = this.#snapshot.files[check!.file]!;
    check!.close();
    this.#check = undefined;
    if (crc !== file.crc) this.corruptFile = file.name;
  }

  #offer(): void {
    this.#send({
      kind: 'offer',
      snapshotMeta: this.#snapshotMeta,
      time: this.#time,
      files: this.#snapshot.files,
    });
  }

  #pump(): void {
    for (let next = this.#waiting[0]; next !== undefined; next = this.#waiting[0]) {
      const { file, offset, length } = next;
      if (this.#prefetch?.mayRead(file, offset, length) === false) return;
      if (this.#bandwidth?.spend(length) === false) return;
      this.#waiting.shift();
      const bytes = this.#reading(file, () => this.#snapshot.read(file, offset, length));
      if (bytes === undefined) return;
      this.#prefetch?.pass();
      const { name, size } = this.#snapshot.files[file]!;
      if (bytes.length < Math.min(length, size - offset)) this.corruptFile = name;
      if (offset + bytes.length === size) this.#fullySent.add(file);
      this.#send({ kind: 'chunk', file, offset, bytes });
    }
  }

  /**
   * Runs `read`, and returns undefined if it fails. An I/O error, or a file that is corrupt or was
   * replaced meanwhile, ends the transfer instead of stopping the replica.
   */
  #reading<T>(file: number, read: () => T): T | undefined {
    try {
      return read();
    } catch (error) {
      if (error instanceof CorruptionError) this.corruptFile = this.#snapshot.files[file]!.name;
      else if (!isSystemError(error)) throw error;
      this.#hasReadFailed = true;
      this.#waiting = [];
      return undefined;
    }
  }
}

/** A frame from the sending side, without the header fields that the caller adds. */
export type SourceBody =
  | Pick<Extract<SnapshotFrame, { kind: 'offer' }>, 'kind' | 'snapshotMeta' | 'time' | 'files'>
  | Pick<Extract<SnapshotFrame, { kind: 'chunk' }>, 'kind' | 'file' | 'offset' | 'bytes'>;
