/** The tables of a database that pipes have copied into it, by their owners. */
import { NO_SOURCE_ID, type Copy, type CopyOwner, type RecordOf } from '@tdnode/contracts';

const COPIES_PER_RECORD = 10_000;

/** The copies of one owner. Each table is a copy of one source table, and each of those has one copy. */
export interface CopySet {
  readonly owner: CopyOwner;
  readonly byUid: Map<number, Copy>;
  /** By the source's uid or, if that is not known, by its name. */
  readonly bySource: Map<number | string, Copy>;
  /** The copy that was last recorded with each source name. */
  readonly bySourceName: Map<string, Copy>;
  /** Those with former names. */
  readonly renamed: Set<Copy>;
}

/** By `ownerKey`. */
export type CopySets = Map<string, CopySet>;

/** The key of an owner's set. */
export function ownerKey({ id, prefix }: CopyOwner): string {
  return `${id} ${prefix}`;
}

/** Returns an empty set if the owner has none. */
export function copySetOf(sets: CopySets, owner: CopyOwner): CopySet {
  return (
    sets.get(ownerKey(owner)) ?? {
      owner,
      byUid: new Map(),
      bySource: new Map(),
      bySourceName: new Map(),
      renamed: new Set(),
    }
  );
}

/** Applies `putCopies`. */
export function applyCopies(
  sets: CopySets,
  { owner, released, copies }: RecordOf<'putCopies'>,
): void {
  const set = copySetOf(sets, owner);
  for (const uid of released) remove(set, set.byUid.get(uid));
  for (const copy of copies) {
    remove(set, set.byUid.get(copy.uid));
    remove(set, set.bySource.get(sourceKey(copy)));
    set.bySourceName.set(copy.sourceName, copy);
    if (copy.formerNames !== undefined) set.renamed.add(copy);
    set.byUid.set(copy.uid, copy);
    set.bySource.set(sourceKey(copy), copy);
  }
  if (set.byUid.size > 0) sets.set(ownerKey(owner), set);
  else sets.delete(ownerKey(owner));
}

/** Yields the records that add these copies. */
export function* putCopiesRecords(
  db: string,
  owner: CopyOwner,
  all: readonly Copy[],
): Generator<RecordOf<'putCopies'>> {
  for (let at = 0; at < all.length; at += COPIES_PER_RECORD) {
    const copies = all.slice(at, at + COPIES_PER_RECORD);
    yield { kind: 'putCopies', db, owner, released: [], copies };
  }
}

/** The copies after a restore has given their tables new uids. */
export function renumberedCopies(
  sets: CopySets,
  uids: Pick<ReadonlyMap<number, number>, 'get' | 'has'>,
): CopySets {
  const renumbered: CopySets = new Map();
  for (const { owner, byUid } of sets.values()) {
    const copies = [...byUid.values()]
      .filter(({ uid }) => uids.has(uid))
      .map((copy) => ({ ...copy, uid: uids.get(copy.uid)!, schemaUid: uids.get(copy.schemaUid)! }));
    applyCopies(renumbered, { kind: 'putCopies', db: '', owner, released: [], copies });
  }
  return renumbered;
}

function sourceKey({ sourceId, sourceName }: Copy): number | string {
  return sourceId === NO_SOURCE_ID ? sourceName : sourceId;
}

function remove({ byUid, bySource, bySourceName, renamed }: CopySet, copy: Copy | undefined): void {
  if (copy === undefined) return;
  if (bySourceName.get(copy.sourceName) === copy) bySourceName.delete(copy.sourceName);
  renamed.delete(copy);
  byUid.delete(copy.uid);
  bySource.delete(sourceKey(copy));
}
