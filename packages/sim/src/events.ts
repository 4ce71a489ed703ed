/** Virtual time: scheduled events, ordered by time and then by insertion. */
import { ManualClock } from '@tdnode/testkit';

interface Event {
  readonly at: number;
  readonly order: number;
  readonly run: () => void;
}

/** A heap of events, and the clock that they advance. */
export class EventQueue {
  readonly clock = new ManualClock();
  #heap: Event[] = [];
  #order = 0;
  /** The number of events run so far. */
  count = 0;

  /** Milliseconds since the start. */
  get now(): number {
    return this.clock.monotonic();
  }

  /** Schedules `run` after `delayMs`. */
  after(delayMs: number, run: () => void): void {
    const event = { at: this.now + delayMs, order: this.#order++, run };
    let i = this.#heap.push(event) - 1;
    while (i > 0) {
      const parent = (i - 1) >> 1;
      if (!isBefore(event, this.#heap[parent]!)) break;
      this.#heap[i] = this.#heap[parent]!;
      i = parent;
    }
    this.#heap[i] = event;
  }

  /** Runs the next event. Returns false if there is none. */
  step(): boolean {
    const first = this.#heap[0];
    if (first === undefined) return false;
    const last = this.#heap.pop()!;
    if (this.#heap.length > 0) this.#sink(last);
    this.clock.advance(first.at - this.now);
    this.count++;
    first.run();
    return true;
  }

  #sink(event: Event): void {
    const heap = this.#heap;
    let i = 0;
    for (;;) {
      let child = 2 * i + 1;
      if (child >= heap.length) break;
      if (child + 1 < heap.length && isBefore(heap[child + 1]!, heap[child]!)) child++;
      if (!isBefore(heap[child]!, event)) break;
      heap[i] = heap[child]!;
      i = child;
    }
    heap[i] = event;
  }
}

function isBefore(a: Event, b: Event): boolean {
  return a.at < b.at || (a.at === b.at && a.order < b.order);
}
