/** Records in the target which databases the cluster has, for `restore cluster until`. */
import { isDamage, type Lifetime, type Repository, type Timeline } from '@tdnode/backup';
import { errorMessageOf } from '@tdnode/common';
import { shownDatabases, stateOf, type Context } from '@tdnode/mnode';

/** Returns the databases that existed at a time. */
export function databasesAt({ lifetimes }: Timeline, time: number | 'latest'): Lifetime[] {
  const existing = lifetimes.filter(({ from, to }) =>
    time === 'latest' ? to === undefined : from <= time && time < (to ?? Infinity),
  );
  return [...new Map(existing.map((one) => [one.db, one])).values()];
}

/** Keeps the timeline in the target equal to the catalog. */
export class TimelineWriter {
  readonly #context: Context;
  readonly #repository: Repository;
  #lifetimes: readonly Lifetime[] | undefined;
  /** When `#lifetimes` was last compared with the catalog. */
  #checkedAt = 0;
  #isWritten = true;
  /** Never rejects. */
  #last: Promise<unknown> = Promise.resolve();

  constructor(context: Context, repository: Repository) {
    this.#context = context;
    this.#repository = repository;
  }

  /** Whether this leader has updated it. */
  get isInUse(): boolean {
    return this.#lifetimes !== undefined;
  }

  /** Writes the timeline if it has changed, or with `isForced`. */
  update(isForced = false): Promise<void> {
    const result = this.#last.then(() => this.#update(isForced));
    this.#last = Promise.allSettled([result]);
    return result;
  }

  async #update(isForced: boolean): Promise<void> {
    const { clock, sdb } = this.#context;
    const before = this.#lifetimes ?? (await this.#load());
    const now = Math.ceil(clock.now());
    const lifetimes = this.#advanced(before, now);
    this.#isWritten &&=
      lifetimes.length === before.length && lifetimes.every((one, i) => one === before[i]);
    this.#lifetimes = lifetimes;
    this.#checkedAt = now - 1;
    if (this.#isWritten && !isForced) return;
    await sdb.settled();
    await this.#repository.putTimeline({
      clusterId: sdb.state.clusterId,
      writtenAt: now,
      lifetimes,
    });
    this.#isWritten = true;
  }

  async #load(): Promise<readonly Lifetime[]> {
    try {
      const stored = await this.#repository.timeline(stateOf(this.#context).clusterId);
      this.#checkedAt = stored?.writtenAt ?? 0;
      return stored?.lifetimes ?? [];
    } catch (error) {
      if (!isDamage(error)) throw error;
      this.#context.logger.warn('MND', `${errorMessageOf(error)}, and is written anew`);
      return [];
    }
  }

  /** Ends the lifetimes of dropped databases, and begins those of new and undropped ones. */
  #advanced(lifetimes: readonly Lifetime[], now: number): Lifetime[] {
    const { dbs, dropped } = stateOf(this.#context);
    const ended = lifetimes.map((one) => {
      if (one.to !== undefined || dbs.get(one.db)?.created === one.created) return one;
      const drop = [...dropped.values()].findLast(
        ({ name, droppedAt }) => name === one.db && droppedAt >= one.from,
      );
      return { ...one, to: drop?.droppedAt ?? now };
    });
    const open = new Set(ended.filter(({ to }) => to === undefined).map(({ db }) => db));
    const begun = shownDatabases(stateOf(this.#context))
      .filter(({ name }) => !open.has(name))
      .map(({ name, created }) => {
        const wasKnown = lifetimes.some((one) => one.created === created);
        return { db: name, created, from: wasKnown ? Math.max(created, this.#checkedAt) : created };
      });
    return [...ended, ...begun];
  }
}
