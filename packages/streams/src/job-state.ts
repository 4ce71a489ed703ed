/** The state of one continuous query that its `StreamJob` and its `JobKind` share. */
import type { BoundQuery, StreamHost } from './bound-query.ts';
import { FailedTables } from './failed-tables.ts';
import { describeExpired } from './notices.ts';
import type { WindowRange } from './result-batch.ts';
import type { TableFailures } from './result-child-tables.ts';
import type { StreamCursor } from './schedule.ts';
import type { SourceCoverage } from './source-coverage.ts';
import type { StreamFeed } from './stream-feed.ts';

/** What a job needs besides its query. */
export interface JobHost extends StreamHost {
  /** The delay before a failed table is retried. */
  readonly retryMs: number;
  /** Tells the user of something that does not stop the query. */
  readonly onNotice: (text: string) => void;
}

/** A query, and what it knows of its source. */
export interface JobInputs {
  readonly query: BoundQuery;
  readonly feed: StreamFeed;
  readonly coverage: SourceCoverage;
}

/**
 * Only the `StreamJob` assigns these fields. Its `JobKind` reads them, and reports through the
 * methods.
 */
export class JobState {
  readonly host: JobHost;
  readonly coverage: SourceCoverage;
  readonly failed = new FailedTables();
  query: BoundQuery;
  cursor: StreamCursor;
  /** The outcome of the last comparison of tags. */
  tags: Awaited<ReturnType<BoundQuery['copyTags']>> = { tables: 0, problem: undefined };

  constructor({ query, coverage }: JobInputs, cursor: StreamCursor, host: JobHost) {
    this.host = host;
    this.coverage = coverage;
    this.query = query;
    this.cursor = cursor;
  }

  /** Schedules a retry of these windows for the tables whose results were not stored. */
  noteFailures(failures: TableFailures, range: WindowRange): void {
    const { environment, retryMs } = this.host;
    this.failed.add(failures, range, environment.clock.monotonic() + retryMs);
  }

  /** Tells the user that expiry prevents computing the windows that begin at `from`. */
  reportExpired(from: number): void {
    const to = this.coverage.wholeFrom;
    this.host.onNotice(describeExpired({ from, to }, this.query.partitions));
  }
}
