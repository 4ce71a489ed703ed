/** Where a reader goes on. */
interface Start {
  /** In the reader's own unit, such as bytes. */
  readonly offset: number;
  /** The number of lines or series before it. */
  readonly line: number;
}

const BEGINNING: Start = { offset: 0, line: 0 };

/**
 * The points of a request that are stored together: all of them, unless they do not fit in memory.
 * A reader begins at `start`, and asks `endsAt` before each point. If a reader does neither, its
 * request is never divided.
 */
export class RequestPart {
  readonly start: Start;
  readonly #maxPoints: number;
  #points = 0;
  #end: Start | undefined;

  constructor(start = BEGINNING, maxPoints = Infinity) {
    this.start = start;
    this.#maxPoints = maxPoints;
  }

  /** Whether the point at this place belongs to the next part, so that the reader must stop. */
  endsAt(offset: number, line: number): boolean {
    if (this.#points < this.#maxPoints) {
      this.#points++;
      return false;
    }
    this.#end = { offset, line };
    return true;
  }

  /** Prepares for reading the part, which may happen several times. */
  rewind(): void {
    this.#points = 0;
    this.#end = undefined;
  }

  /** The part after this one; undefined if the reader has reached the end of the request. */
  next(): RequestPart | undefined {
    return this.#end && new RequestPart(this.#end, this.#maxPoints);
  }

  /** The first half of the points that were read; undefined if they cannot be divided. */
  firstHalf(): RequestPart | undefined {
    return this.#points < 2 ? undefined : new RequestPart(this.start, this.#points >> 1);
  }
}
