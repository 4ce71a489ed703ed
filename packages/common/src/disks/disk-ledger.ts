import { LateSpace } from './late-space.ts';
import { SpaceLimit } from './space-limit.ts';

/**
 * The bytes that each thread enters:
 * - `promised`: reserved by background work, and not written yet.
 * - `written`: the output of background work that has not ended.
 * - `lent`: files that go when the query, backup or copy that uses them ends.
 * - `unflushed`: the WAL of rows in memory, whose flush needs about as much again.
 * - `admitted`: writes since the engine last entered `unflushed`.
 * - `kept`: all that a shortage may give up.
 * - `keptInSegments`: the part of `kept` that only a rewrite can free.
 * - `garbage`: rows that nothing can bring back, and that wait for a rewrite.
 * - `delayed`: writes, and records of leaders, that wait for space.
 */
const ENTRIES = [
  'promised',
  'written',
  'lent',
  'unflushed',
  'admitted',
  'kept',
  'keptInSegments',
  'garbage',
  'delayed',
] as const;
/** One of `ENTRIES`. */
export type LedgerEntry = (typeof ENTRIES)[number];

/** The figures that exist once per disk; `DiskAccount` describes them. */
const FIGURES = [
  'number',
  'minimumBytes',
  'minimumShare',
  'settledBytes',
  'usedBytes',
  'horizon',
] as const;
type Figure = (typeof FIGURES)[number];

const CELL_BYTES = 8;
const LATE_SPACE_AT = FIGURES.length * CELL_BYTES;
const LIMIT_AT = LATE_SPACE_AT + LateSpace.BYTES;
const ENTRIES_AT = LIMIT_AT + SpaceLimit.BYTES;

/** The figures of a `DiskAccount`, in memory that all threads share. */
export class DiskLedger {
  readonly lateSpace: LateSpace;
  readonly limit: SpaceLimit;
  readonly #figures: Float64Array;
  readonly #entries: BigInt64Array;

  static allocate(threads: number, diskNumber = 0): SharedArrayBuffer {
    const buffer = new SharedArrayBuffer(ENTRIES_AT + threads * ENTRIES.length * CELL_BYTES);
    const ledger = new DiskLedger(buffer);
    ledger.set('number', diskNumber);
    ledger.set('settledBytes', Infinity);
    ledger.set('usedBytes', Infinity);
    ledger.set('horizon', Infinity);
    ledger.limit.lift();
    return buffer;
  }

  constructor(buffer: SharedArrayBuffer) {
    this.#figures = new Float64Array(buffer, 0, FIGURES.length);
    this.lateSpace = new LateSpace(buffer, LATE_SPACE_AT);
    this.limit = new SpaceLimit(buffer, LIMIT_AT);
    this.#entries = new BigInt64Array(buffer, ENTRIES_AT);
  }

  get(figure: Figure): number {
    return this.#figures[FIGURES.indexOf(figure)]!;
  }

  set(figure: Figure, value: number): void {
    this.#figures[FIGURES.indexOf(figure)] = value;
  }

  add(thread: number, entry: LedgerEntry, bytes: number): void {
    Atomics.add(this.#entries, thread * ENTRIES.length + ENTRIES.indexOf(entry), BigInt(bytes));
  }

  clear(thread: number): void {
    this.#entries.fill(0n, thread * ENTRIES.length, (thread + 1) * ENTRIES.length);
  }

  /** Returns the sum over all threads. */
  total(entry: LedgerEntry): number {
    let sum = 0;
    for (let at = ENTRIES.indexOf(entry); at < this.#entries.length; at += ENTRIES.length)
      sum += Number(Atomics.load(this.#entries, at));
    return sum;
  }

  /**
   * Call this before asking the file system for its free space, and pass the answer to the returned
   * function. That adds the larger of the `written` totals from before and after the reading, so
   * that work which removes its output in between does not look like a shortage.
   */
  beginReading(): (freeBytes: number) => void {
    const before = this.total('written');
    return (freeBytes) => {
      this.lateSpace.noteFree(freeBytes);
      const written = Math.max(before, this.total('written'));
      this.set('settledBytes', freeBytes + this.lateSpace.bytes + written);
    };
  }

  /** Ends the corrections of the free space that are too old. The disk's watchdog calls this. */
  expire(nowMs: number): void {
    this.lateSpace.expire(nowMs);
    this.limit.expire(nowMs);
  }
}

/** The entries of one owner, such as an engine or a compaction. */
export class LedgerShare {
  readonly #ledger: DiskLedger;
  readonly #thread: number;
  readonly #entered = new Map<LedgerEntry, number>();

  constructor(ledger: DiskLedger, thread: number) {
    this.#ledger = ledger;
    this.#thread = thread;
  }

  get(entry: LedgerEntry): number {
    return this.#entered.get(entry) ?? 0;
  }

  set(entry: LedgerEntry, bytes: number): void {
    const whole = Math.ceil(bytes);
    this.#ledger.add(this.#thread, entry, whole - this.get(entry));
    this.#entered.set(entry, whole);
  }

  clear(): void {
    for (const entry of this.#entered.keys()) this.set(entry, 0);
  }
}
