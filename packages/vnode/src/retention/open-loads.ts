import { timeArithmetic, type PayloadGroup } from '@tdnode/common';
import { OPEN_LOAD_MS, type RowHold, type TimeRange } from '@tdnode/contracts';
import type { MetaSchema } from '../meta/meta.ts';
import type { Retention, RetentionHost } from './retention.ts';

/** Bounds the size of a cut's WAL record. */
const MAX_SPARED_TABLES = 10_000;

/** The parts of a vnode that `OpenLoads` uses. */
export interface LoadHost extends Pick<RetentionHost, 'clock' | 'options'> {
  readonly retention: Pick<Retention, 'timeAt'>;
}

/**
 * Knows how far each table is with a load of old rows, such as an import or a device's backlog. A cut
 * of `max_size` spares the window that a table is still loading. Otherwise a rollup would never see
 * all rows of that window together. All times of rows are stored times.
 */
export class OpenLoads {
  readonly #vnode: LoadHost;
  /** Rows before this time belong to windows that have been computed. -Infinity without a limit. */
  #lateBefore = -Infinity;
  /** By tid: the newest late row of the table's last late write, and the monotonic time of that write. */
  #positions = new Float64Array(0);
  #writtenAt = new Float64Array(0);

  constructor(vnode: LoadHost) {
    this.#vnode = vnode;
  }

  /** Called with the holds of each order, or with none if the database has no limit. */
  watch(holds: readonly RowHold[]): void {
    this.#lateBefore = holds.reduce((latest, { from }) => Math.max(latest, from), -Infinity);
  }

  /** `tids[i]` is the table of the group's segment i. */
  note({ ts, tsMin, rowFrom }: PayloadGroup, tids: Uint32Array): void {
    if (tsMin >= this.#lateBefore) return;
    const now = this.#vnode.clock.monotonic();
    for (let i = 0; i < tids.length; i++) {
      let position = -Infinity;
      for (let row = rowFrom[i]!; row < rowFrom[i + 1]!; row++)
        if (ts[row]! < this.#lateBefore && ts[row]! > position) position = ts[row]!;
      if (position === -Infinity) continue;
      const tid = tids[i]!;
      if (tid >= this.#positions.length) this.#grow(tid);
      this.#positions[tid] = position;
      this.#writtenAt[tid] = now;
    }
  }

  /** By tid, the times around the window that a table is loading, if a cut would reach them. */
  sparedBy(cut: number, schema: MetaSchema, holds: readonly RowHold[]): Map<number, TimeRange> {
    const { clock, options, retention } = this.#vnode;
    const spared = new Map<number, TimeRange>();
    const lengths = holds.flatMap((hold) => (hold.uid === schema.uid ? (hold.windowMs ?? []) : []));
    if (lengths.length === 0) return spared;
    const windowMs = Math.max(...lengths);
    const times = timeArithmetic(options.precision);
    const since = clock.monotonic() - OPEN_LOAD_MS;
    for (const tid of schema.tids) {
      if ((this.#writtenAt[tid] ?? -Infinity) < since) continue;
      const positionMs = times.toMs(this.#positions[tid]!);
      const from = retention.timeAt(positionMs - windowMs);
      if (from < cut) spared.set(tid, { from, to: retention.timeAt(positionMs + windowMs) });
      if (spared.size === MAX_SPARED_TABLES) break;
    }
    return spared;
  }

  #grow(tid: number): void {
    const positions = new Float64Array(2 * tid + 1);
    const writtenAt = new Float64Array(positions.length).fill(-Infinity);
    positions.set(this.#positions);
    writtenAt.set(this.#writtenAt);
    this.#positions = positions;
    this.#writtenAt = writtenAt;
  }
}
