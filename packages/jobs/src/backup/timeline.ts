/** Records in the target which databases the cluster has, for `restore cluster until`. */
import { isDamage, type Lifetime, type Repository, type Timeline } from '@tdnode/backup-store';
import { errorMessageOf } from '@tdnode/common';
import { shownDatabases, stateOf, type Context } from '@tdnode/mnode';

/** Returns the databases that existed at a time. */
export function databasesAt({ lifetimes }: Timeline, time: number | 'latest'): Lifetime[] {
  const existing = lifetimes.filter(({ from, to }) =>
    time === 'latest' ? to === undefined : from <= time && time < (to ?? Infinity),
  );
  return [...new Map(existing.map((one) => [one.db, one])).values()];
}

/**
 * Returns the name that the database `db` of the time `from` has at the time `until`, or undefined if
 * it was dropped in between.
 */
export function laterName(
  { lifetimes }: Timeline,
  db: string,
  from: number,
  until: number,
): string | undefined {
  let name: string | undefined = db;
  const ended = lifetimes.filter(({ to = -Infinity }) => from <= to && to <= until);
  for (const one of ended.sort((a, b) => a.to! - b.to!)) if (one.db === name) name = one.renamedTo;
  return name;
}

/** Keeps the timeline in the target equal to the catalog. */
export class TimelineWriter {
  readonly #context: Context;
  readonly #repository: Repository;
  #lifetimes: readonly Lifetime[] | undefined;
  /** When `#lifetimes` was last compared with the catalog. */
  #checkedAt = 0;
  /** What the target has. */
  #written: readonly Lifetime[] = [];
  #writtenAt = 0;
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

  /** Ends the lifetime of a database's old name. The next update writes that. */
  noteRename(db: string, renamedTo: string): void {
    const last = this.#lifetimes?.findLast((one) => one.db === db);
    if (last === undefined) return;
    const to = last.to ?? Math.ceil(this.#context.clock.now());
    this.#lifetimes = this.#lifetimes!.map((one) =>
      one === last ? { ...one, to, renamedTo } : one,
    );
  }

  /** Writes the timeline if it has changed, or with `isForced`. */
  update(isForced = false): Promise<void> {
    const result = this.#last.then(() => this.#update(isForced));
    this.#last = Promise.allSettled([result]);
    return result;
  }

  async #update(isForced: boolean): Promise<void> {
    const { clock, sdb } = this.#context;
    const before = this.#lifetimes ?? (this.#written = await this.#load());
    const now = Math.ceil(clock.now());
    const lifetimes = this.#advanced(before, now);
    const isWritten = lifetimes.every((one, i) => one === this.#written[i]);
    this.#lifetimes = lifetimes;
    this.#checkedAt = now - 1;
    if (isWritten && !isForced) return;
    await sdb.settled();
    // The timeline with the highest time counts, so a clock that was set back must not decide it.
    const writtenAt = (this.#writtenAt = Math.max(now, this.#writtenAt + 1));
    await this.#repository.putTimeline({ clusterId: sdb.state.clusterId, writtenAt, lifetimes });
    this.#written = lifetimes;
  }

  async #load(): Promise<readonly Lifetime[]> {
    try {
      const stored = await this.#repository.timeline(stateOf(this.#context).clusterId);
      this.#writtenAt = stored?.writtenAt ?? 0;
      this.#checkedAt = Math.min(this.#writtenAt, Math.floor(this.#context.clock.now()));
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
