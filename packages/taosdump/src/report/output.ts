/** The output and the outcome of a run. */
import type { Totals } from './result-file.ts';

/** Prints lines. */
export interface Output {
  /** To standard output. */
  readonly print: (line: string) => void;
  /** To standard error, for warnings that are not failures. */
  readonly warn: (line: string) => void;
}

/** The result of a run. */
export interface Outcome {
  readonly totals: Totals;
  /** What differs or was not done. Any makes the exit status 2. */
  readonly problems: readonly string[];
}
