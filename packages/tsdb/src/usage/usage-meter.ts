import type { SegmentFile } from '../manifest/segment-file.ts';
import type { MemTable } from '../memtable/memtable.ts';
import { measureFile, usageOf, type UsageByOwner } from './file-usage.ts';
import { TABLES_PER_STEP, TableOwners } from './table-owners.ts';

/** The most pairs of a file and an owner whose usage is kept, at about 100 bytes each. */
const MAX_KEPT_USAGES = 20_000;

/**
 * Measures what the tables of a store take, by owner. Files never change, so the result for each is
 * kept until a table gets another owner.
 */
export class UsageMeter {
  #known = new WeakMap<SegmentFile, UsageByOwner>();
  /** The owners for which `#known` holds: their number and their checksum. */
  #tidEnd = 0;
  #ownersCrc = 0;

  /** Yields where other work may run. The caller retains the files. Throws CorruptionError. */
  *measure(
    files: readonly SegmentFile[],
    memtables: readonly MemTable[],
    ownerOf: (tid: number) => number,
  ): Generator<void, UsageByOwner> {
    const totals: UsageByOwner = new Map();
    for (const memtable of memtables) yield* addUnflushed(totals, memtable, ownerOf);
    const owners = yield* TableOwners.of(files, ownerOf);
    const known = this.#knownFor(owners);
    let pairs = 0;
    for (const file of files) {
      const usages = known.get(file) ?? (yield* measureFile(file, owners));
      pairs += usages.size;
      if (pairs <= MAX_KEPT_USAGES) known.set(file, usages);
      else known.delete(file);
      addFile(totals, usages);
      yield;
    }
    return totals;
  }

  #knownFor(owners: TableOwners): WeakMap<SegmentFile, UsageByOwner> {
    // New tables have higher tids than any in the known files, and outdate nothing.
    if (owners.end < this.#tidEnd || owners.checksum(this.#tidEnd) !== this.#ownersCrc)
      this.#known = new WeakMap();
    this.#tidEnd = owners.end;
    this.#ownersCrc = owners.checksum(owners.end);
    return this.#known;
  }
}

function* addUnflushed(
  totals: UsageByOwner,
  memtable: MemTable,
  ownerOf: (tid: number) => number,
): Generator<void> {
  for (let tid = 1; tid < memtable.tidEnd; tid++) {
    const rows = memtable.rowsOf(tid);
    if (rows > 0) usageOf(totals, ownerOf(tid)).unflushedRows += rows;
    if (tid % TABLES_PER_STEP === 0) yield;
  }
}

function addFile(totals: UsageByOwner, usages: UsageByOwner): void {
  for (const [owner, { bytes, sharedBytes, rows }] of usages) {
    const total = usageOf(totals, owner);
    total.bytes += bytes;
    total.sharedBytes += sharedBytes;
    total.rows += rows;
  }
}
