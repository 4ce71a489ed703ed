/** A page has this many consecutive uids. It is small, because a single table keeps it alive. */
const PAGE_UIDS = 32;

interface Creator {
  readonly user: string;
  tables: number;
}

/**
 * The users who have created the existing child and normal tables of a database, by uid. Root's
 * tables have no entry. Tables that were created together take about ten bytes each.
 */
export class TableCreators {
  readonly #pages = new Map<number, (Creator | undefined)[]>();
  readonly #byUser = new Map<string, Creator>();

  get(uid: number): string | undefined {
    return this.#pages.get(pageOf(uid))?.[uid % PAGE_UIDS]?.user;
  }

  /** The number of a user's tables. */
  countOf(user: string): number {
    return this.#byUser.get(user)?.tables ?? 0;
  }

  set(uid: number, user: string): void {
    this.delete(uid);
    let creator = this.#byUser.get(user);
    if (creator === undefined) {
      creator = { user, tables: 0 };
      this.#byUser.set(user, creator);
    }
    let page = this.#pages.get(pageOf(uid));
    if (page === undefined) {
      page = Array.from<Creator | undefined>({ length: PAGE_UIDS });
      this.#pages.set(pageOf(uid), page);
    }
    page[uid % PAGE_UIDS] = creator;
    creator.tables++;
  }

  delete(uid: number): void {
    const page = this.#pages.get(pageOf(uid));
    const creator = page?.[uid % PAGE_UIDS];
    if (page === undefined || creator === undefined) return;
    page[uid % PAGE_UIDS] = undefined;
    creator.tables--;
    if (creator.tables === 0) this.#byUser.delete(creator.user);
    if (page.every((one) => one === undefined)) this.#pages.delete(pageOf(uid));
  }

  /** Visits the tables in the order of their uids. */
  forEach(visit: (uid: number, user: string) => void): void {
    for (const number of Float64Array.from(this.#pages.keys()).sort()) {
      const page = this.#pages.get(number)!;
      for (let at = 0; at < PAGE_UIDS; at++) {
        const creator = page[at];
        if (creator !== undefined) visit(number * PAGE_UIDS + at, creator.user);
      }
    }
  }
}

function pageOf(uid: number): number {
  return Math.floor(uid / PAGE_UIDS);
}
