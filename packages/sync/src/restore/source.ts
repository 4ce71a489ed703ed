/**
 * The side that has the files: offers them to one follower, answers its requests as bandwidth allows, and lets go
 * of them when it is done or has fallen silent. The follower asks, so it alone knows how far it is.
 *
 * A follower that got a file whole and asks for its beginning again has found it damaged. It would do so for ever: the file is
 * looked through here, and if it is not what it was, the transfer ends and says so.
 */
import { CorruptionError } from '@tdnode/common';
import type { ReplicaId } from '../core/types.ts';
import type { Anchor } from '../driver/replica-state.ts';
import type { SnapshotSource } from '../driver/state-machine.ts';
import type { Bandwidth } from './bandwidth.ts';
import type { RestoreFrame } from './frames.ts';
import { SourceCheck } from './source-check.ts';

/** The longest piece of a file in one frame. */
export const CHUNK_BYTES = 256 * 1024;
/** Requests of one follower that wait for bandwidth; more are dropped, it will ask again. */
const WAITING_MAX = 16;
/** The offer is repeated after so many ticks without a request. */
const OFFER_TICKS = 5;
/** A follower that asked for nothing for so many ticks is given up. */
const SILENT_TICKS = 60;
/** What is looked at in a tick of a file that may be damaged: some ms of the thread. */
const CHECKED_BYTES = 8 * 1024 * 1024;

type Request = Extract<RestoreFrame, { kind: 'request' }>;

/** See the head of this file. */
export class FileSource {
  readonly to: ReplicaId;
  readonly offerId: number;
  readonly #snapshot: SnapshotSource;
  readonly #anchor: Anchor;
  readonly #time: number;
  readonly #bandwidth: Bandwidth | undefined;
  readonly #send: (body: SourceBody) => void;
  #waiting: Request[] = [];
  #silentTicks = 0;
  /** The files cannot be read any more. */
  #isLost = false;
  /** Files that have gone out to their last byte. */
  readonly #whole = new Set<number>();
  #check: SourceCheck | undefined;
  /** The name of the corrupt file that ended the transfer. */
  corrupt: string | undefined;

  constructor(options: {
    readonly to: ReplicaId;
    readonly offerId: number;
    readonly snapshot: SnapshotSource;
    readonly anchor: Anchor;
    readonly time: number;
    readonly bandwidth: Bandwidth | undefined;
    readonly send: (body: SourceBody) => void;
  }) {
    this.to = options.to;
    this.offerId = options.offerId;
    this.#snapshot = options.snapshot;
    this.#anchor = options.anchor;
    this.#time = options.time;
    this.#bandwidth = options.bandwidth;
    this.#send = options.send;
    this.#offer();
  }

  /** Version up to which the files go. */
  get version(): number {
    return this.#snapshot.version;
  }

  /** Bytes of the files. */
  get sizeBytes(): number {
    return this.#snapshot.files.reduce((sum, { size }) => sum + size, 0);
  }

  /** One request, answered now or as bandwidth comes. */
  request(request: Request): void {
    this.#silentTicks = 0;
    const file = this.#snapshot.files[request.file];
    const { offset, length } = request;
    if (file === undefined || length > CHUNK_BYTES || offset < 0 || offset > file.size) return;
    if (offset === 0 && length > 0 && this.#whole.delete(request.file))
      this.#check ??= new SourceCheck(this.#snapshot, request.file);
    if (this.#waiting.length < WAITING_MAX) this.#waiting.push(request);
    this.#pump();
  }

  /** Time passed; false: the follower is given up. */
  tick(): boolean {
    this.#pump();
    this.#look();
    if (this.#isLost || this.corrupt !== undefined) return false;
    if (this.#waiting.length > 0) return true;
    this.#silentTicks++;
    if (this.#silentTicks % OFFER_TICKS === 0) this.#offer();
    return this.#silentTicks < SILENT_TICKS;
  }

  /** Lets go of the files. */
  close(): void {
    this.#snapshot.release();
  }

  #look(): void {
    const check = this.#check;
    const crc = check && this.#reading(check.file, () => check.run(CHECKED_BYTES));
    if (crc === undefined) return;
    const file = this.#snapshot.files[check!.file]!;
    this.#check = undefined;
    if (crc !== file.crc) this.corrupt = file.name;
  }

  #offer(): void {
    this.#send({
      kind: 'offer',
      anchor: this.#anchor,
      time: this.#time,
      files: this.#snapshot.files,
    });
  }

  #pump(): void {
    for (let next = this.#waiting[0]; next !== undefined; next = this.#waiting[0]) {
      const { file, offset, length } = next;
      if (this.#bandwidth?.spend(length) === false) return;
      this.#waiting.shift();
      const bytes = this.#reading(file, () => this.#snapshot.read(file, offset, length));
      if (bytes === undefined) return;
      const { name, size } = this.#snapshot.files[file]!;
      if (bytes.length < Math.min(length, size - offset)) this.corrupt = name;
      if (offset + bytes.length === size) this.#whole.add(file);
      this.#send({ kind: 'chunk', file, offset, bytes });
    }
  }

  /** A disk that cannot give the bytes, or files that were replaced meanwhile, end the transfer, not the replica. */
  #reading<T>(file: number, read: () => T): T | undefined {
    try {
      return read();
    } catch (error) {
      if (error instanceof CorruptionError) this.corrupt = this.#snapshot.files[file]!.name;
      else if (!(error instanceof Error) || !('code' in error)) throw error;
      this.#isLost = true;
      this.#waiting = [];
      return undefined;
    }
  }
}

/** What a source says; the head is added by who sends it. */
export type SourceBody =
  | Pick<Extract<RestoreFrame, { kind: 'offer' }>, 'kind' | 'anchor' | 'time' | 'files'>
  | Pick<Extract<RestoreFrame, { kind: 'chunk' }>, 'kind' | 'file' | 'offset' | 'bytes'>;
