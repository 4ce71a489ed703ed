/** No run crosses a multiple of this, so a change of one uid moves few runs. */
const BUCKET_UIDS = 1024;

/** Tables with consecutive uids and one creator. */
interface Run {
  from: number;
  /** Exclusive. */
  to: number;
  readonly user: string;
}

/** Receives `count` consecutive uids that one user has created. */
export type VisitRun = (firstUid: number, user: string, count: number) => void;

/**
 * The users who have created the existing child and normal tables of a database, by uid. Root's
 * tables have no entry. Tables that were created together share one.
 */
export class TableCreators {
  /** The runs of each bucket, ascending. */
  readonly #buckets = new Map<number, Run[]>();
  readonly #counts = new Map<string, number>();

  get isEmpty(): boolean {
    return this.#counts.size === 0;
  }

  get(uid: number): string | undefined {
    const run = this.#buckets.get(bucketOf(uid))?.findLast(({ from }) => from <= uid);
    return run !== undefined && uid < run.to ? run.user : undefined;
  }

  /** The number of a user's tables. */
  countOf(user: string): number {
    return this.#counts.get(user) ?? 0;
  }

  set(firstUid: number, user: string, count = 1): void {
    this.delete(firstUid, count);
    const end = firstUid + count;
    for (let from = firstUid; from < end; from = bucketEndOf(from)) {
      const to = Math.min(end, bucketEndOf(from));
      const runs = this.#buckets.getOrInsert(bucketOf(from), []);
      const at = runs.findLastIndex((run) => run.from < from) + 1;
      const previous = runs[at - 1];
      if (previous?.user === user && previous.to === from) previous.to = to;
      else runs.splice(at, 0, { from, to, user });
    }
    this.#count(user, count);
  }

  /** Forgets `count` consecutive uids. `visit` gets those that had a creator, in ascending order. */
  delete(firstUid: number, count = 1, visit?: VisitRun): void {
    const end = firstUid + count;
    for (let from = firstUid; from < end; from = bucketEndOf(from)) {
      const runs = this.#buckets.get(bucketOf(from));
      if (runs === undefined) continue;
      this.#cutOut(runs, from, end, visit);
      if (runs.length === 0) this.#buckets.delete(bucketOf(from));
    }
  }

  /** Visits the runs in the order of their uids. */
  forEach(visit: VisitRun): void {
    for (const bucket of Float64Array.from(this.#buckets.keys()).sort())
      for (const { from, to, user } of this.#buckets.get(bucket)!) visit(from, user, to - from);
  }

  #cutOut(runs: Run[], from: number, to: number, visit: VisitRun | undefined): void {
    const first = runs.findLastIndex((run) => run.to <= from) + 1;
    const left: Run[] = [];
    let at = first;
    for (; at < runs.length && runs[at]!.from < to; at++) {
      const run = runs[at]!;
      const start = Math.max(run.from, from);
      const count = Math.min(run.to, to) - start;
      this.#count(run.user, -count);
      visit?.(start, run.user, count);
      if (run.from < from) left.push({ ...run, to: from });
      if (run.to > to) left.push({ ...run, from: to });
    }
    runs.splice(first, at - first, ...left);
  }

  #count(user: string, added: number): void {
    const count = this.countOf(user) + added;
    if (count > 0) this.#counts.set(user, count);
    else this.#counts.delete(user);
  }
}

function bucketOf(uid: number): number {
  return Math.floor(uid / BUCKET_UIDS);
}

function bucketEndOf(uid: number): number {
  return (bucketOf(uid) + 1) * BUCKET_UIDS;
}
