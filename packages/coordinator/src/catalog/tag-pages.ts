import type { DbMeta, DirectoryService, TagPage } from '@tdnode/contracts';
import { chooseVgroups, type QueryPlan } from '@tdnode/query';

/**
 * A plan fetches at most this many pages. Values in further pages count as present in every vgroup.
 */
const MAX_FETCHES = 32;
/** The memory for a vgroup's entry in a page, or for a value that was added. */
const ENTRY_BYTES = 128;

interface Page extends Pick<TagPage, 'from' | 'to'> {
  readonly vgroups: ReadonlyMap<number, TagPage['vgroups'][number]>;
  /** A description of the database whose splits have been checked to match this page's. */
  fits?: DbMeta;
}

/**
 * The cached tag values of one database. Values are only ever added, so pages and notifications may
 * arrive in any order. Any other change discards the whole object.
 */
interface DatabaseTags {
  readonly pages: Page[];
  /** By hash, the vgroups that have gained the value. */
  readonly added: Map<number, Set<number>>;
  fetching: Promise<void> | undefined;
  bytes: number;
}

const anywhere = (): boolean => true;

/**
 * A thread's copy of the vgroups' tag sets (docs/internals/protocols/catalog.md). It is fetched
 * from the mnode in *pages*, each of which covers a range of hashes for all vgroups of a database.
 */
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
    // The statement keeps using the entries that were current when it began, even if they are
    // evicted.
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
    // With no page cached or requested, the values need no note: a later page will include them.
    if (tags === undefined || (tags.pages.length === 0 && tags.fetching === undefined)) return;
    for (const hash of hashes) tags.added.getOrInsertComputed(hash, () => new Set()).add(vgId);
    this.#grow(tags, hashes.length * ENTRY_BYTES);
  }

  /** Evicts one database or, with an empty name, all. */
  evict(db: string): void {
    if (db === '') this.#databases.clear();
    else this.#databases.delete(db);
  }

  #tagsOf(db: string): DatabaseTags {
    return this.#databases.getOrInsertComputed(db, () => ({
      pages: [],
      added: new Map(),
      fetching: undefined,
      bytes: 0,
    }));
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
    // Over the limit, everything is dropped, and the pages that are still needed are fetched again.
    if (total > this.#limitBytes) this.#databases.clear();
  }
}

/**
 * Whether a page and a plan's database agree on each vgroup's last split. A plan from before a
 * split reads the moved tables in their old vgroup, but a newer page does not list their values
 * there.
 */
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
