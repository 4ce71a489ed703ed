/** How a run reports. */
import type { Totals } from './result-file.ts';

/** Prints lines. */
export interface Output {
  /** To standard output. */
  readonly say: (line: string) => void;
  /** To standard error, for what the user should know although it is no failure. */
  readonly warn: (line: string) => void;
}

/** The end of a run. */
export interface Outcome {
  readonly totals: Totals;
  /** What differs or was not done. Any makes the exit status 2. */
  readonly problems: readonly string[];
}
