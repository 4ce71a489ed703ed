/** Windows as functions of their starts. */
export interface WindowCutter {
  /** Start of the earliest window that holds time `ts`. */
  first(ts: number): number;
  /** Where the window that begins at `start` ends; the end is not part of it. */
  end(start: number): number;
  /** Start of the window after the one that begins at `start`. */
  next(start: number): number;
  /** Ticks from one start to the next, where that is constant and stored times are ticks. */
  readonly step?: number;
  /** Whether windows share times, so that a row may lie in several. */
  readonly overlaps: boolean;
}
