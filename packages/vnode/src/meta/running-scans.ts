/** Tables that were dropped when `lastScan` was the latest scan to have begun. */
interface HeldTables {
  readonly lastScan: number;
  readonly tids: number[];
}

/**
 * Tracks the dropped tables that a running scan may still ask for: those dropped after the scan
 * began. Scans that begin after a drop do not hold its table, so it is released even under a steady
 * flow of queries.
 */
export class RunningScans {
  /** The numbers of the scans, in ascending order. */
  readonly #running = new Set<number>();
  #lastScan = 0;
  /** By ascending `lastScan`. */
  readonly #held: HeldTables[] = [];

  /** Returns the number to pass to `end`. */
  begin(): number {
    this.#running.add(++this.#lastScan);
    return this.#lastScan;
  }

  /** Ends a scan, and calls `release` for each table that no other scan holds. */
  end(scan: number, release: (tid: number) => void): void {
    this.#running.delete(scan);
    if (this.#held.length === 0) return;
    const [oldest = Infinity] = this.#running;
    while (this.#held.length > 0 && this.#held[0]!.lastScan < oldest)
      for (const tid of this.#held.shift()!.tids) release(tid);
  }

  /** Holds a table that is being dropped. Returns false if no scan is running. */
  hold(tid: number): boolean {
    if (this.#running.size === 0) return false;
    const newest = this.#held.at(-1);
    if (newest?.lastScan === this.#lastScan) newest.tids.push(tid);
    else this.#held.push({ lastScan: this.#lastScan, tids: [tid] });
    return true;
  }

  /** Calls `visit` for each table that is held. */
  forEachHeld(visit: (tid: number) => void): void {
    for (const { tids } of this.#held) for (const tid of tids) visit(tid);
  }
}
