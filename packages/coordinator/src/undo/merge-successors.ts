/**
 * Merges successors into their dropped predecessors, while their senders go on writing:
 *
 * 1. The successors' rows are copied.
 * 2. The successors are sealed, which makes their writes wait, and what they have got meanwhile is copied.
 * 3. One commit drops them and brings the predecessors back. The waiting writes then find those.
 *
 * Until that commit every row is still in its successor, so a failure at any point loses nothing.
 */
import type { VgId } from '@tdnode/common';
import { SuccessorRows, type Pair } from './successor-rows.ts';
import type { UndoRun } from './undo-run.ts';

/**
 * Step 2 reads the successors again while their writes wait. To keep that wait short, one seal
 * covers tables with at most about this many rows in total.
 */
const SEALED_ROWS = 500_000;
/** How often the lease of a seal is extended. */
const RENEWAL_MS = 1000;

/** A table that is back, and its name. */
export interface Returned {
  readonly uid: number;
  readonly newName: string;
}

/**
 * Merges pairs of one supertable, and yields the predecessors as they return. A predecessor stays
 * dropped if a concurrent change interferes. Throws TaosError.
 */
export async function* mergeSuccessors(
  run: UndoRun,
  pairs: readonly Pair[],
): AsyncGenerator<Returned> {
  const rows = new SuccessorRows(run);
  if (pairs.length === 0 || !(await rows.copy(pairs))) return;
  for (const vgId of new Set(pairs.map(({ successor }) => successor.vgId)))
    for (const some of inSeals(pairs.filter(({ successor }) => successor.vgId === vgId)))
      yield* await sealAndReplace(run, rows, vgId, some);
}

function* inSeals(pairs: readonly Pair[]): Generator<Pair[]> {
  let some: Pair[] = [];
  let rows = 0;
  for (const pair of pairs) {
    if (some.length > 0 && rows + pair.copied.rows > SEALED_ROWS) {
      yield some;
      some = [];
      rows = 0;
    }
    some.push(pair);
    rows += pair.copied.rows;
  }
  yield some;
}

async function sealAndReplace(
  { database, change, environment }: UndoRun,
  rows: SuccessorRows,
  vgId: VgId,
  pairs: readonly Pair[],
): Promise<readonly Returned[]> {
  const { mnode, clock } = environment.select;
  environment.account.throwIfAborted();
  const seal = { db: database.name, vgId, uids: pairs.map(({ successor }) => successor.uid) };
  const sealId = await mnode.feed.sealSuccessors(seal);
  if (sealId === undefined) return [];
  let renewedAt = clock.monotonic();
  // If the lease has expired, this creates a seal with a new id. The mnode then refuses
  // `replaceSuccessors`, which has the old one.
  const renew = async (): Promise<void> => {
    if (clock.monotonic() - renewedAt < RENEWAL_MS) return;
    await mnode.feed.sealSuccessors(seal);
    renewedAt = clock.monotonic();
  };
  if (!(await rows.copy(pairs, renew))) return [];
  return mnode.feed.replaceSuccessors({
    db: database.name,
    id: change.id,
    vgId,
    sealId,
    pairs: pairs.map(({ predecessor, successor: { uid, name }, copied: { from, to } }) => ({
      uid: predecessor.uid,
      successor: { uid, name },
      from,
      to,
    })),
  });
}
