/** The progress of continuous queries as their dnodes report it, for `show streams`. */
import type { StreamProgress, StreamsReport } from '@tdnode/contracts';

/** The progress of the queries that run on this dnode, by uid. */
export type StreamRuns = Pick<ReadonlyMap<number, StreamProgress>, 'get'>;

/** A stub for a dnode that runs no continuous queries. */
export const noStreamRuns: StreamRuns = new Map();

/** The latest progress that each dnode has reported. */
export class ReportedRuns {
  readonly #byDnode = new Map<number, ReadonlyMap<number, StreamProgress>>();

  note(dnodeId: number, { runs }: StreamsReport): void {
    this.#byDnode.set(dnodeId, new Map(runs.map((run) => [run.uid, run])));
  }

  /** Returns undefined if the query has not run on that dnode yet. */
  progressOf(uid: number, dnodeId: number): StreamProgress | undefined {
    return this.#byDnode.get(dnodeId)?.get(uid);
  }

  clear(): void {
    this.#byDnode.clear();
  }
}
