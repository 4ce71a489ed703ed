import type { SegmentEntry } from '../manifest/manifest.ts';

/**
 * The expiry of a partition by one WAL record. It covers the files whose sequence number (`seq`) is
 * below `beforeSeq`: all that existed or were being written at the time. Later files hold rows that
 * were accepted after the expiry.
 */
interface Removal {
  readonly partition: number;
  readonly beforeSeq: number;
  readonly version: number;
}

/**
 * Tracks the partitions that WAL records have expired. Their files are hidden from readers at once,
 * and removed when the record can no longer be rolled back. After a restart, WAL replay restores
 * this state until a flush covers the record.
 */
export class ExpiredPartitions {
  #removals: Removal[] = [];

  add(version: number, partitions: readonly number[], beforeSeq: number): void {
    for (const partition of partitions) this.#removals.push({ partition, beforeSeq, version });
  }

  /** Whether a record up to version `upTo` expired the file. */
  has({ partition, seq }: SegmentEntry, upTo = Infinity): boolean {
    return this.#removals.some(
      (one) => one.partition === partition && seq < one.beforeSeq && one.version <= upTo,
    );
  }

  /** The `seq` of each file that a record up to version `upTo` expired. */
  expiredSeqs(segments: readonly SegmentEntry[], upTo: number): number[] {
    if (this.#removals.length === 0) return [];
    return segments.filter((entry) => this.has(entry, upTo)).map(({ seq }) => seq);
  }

  /** Drops the entries that a flush up to this version has made permanent. */
  forget(upTo: number): void {
    if (this.#removals.length > 0)
      this.#removals = this.#removals.filter(({ version }) => version > upTo);
  }
}
