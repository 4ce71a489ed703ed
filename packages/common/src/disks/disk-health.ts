import { DiskLedger } from './disk-ledger.ts';
import type { DiskReserve } from './disk-reserve.ts';

const STATES = ['ok', 'full', 'failed', 'stalled'] as const;

/**
 * - `full`: the disk, or the user's quota, has no inode left or no space beyond the reserve.
 * - `failed`: it refuses writes or syncs for another reason.
 * - `stalled`: it has completed no sync for `diskTimeout`.
 */
export type DiskState = (typeof STATES)[number];

/** The watchdog's measurements of a disk. */
export interface DiskFigures {
  readonly totalBytes: number;
  readonly freeBytes: number;
  /** Equal for folders on the same file system. */
  readonly device: number;
  /** How long the last probe's sync took. */
  readonly probeMs: number;
  /** How long the probe, or a thread, has been waiting for the disk. */
  readonly stuckMs: number;
}

/** What is known about the disk of one `dataDir`. The counts are since the process started. */
export interface DiskStatus extends DiskFigures {
  readonly folder: string;
  readonly state: DiskState;
  /** Empty if the state is `ok`. */
  readonly reason: string;
  readonly errors: number;
  readonly syncs: number;
  /** The total duration of `syncs`. */
  readonly syncMs: number;
  /** The engines' reads that have missed the system's cache, their bytes and their total duration. */
  readonly reads: number;
  readonly readBytes: number;
  readonly readMs: number;
  /** For how long each kind of work could not go on because of such reads. */
  readonly readWaitMs: Readonly<Record<ReadWaiter, number>>;
}

/**
 * What waits for a read from the disk. A query or a background job delays only itself; a blocked
 * engine `thread` delays all the work of that engine.
 */
export type ReadWaiter = 'query' | 'background' | 'thread';

/** A `DiskHealth` in a form that can be passed to another thread. */
export interface SharedDisk {
  readonly folder: string;
  readonly buffer: SharedArrayBuffer;
  /** See `DiskLedger`. Folders on the same file system share it. */
  readonly ledger: SharedArrayBuffer;
  /** Undefined if the disk could not take another file at startup. */
  readonly reserve: DiskReserve | undefined;
}

/** Indexes of the 32-bit cells. Two cells per thread follow them; see `markCall` and `markLoad`. */
const Cell = { state: 0, firstThread: 1 } as const;
/** Indexes of the 64-bit counters, to which all threads add. */
const Counter = {
  errors: 0,
  syncs: 1,
  syncMicros: 2,
  reads: 3,
  readBytes: 4,
  readMicros: 5,
  queryWaitMicros: 6,
  backgroundWaitMicros: 7,
  threadWaitMicros: 8,
} as const;
/** Indexes of the doubles. Only the watchdog writes them, except for `freeBytes`. */
const Figure = { totalBytes: 0, freeBytes: 1, device: 2, probeMs: 3, stuckMs: 4 } as const;

const COUNTERS = Object.keys(Counter).length;
const FIGURES = Object.keys(Figure).length;
const CELLS_PER_THREAD = 2;
const REASON_BYTES = 256;
const FIGURES_AT = COUNTERS * BigInt64Array.BYTES_PER_ELEMENT;
const REASON_AT = FIGURES_AT + FIGURES * Float64Array.BYTES_PER_ELEMENT;
const CELLS_AT = REASON_AT + REASON_BYTES;

/**
 * The state of one data disk, in memory that all threads share, so that reading it never waits for
 * the disk or for a thread. The disk's watchdog owns the state; other threads may only change it
 * from `ok` to `full`.
 */
export class DiskHealth {
  readonly shared: SharedDisk;
  readonly ledger: DiskLedger;
  readonly #counters: BigInt64Array;
  readonly #figures: Float64Array;
  readonly #reason: Buffer;
  readonly #cells: Int32Array;

  /** `threads` is the number of threads that use the disk through `watchedFileSystem`. */
  static create(
    folder: string,
    threads: number,
    parts: Partial<Pick<SharedDisk, 'ledger' | 'reserve'>> = {},
  ): DiskHealth {
    const { ledger = DiskLedger.allocate(threads), reserve } = parts;
    const cellBytes =
      (Cell.firstThread + threads * CELLS_PER_THREAD) * Int32Array.BYTES_PER_ELEMENT;
    const buffer = new SharedArrayBuffer(CELLS_AT + cellBytes);
    return new DiskHealth({ folder, buffer, ledger, reserve });
  }

  constructor(shared: SharedDisk) {
    this.shared = shared;
    this.ledger = new DiskLedger(shared.ledger);
    this.#counters = new BigInt64Array(shared.buffer, 0, COUNTERS);
    this.#figures = new Float64Array(shared.buffer, FIGURES_AT, FIGURES);
    this.#reason = Buffer.from(shared.buffer, REASON_AT, REASON_BYTES);
    this.#cells = new Int32Array(shared.buffer, CELLS_AT);
  }

  get state(): DiskState {
    return STATES[Atomics.load(this.#cells, Cell.state)]!;
  }

  /** Whether the disk has failed or stalled. */
  get isDown(): boolean {
    const { state } = this;
    return state === 'failed' || state === 'stalled';
  }

  get totalBytes(): number {
    return this.#figures[Figure.totalBytes]!;
  }

  /** The state and its reason, for errors and the log. */
  describe(): string {
    const { folder, state, reason } = this.status();
    const verb = state === 'failed' || state === 'stalled' ? 'has' : 'is';
    return `the disk of dataDir ${folder} ${verb} ${state}${reason === '' ? '' : ` (${reason})`}`;
  }

  status(): DiskStatus {
    const { state } = this;
    const count = (counter: number): number => Number(Atomics.load(this.#counters, counter));
    return {
      folder: this.shared.folder,
      state,
      reason: state === 'ok' ? '' : this.#reason.toString().replaceAll('\0', ''),
      totalBytes: this.totalBytes,
      freeBytes: Math.min(this.#figures[Figure.freeBytes]!, this.ledger.limit.bytes),
      device: this.#figures[Figure.device]!,
      probeMs: this.#figures[Figure.probeMs]!,
      stuckMs: this.#figures[Figure.stuckMs]!,
      errors: count(Counter.errors),
      syncs: count(Counter.syncs),
      syncMs: count(Counter.syncMicros) / 1000,
      reads: count(Counter.reads),
      readBytes: count(Counter.readBytes),
      readMs: count(Counter.readMicros) / 1000,
      readWaitMs: {
        query: count(Counter.queryWaitMicros) / 1000,
        background: count(Counter.backgroundWaitMicros) / 1000,
        thread: count(Counter.threadWaitMicros) / 1000,
      },
    };
  }

  /** A full disk has no free space, whatever its file system reports. */
  setState(state: DiskState, reason = ''): void {
    if (state === 'full') this.ledger.limit.noteRefusal();
    else if (this.state === 'full') this.ledger.limit.lift();
    this.#setReason(reason);
    Atomics.store(this.#cells, Cell.state, STATES.indexOf(state));
  }

  /** Takes effect at once, so that no more rows are written into the reserve. */
  markFull(reason: string): void {
    const ok = STATES.indexOf('ok');
    const before = Atomics.compareExchange(this.#cells, Cell.state, ok, STATES.indexOf('full'));
    if (before !== ok) return;
    this.#setReason(reason);
    this.ledger.limit.noteRefusal();
  }

  setFigures(figures: Partial<DiskFigures>): void {
    for (const [name, value] of Object.entries(figures))
      this.#figures[Figure[name as keyof DiskFigures]] = value;
  }

  countError(): void {
    Atomics.add(this.#counters, Counter.errors, 1n);
  }

  countSync(durationMs: number): void {
    Atomics.add(this.#counters, Counter.syncs, 1n);
    this.#addMicros(Counter.syncMicros, durationMs);
  }

  countRead(bytes: number, durationMs: number): void {
    Atomics.add(this.#counters, Counter.reads, 1n);
    Atomics.add(this.#counters, Counter.readBytes, BigInt(bytes));
    this.#addMicros(Counter.readMicros, durationMs);
  }

  countReadWait(waiter: ReadWaiter, durationMs: number): void {
    this.#addMicros(Counter[`${waiter}WaitMicros`], durationMs);
  }

  #addMicros(counter: number, durationMs: number): void {
    Atomics.add(this.#counters, counter, BigInt(Math.round(durationMs * 1000)));
  }

  /** Publishes the number of the blocking call that a thread begins, or 0 when it has returned. */
  markCall(thread: number, call: number): void {
    Atomics.store(this.#cells, Cell.firstThread + thread * CELLS_PER_THREAD, call);
  }

  /** Publishes the number of a thread's oldest load that is in progress, or 0 if it has none. */
  markLoad(thread: number, load: number): void {
    Atomics.store(this.#cells, Cell.firstThread + thread * CELLS_PER_THREAD + 1, load);
  }

  /** Each thread's last `markCall` and `markLoad`. */
  get calls(): readonly number[] {
    return Array.from(this.#cells.subarray(Cell.firstThread));
  }

  #setReason(reason: string): void {
    this.#reason.fill(0, this.#reason.write(reason));
  }
}
