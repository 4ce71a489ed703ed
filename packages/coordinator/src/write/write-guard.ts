/** Keeps the writes of one user within the user's grants on tables, while tags change. */
import { isDeepStrictEqual } from 'node:util';
import {
  BoundedCache,
  TaosError,
  readSubmit,
  trailerOf,
  withTagHashes,
  type NeededRight,
  type SubmitGroup,
  type VgId,
} from '@tdnode/common';
import {
  NO_TAG_HASH,
  type Condition,
  type LookedUp,
  type MnodeService,
  type VnodeService,
  type WriteResult,
} from '@tdnode/contracts';
import { mnodeFor, type UserMnode } from '../access/user-tables.ts';
import { isStale, tagsChanged } from './write-errors.ts';

/**
 * The most tables per supertable whose test against the grants' condition is remembered. Evicted
 * ones are tested again.
 */
const TESTED_MAX = 250_000;

/** What the last lookup has said of a supertable or normal table. */
interface PermittedSchema {
  readonly condition: Condition | undefined;
  /** By uid, the hash of the tags with which a table has met the condition. */
  readonly hashes: Map<number, number>;
}

/**
 * Wraps the mnode and the vnodes for the writes of a user with grants on tables. The mnode's
 * lookups find only the permitted tables, but writers cache those, and no cache is told when a
 * table's tags change.
 *
 * So the guard tests each table's tags against the grants' condition, and each submit carries the
 * hash of the tested tags. If the table has other tags by then, the vnode refuses the submit. The
 * writer then looks the tables up again, as after any outdated submit.
 */
export class WriteGuard {
  readonly mnode: UserMnode;
  readonly vnodes: VnodeService;
  readonly #vnodes: VnodeService;
  /** By schema uid. */
  readonly #schemas = new Map<number, PermittedSchema>();

  constructor(
    { mnode, vnodes }: { readonly mnode: MnodeService; readonly vnodes: VnodeService },
    login: string,
    right: NeededRight,
  ) {
    this.#vnodes = vnodes;
    this.mnode = mnodeFor(mnode, login, right, (found) => this.#learn(found));
    this.vnodes = { ...vnodes, write: (vgId, _kind, payload) => this.#submit(vgId, payload) };
  }

  #learn({ tables }: LookedUp): void {
    let last: number | undefined;
    for (const table of tables) {
      if (table === undefined || table.schemaUid === last) continue;
      const { schemaUid, permitted: condition } = table;
      const known = this.#schemas.get(schemaUid);
      if (known === undefined || !isDeepStrictEqual(known.condition, condition))
        this.#schemas.set(schemaUid, { condition, hashes: new BoundedCache(TESTED_MAX) });
      last = schemaUid;
    }
  }

  async #submit(vgId: VgId, shared: Uint8Array): Promise<WriteResult> {
    // Other writes reuse the caller's buffer during a test.
    const payload = new Uint8Array(shared);
    const { payloadBytes = payload.length, tagHashes: expected } = trailerOf(payload) ?? {};
    const rows = payload.subarray(0, payloadBytes);
    const groups = readSubmit(rows);
    try {
      const hashes: number[] = [];
      for (const group of groups)
        for (const hash of await this.#hashesOf(vgId, group)) hashes.push(hash);
      return await this.#vnodes.write(
        vgId,
        'submit',
        withTagHashes(rows, combined(hashes, expected)),
      );
    } catch (error) {
      if (error instanceof TaosError && isStale(error)) this.#forget(groups);
      throw error;
    }
  }

  /** The tag hash for each table of a group. Throws if one is not permitted. */
  async #hashesOf(vgId: VgId, { schemaUid, uids }: SubmitGroup): Promise<number[]> {
    const schema = this.#schemas.get(schemaUid);
    if (schema === undefined) throw tagsChanged();
    const { condition, hashes } = schema;
    const known = Array.from(uids, (uid) => hashes.get(uid) ?? NO_TAG_HASH);
    if (condition === undefined || !known.includes(NO_TAG_HASH)) return known;
    const tables = Array.from(uids, (uid) => ({ uid, newTags: [] }));
    const tested = await this.#vnodes.matchTables({ vgId, condition, tables });
    if (tested.includes(NO_TAG_HASH)) throw tagsChanged();
    tested.forEach((hash, at) => hashes.set(uids[at]!, hash));
    return [...tested];
  }

  #forget(groups: readonly SubmitGroup[]): void {
    for (const { schemaUid, uids } of groups)
      for (const uid of uids) this.#schemas.get(schemaUid)?.hashes.delete(uid);
  }
}

/**
 * Merges the hashes of the tested tags with those by which the writer has found its tables
 * (`expected`). Throws if a table has both and they differ.
 */
function combined(tested: readonly number[], expected: Int32Array | undefined): readonly number[] {
  if (expected === undefined) return tested;
  return tested.map((hash, at) => {
    const own = expected[at]!;
    if (hash === NO_TAG_HASH || own === NO_TAG_HASH) return Math.max(hash, own);
    if (hash !== own) throw tagsChanged();
    return hash;
  });
}
