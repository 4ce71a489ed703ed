/** How far continuous queries are, as the dnodes that run them say, for `show streams`. */
import type { StreamProgress, StreamsReport } from '@tdnode/contracts';

/** Where the runner on this dnode says how far each is, by uid. */
export type StreamRuns = Pick<ReadonlyMap<number, StreamProgress>, 'get'>;

/** Where nothing runs. */
export const noStreamRuns: StreamRuns = new Map();

/** What the dnodes reported last. */
export class ReportedRuns {
  readonly #byDnode = new Map<number, ReadonlyMap<number, StreamProgress>>();

  note(dnodeId: number, { runs }: StreamsReport): void {
    this.#byDnode.set(dnodeId, new Map(runs.map((run) => [run.uid, run])));
  }

  /** undefined: it has not run there yet. */
  progressOf(uid: number, dnodeId: number): StreamProgress | undefined {
    return this.#byDnode.get(dnodeId)?.get(uid);
  }

  clear(): void {
    this.#byDnode.clear();
  }
}
