/** What the runner and the code of a transfer (a source or a pipe) know of each other. */
import type { TransferDefinition, TransferProgress } from '@tdnode/contracts';

/** Additions to a transfer's totals. */
export type TransferCounts = Partial<
  Pick<TransferProgress, 'messages' | 'rows' | 'bytes' | 'rejected'>
>;

/** What only sources report. */
export type SourceFigures = Pick<TransferProgress, 'revision' | 'kept' | 'lost'>;

/** One run of a transfer. Its texts are shown and logged, so they must contain no secret. */
export interface TransferRun {
  readonly definition: TransferDefinition;
  /**
   * Aborted on a pause, a drop, a change of its definition or remote, a move to another dnode or a
   * shutdown, and after the run has failed.
   */
  readonly signal: AbortSignal;
  /** `detail` is the progress, such as `120 of 900 tables`. Any state but `connecting` ends `failing`. */
  setState(state: 'connecting' | 'copying' | 'running', detail?: string): void;
  /**
   * Since when work has been waiting, in ms since 1970; undefined if none is. It is kept between
   * runs, so the lag grows in an outage.
   */
  setLag(since: number | undefined): void;
  count(added: TransferCounts): void;
  /** Replaces the given figures. They are kept between runs. */
  report(figures: SourceFigures): void;
  /** Sets the last error. The transfer goes on. */
  noteError(message: string): void;
  /** A lasting fault of a part. The status is `degraded` until it is cleared or the run ends. */
  setProblem(message: string | undefined): void;
}

/** Runs until it is aborted. After a rejection the transfer is `failing`, and is run again. */
export type RunTransfer = (run: TransferRun) => Promise<void>;
