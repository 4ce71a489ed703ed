/**
 * Data-dependent windows: sessions, states, events and counts. A cutter follows one group of one
 * table, and a window that is open at the end of a block continues in the next. Windows are
 * identified by number, because rows of a subquery may have equal times.
 */
import type { Member } from '@tdnode/codec';
import { timeArithmetic, type TagValue, type TimeArithmetic } from '@tdnode/common';
import type { RowWindow, Window } from '@tdnode/contracts';
import { isNull, valueOf } from '../../functions/cells.ts';
import type { SelectedRows } from '../../operators/block-rows.ts';
import type { ScanBlock } from '../../scan.ts';
import type { BlockRange } from '../scan/block-range.ts';
import { sameRowsEnd } from '../../operators/vectors.ts';

/**
 * Receives the rows `[from, to)` of the range that belong to this window. The rows may be empty.
 */
type Take = (window: number, from: number, to: number) => void;

/** Cuts the selected rows of blocks into windows. */
export interface RowWindows {
  cut(block: ScanBlock, rows: SelectedRows, range: BlockRange, take: Take): void;
  /** The number of a window that has not been closed, and is excluded from the result. */
  readonly unfinished?: number | undefined;
}

export function rowWindows(window: RowWindow): RowWindows {
  switch (window.kind) {
    case 'session':
      return new Sessions(window);
    case 'state':
      return new States(window);
    case 'event':
      return new Events(window);
    case 'count':
      return new Counts(window);
  }
}

class Sessions implements RowWindows {
  readonly #gap: number;
  readonly #times: TimeArithmetic;
  #window = 0;
  #last = NaN;

  constructor(window: Member<Window, 'session'>) {
    this.#gap = window.gap;
    this.#times = timeArithmetic(window.precision);
  }

  cut(_block: ScanBlock, _rows: SelectedRows, { ts, from, to }: BlockRange, take: Take): void {
    let start = from;
    for (let i = from; i < to; i++) {
      if (this.#last === this.#last && this.#times.between(this.#last, ts[i]!) > this.#gap) {
        take(this.#window++, start, i);
        start = i;
      }
      this.#last = ts[i]!;
    }
    take(this.#window, start, to);
  }
}

/** Rows whose state is NULL do not end a state, and are in no window. */
class States implements RowWindows {
  readonly #index: number;
  #window = 0;
  /** Undefined before the first state. */
  #state: TagValue | undefined;

  constructor(window: Member<Window, 'state'>) {
    this.#index = window.index;
  }

  cut(block: ScanBlock, rows: SelectedRows, { from, to }: BlockRange, take: Take): void {
    const vector = block.column(this.#index);
    const vectors = [vector];
    let start = from;
    for (let i = from; i < to; i++) {
      const row = rowAt(rows, i);
      if (isNull(vector, row)) {
        take(this.#window, start, i);
        start = i + 1;
        continue;
      }
      const value = valueOf(vector, row);
      if (isSame(value, this.#state)) continue;
      take(this.#window++, start, i);
      start = i;
      this.#state = value instanceof Uint8Array ? value.slice() : value;
      if (rows.selection === undefined) i = sameRowsEnd(vectors, i, to) - 1;
    }
    take(this.#window, start, to);
  }
}

function isSame(a: TagValue, b: TagValue | undefined): boolean {
  if (a instanceof Uint8Array && b instanceof Uint8Array) return Buffer.compare(a, b) === 0;
  // One block may have a value as a number, and the next as a 64-bit integer.
  return typeof a !== typeof b && typeof b !== 'object' && b !== undefined
    ? String(a) === String(b)
    : a === b;
}

class Events implements RowWindows {
  unfinished: number | undefined;
  readonly #window: Member<Window, 'event'>;
  #count = 0;

  constructor(window: Member<Window, 'event'>) {
    this.#window = window;
  }

  cut(block: ScanBlock, rows: SelectedRows, { from, to }: BlockRange, take: Take): void {
    const [opens, closes] = [block.column(this.#window.opens), block.column(this.#window.closes)];
    let start = from;
    for (let i = from; i < to; i++) {
      const row = rowAt(rows, i);
      if (this.unfinished === undefined) {
        if (valueOf(opens, row) !== 1) continue;
        this.unfinished = this.#count++;
        start = i;
      }
      if (valueOf(closes, row) !== 1) continue;
      take(this.unfinished, start, i + 1);
      this.unfinished = undefined;
    }
    if (this.unfinished !== undefined) take(this.unfinished, start, to);
  }
}

/** The last windows have fewer rows. */
class Counts implements RowWindows {
  readonly #window: Member<Window, 'count'>;
  #seen = 0;

  constructor(window: Member<Window, 'count'>) {
    this.#window = window;
  }

  cut(_block: ScanBlock, _rows: SelectedRows, { from, to }: BlockRange, take: Take): void {
    const { rows, step } = this.#window;
    const shift = from - this.#seen;
    const first = Math.max(0, Math.floor((this.#seen - rows) / step) + 1);
    this.#seen += to - from;
    for (let window = first; window * step < this.#seen; window++)
      take(
        window,
        Math.max(from, window * step + shift),
        Math.min(to, window * step + rows + shift),
      );
  }
}

/** Maps an index of the range to a row of the block. */
function rowAt(rows: SelectedRows, index: number): number {
  return rows.selection === undefined ? index : rows.selection[index]!;
}
