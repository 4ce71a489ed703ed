import { PAGE_BYTES } from './format.ts';
import { RING_CELL_BYTES, Ring } from './ring.ts';

const STATES = ['dormant', 'wanted', 'running', 'stopping'] as const;

/**
 * - `dormant`: no vnode has offered an entry yet, so the journal has no writer and no files.
 * - `wanted`: its writer is starting.
 * - `running`: it takes entries.
 * - `stopping`: all WALs are closed.
 */
export type JournalState = (typeof STATES)[number];

/** A `JournalMemory` in a form that can be passed to another thread. */
export interface SharedJournal {
  readonly dataDir: string;
  readonly buffer: SharedArrayBuffer;
  /** The number of threads that have WALs. */
  readonly threads: number;
  /** The most that each of the two files holds. */
  readonly fileBytes: number;
}

const Cell = {
  state: 0,
  /** Changes whenever the writer should look at the rings and the state. */
  work: 1,
  /** The lap that the writer is filling, from 1 on. */
  lap: 2,
} as const;

const MAX_FILE_BYTES = 16 * 1024 * 1024;
const MIN_FILE_BYTES = 64 * 1024;
const FILE_SHARE_OF_DISK = 1 / 256;
const MAX_RING_BYTES = 1024 * 1024;

/** The size of a journal's files on a disk of `diskBytes`. */
export function journalFileBytes(diskBytes: number): number {
  const share = Math.floor((diskBytes * FILE_SHARE_OF_DISK) / PAGE_BYTES) * PAGE_BYTES;
  return Math.max(MIN_FILE_BYTES, Math.min(MAX_FILE_BYTES, share));
}

/** Allocates the memory of a dormant journal. `fileBytes` is a multiple of 4,096, and at least twice that. */
export function allocateJournal(
  dataDir: string,
  threads: number,
  fileBytes: number,
): SharedJournal {
  const bytes = cellBytes(threads) + threads * ringBytes(threads, fileBytes);
  return { dataDir, buffer: new SharedArrayBuffer(bytes), threads, fileBytes };
}

function cellBytes(threads: number): number {
  return (1 + threads) * RING_CELL_BYTES;
}

/** A block with all rings full must fit into a file. */
function ringBytes(threads: number, fileBytes: number): number {
  const share = (fileBytes - PAGE_BYTES) / threads;
  return Math.min(MAX_RING_BYTES, 2 ** Math.floor(Math.log2(share)));
}

/** One thread's view of the memory through which the WALs of a data folder reach its journal. */
export class JournalMemory {
  readonly shared: SharedJournal;
  /** By the number of their thread. */
  readonly rings: readonly Ring[];
  readonly #cells: Int32Array;

  constructor(shared: SharedJournal) {
    const { buffer, threads, fileBytes } = shared;
    const size = ringBytes(threads, fileBytes);
    const cellsAt = (line: number): Int32Array =>
      new Int32Array(
        buffer,
        line * RING_CELL_BYTES,
        RING_CELL_BYTES / Int32Array.BYTES_PER_ELEMENT,
      );
    this.shared = shared;
    this.#cells = cellsAt(0);
    this.rings = Array.from({ length: threads }, (_, thread) => {
      const bytes = new Uint8Array(buffer, cellBytes(threads) + thread * size, size);
      return new Ring(cellsAt(1 + thread), bytes);
    });
  }

  get state(): JournalState {
    return STATES[Atomics.load(this.#cells, Cell.state)]!;
  }

  /** Does nothing unless the state is `from`. */
  changeState(from: JournalState, to: JournalState): void {
    Atomics.compareExchange(this.#cells, Cell.state, STATES.indexOf(from), STATES.indexOf(to));
    Atomics.notify(this.#cells, Cell.state);
  }

  /** Resolves once the state is no longer `dormant`. It does not keep a thread alive. */
  async untilAwake(): Promise<void> {
    await Atomics.waitAsync(this.#cells, Cell.state, STATES.indexOf('dormant')).value;
  }

  stop(): void {
    Atomics.store(this.#cells, Cell.state, STATES.indexOf('stopping'));
    Atomics.notify(this.#cells, Cell.state);
    this.wakeWriter();
  }

  get lap(): number {
    return Atomics.load(this.#cells, Cell.lap);
  }

  set lap(lap: number) {
    Atomics.store(this.#cells, Cell.lap, lap);
  }

  /** Whether some WAL may lack bytes that the journal has. */
  get isNeeded(): boolean {
    return this.rings.some((ring) => ring.get('isNeeded') === 1);
  }

  /** Whether some ring has entries for the writer. */
  get hasEntries(): boolean {
    return this.rings.some((ring) => ring.get('head') !== ring.get('tail'));
  }

  wakeWriter(): void {
    Atomics.add(this.#cells, Cell.work, 1);
    Atomics.notify(this.#cells, Cell.work);
  }

  /** Blocks the writer's thread until there are entries or the journal stops, or for at most `ms`. */
  waitForEntries(ms: number): void {
    const seen = Atomics.load(this.#cells, Cell.work);
    if (this.state === 'stopping' || this.hasEntries) return;
    Atomics.wait(this.#cells, Cell.work, seen, ms);
  }

  /** Blocks the writer's thread for `ms`, or until the journal stops. */
  pause(ms: number): void {
    Atomics.wait(this.#cells, Cell.state, STATES.indexOf('running'), ms);
  }
}
