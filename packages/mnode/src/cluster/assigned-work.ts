import { runnerOf } from './stream-assignment.ts';

/** The progress of the work that runs on this dnode, by uid. */
export type LocalRuns<Progress> = Pick<ReadonlyMap<number, Progress>, 'get'>;

interface Identified {
  readonly uid: number;
}

interface Runners {
  /** The id of this dnode. */
  readonly self: number;
  /** The ids of the dnodes that can take work. */
  runners(): readonly number[];
}

/**
 * One kind of background work, continuous queries or transfers, that the mnode leader spreads over
 * the dnodes. They get their share in status responses, and report its progress.
 */
export class AssignedWork<Definition extends Identified, Progress> {
  readonly #cluster: Runners;
  readonly #definitions: () => Definition[];
  readonly #hashOf: (share: readonly Definition[]) => number;
  readonly #reported = new Map<number, ReadonlyMap<number, Progress>>();

  constructor(
    cluster: Runners,
    definitions: () => Definition[],
    hashOf: (share: readonly Definition[]) => number,
  ) {
    this.#cluster = cluster;
    this.#definitions = definitions;
    this.#hashOf = hashOf;
  }

  /** The work that a dnode must run. */
  shareOf(dnodeId: number): Definition[] {
    const all = this.#definitions();
    if (all.length === 0) return all;
    const runners = this.#cluster.runners();
    return all.filter(({ uid }) => runnerOf(uid, runners) === dnodeId);
  }

  /** Keeps the reported progress. Returns the dnode's share if it differs from the one that it has. */
  onReport(
    dnodeId: number,
    report:
      | { readonly hash: number; readonly runs: readonly (Progress & Identified)[] }
      | undefined,
  ): Definition[] | undefined {
    if (report === undefined) return undefined;
    this.#reported.set(dnodeId, new Map(report.runs.map((run) => [run.uid, run])));
    const share = this.shareOf(dnodeId);
    return this.#hashOf(share) === report.hash ? undefined : share;
  }

  /** The dnode to which the work is assigned, and its progress if it has run there. */
  locate(
    uid: number,
    local: LocalRuns<Progress>,
  ): { readonly dnodeId: number; readonly progress: Progress | undefined } {
    const { self } = this.#cluster;
    const dnodeId = runnerOf(uid, this.#cluster.runners()) ?? self;
    return {
      dnodeId,
      progress: (dnodeId === self ? local : this.#reported.get(dnodeId))?.get(uid),
    };
  }

  /** Forgets all reports. */
  clear(): void {
    this.#reported.clear();
  }
}
