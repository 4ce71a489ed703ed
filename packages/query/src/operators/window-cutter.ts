/** The geometry of interval windows, each identified by its start. */
export interface WindowCutter {
  /** The start of the earliest window that contains `ts`. */
  first(ts: number): number;
  /** The exclusive end of the window that begins at `start`. */
  end(start: number): number;
  /** Start of the window after the one that begins at `start`. */
  next(start: number): number;
  /** Ticks between consecutive starts, if that is constant and stored times are ticks. */
  readonly step?: number;
  /** Whether windows overlap, so that a row may lie in several. */
  readonly overlaps: boolean;
}
