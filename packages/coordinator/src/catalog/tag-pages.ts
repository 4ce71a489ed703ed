import type { DbMeta, DirectoryService, TagPage } from '@tdnode/contracts';
import { chooseVgroups, type QueryPlan } from '@tdnode/query';

/** A plan fetches at most this many pages, and takes the values of others to be in every vgroup. */
const MAX_FETCHES = 32;
/** The memory for a vgroup's entry in a page, or for a value that was added. */
const ENTRY_BYTES = 128;

interface Page extends Pick<TagPage, 'from' | 'to'> {
  readonly vgroups: ReadonlyMap<number, TagPage['vgroups'][number]>;
  /** The last split of each vgroup is known to be that of this description. */
  fits?: DbMeta;
}

/** It only grows, so pages and added values may arrive in any order. Anything else replaces it. */
interface DatabaseTags {
  readonly pages: Page[];
  /** By hash, the vgroups that have gained the value. */
  readonly added: Map<number, Set<number>>;
  fetching: Promise<void> | undefined;
  bytes: number;
}

const anywhere = (): boolean => true;

/** A thread's copy of the tag values that vgroups may have (docs/internals/protocols/catalog.md). */
export class TagPages {
  readonly #directory: Pick<DirectoryService, 'tagPage'>;
  readonly #limitBytes: number;
  readonly #databases = new Map<string, DatabaseTags>();

  constructor(directory: Pick<DirectoryService, 'tagPage'>, limitBytes: number) {
    this.#directory = directory;
    this.#limitBytes = limitBytes;
  }

  /** Applies `chooseVgroups` to a plan that was made with `databases`. Waits only for missing pages. */
  choose(
    plan: QueryPlan,
    databases: readonly DbMeta[],
    basis: Parameters<typeof chooseVgroups>[2],
  ): QueryPlan | Promise<QueryPlan> {
    // What was current when the statement began serves it to its end, even if it is evicted.
    const held = databases.map(({ name }) => this.#tagsOf(name));
    const attempt = (fetches: number): QueryPlan | Promise<QueryPlan> => {
      let fetching: Promise<void> | undefined;
      const lookUp = (db: string, hash: number): ((vgId: number) => boolean) => {
        const at = databases.findIndex(({ name }) => name === db);
        const tags = held[at]!;
        const page = tags.pages.find(({ from, to }) => from <= hash && hash <= to);
        if (page !== undefined)
          return fits(page, databases[at]!) ? testOf(page, tags, hash) : anywhere;
        if (fetches < MAX_FETCHES) fetching ??= tags.fetching ??= this.#fetch(db, tags, hash);
        return anywhere;
      };
      const chosen = chooseVgroups(plan, lookUp, basis);
      return fetching?.then(() => attempt(fetches + 1)) ?? chosen;
    };
    return attempt(0);
  }

  add(db: string, vgId: number, hashes: readonly number[]): void {
    const tags = this.#databases.get(db);
    // A page that is requested later has them.
    if (tags === undefined || (tags.pages.length === 0 && tags.fetching === undefined)) return;
    for (const hash of hashes) tags.added.set(hash, (tags.added.get(hash) ?? new Set()).add(vgId));
    this.#grow(tags, hashes.length * ENTRY_BYTES);
  }

  /** Evicts one database or, with an empty name, all. */
  evict(db: string): void {
    if (db === '') this.#databases.clear();
    else this.#databases.delete(db);
  }

  #tagsOf(db: string): DatabaseTags {
    let tags = this.#databases.get(db);
    if (tags === undefined) {
      tags = { pages: [], added: new Map(), fetching: undefined, bytes: 0 };
      this.#databases.set(db, tags);
    }
    return tags;
  }

  async #fetch(db: string, tags: DatabaseTags, hash: number): Promise<void> {
    try {
      const { from, to, vgroups } = await this.#directory.tagPage({ db, hash });
      tags.pages.push({ from, to, vgroups: new Map(vgroups.map((one) => [one.vgId, one])) });
      const bytes = vgroups.reduce((sum, { hashes }) => sum + ENTRY_BYTES + hashes.byteLength, 0);
      this.#grow(tags, bytes);
    } finally {
      tags.fetching = undefined;
    }
  }

  #grow(tags: DatabaseTags, bytes: number): void {
    tags.bytes += bytes;
    let total = 0;
    for (const one of this.#databases.values()) total += one.bytes;
    // The pages that are still in use are fetched again.
    if (total > this.#limitBytes) this.#databases.clear();
  }
}

/** A plan from before a split reads moved tables in their old vgroup, whose new page lacks their values. */
function fits(page: Page, database: DbMeta): boolean {
  if (page.fits === database) return true;
  const isSame = database.vgroups.every(
    ({ vgId, lastSplit = 0 }) => (page.vgroups.get(vgId)?.lastSplit ?? lastSplit) === lastSplit,
  );
  if (isSame) page.fits = database;
  return isSame;
}

function testOf({ vgroups }: Page, tags: DatabaseTags, hash: number): (vgId: number) => boolean {
  const gained = tags.added.get(hash);
  return (vgId) => {
    const hashes = vgroups.get(vgId)?.hashes;
    return hashes === undefined || gained?.has(vgId) === true || includes(hashes, hash);
  };
}

function includes(ascending: Uint32Array, hash: number): boolean {
  let low = 0;
  let high = ascending.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (ascending[middle]! < hash) low = middle + 1;
    else high = middle;
  }
  return low < ascending.length && ascending[low] === hash;
}
