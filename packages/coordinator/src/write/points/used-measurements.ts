import { grown } from '@tdnode/common';
import type { SeriesSchemas } from '../rows/row-order.ts';
import type { KnownSeries } from './known-series.ts';
import type { Supertable } from './supertable.ts';

/** The measurements of one request, each with the supertable that its points were read against. */
export class UsedMeasurements implements SeriesSchemas {
  count = 0;
  readonly #known: KnownSeries;
  /** By position, which is the order of their first points. */
  readonly #numbers: number[] = [];
  readonly #supertables: (Supertable | undefined)[] = [];
  /** By measurement number: its position plus 1, or 0. */
  #positions = new Int32Array(16);

  constructor(known: KnownSeries) {
    this.#known = known;
  }

  /** Whether all have the supertables that are cached now. If not, the request must be read again. */
  get areCurrent(): boolean {
    for (let position = 0; position < this.count; position++) {
      const stored = this.#supertables[position];
      if (stored === undefined || stored !== this.#known.supertables[this.#numbers[position]!])
        return false;
    }
    return true;
  }

  /** Notes a point of the measurement with this number. */
  add(number: number): void {
    if (number >= this.#positions.length)
      this.#positions = grown(this.#positions, new Int32Array(number * 2));
    if (this.#positions[number] !== 0) return;
    this.#numbers[this.count] = number;
    this.#supertables[this.count] = this.#known.supertables[number];
    this.#positions[number] = ++this.count;
  }

  clear(): void {
    while (this.count > 0) this.#positions[this.#numbers[--this.count]!] = 0;
  }

  positionOf(series: number): number {
    return this.#positions[this.#known.series.measurements[series]!]! - 1;
  }

  nameAt(position: number): string {
    return this.#known.names[this.#numbers[position]!]!;
  }

  names(): string[] {
    return Array.from({ length: this.count }, (_, position) => this.nameAt(position));
  }

  /** The supertable must have been known. */
  supertableAt(position: number): Supertable {
    return this.#supertables[position]!;
  }
}
