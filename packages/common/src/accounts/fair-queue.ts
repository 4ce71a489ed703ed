/** A queue in which users take turns. The items of one user keep their order. */
export class FairQueue<User, Item> {
  /** The user whose turn is next comes first. No list is empty. */
  readonly #lists = new Map<User, Item[]>();

  get isEmpty(): boolean {
    return this.#lists.size === 0;
  }

  push(user: User, item: Item): void {
    this.#lists.getOrInsert(user, []).push(item);
  }

  /** Puts an item before the user's others. */
  unshift(user: User, item: Item): void {
    this.#lists.set(user, [item, ...(this.#lists.get(user) ?? [])]);
  }

  shift(): Item | undefined {
    for (const [user, list] of this.#lists) {
      this.#lists.delete(user);
      if (list.length > 1) this.#lists.set(user, list);
      return list.shift();
    }
    return undefined;
  }

  /** Removes an item, if it is queued. */
  remove(user: User, item: Item): void {
    const list = this.#lists.get(user) ?? [];
    const at = list.indexOf(item);
    if (at >= 0) list.splice(at, 1);
    if (list.length === 0) this.#lists.delete(user);
  }

  removeAll(user: User): void {
    this.#lists.delete(user);
  }
}

/**
 * Chooses which of the `due` jobs to start beside those of `running`, which lists their users. Users
 * take turns for the `slots`, and one without a running job always starts one, so that nobody waits
 * for the slow jobs of others.
 */
export function fairStarts<Job>(
  due: readonly Job[],
  userOf: (job: Job) => string,
  running: readonly string[],
  slots: number,
): Job[] {
  const queue = new FairQueue<string, Job>();
  for (const job of due) queue.push(userOf(job), job);
  const busy = new Set(running);
  const starts: Job[] = [];
  for (let job = queue.shift(); job !== undefined; job = queue.shift()) {
    if (busy.has(userOf(job)) && running.length + starts.length >= slots) continue;
    busy.add(userOf(job));
    starts.push(job);
  }
  return starts;
}
