/**
 * Merges successors into their dropped predecessors, while their senders go on writing:
 *
 * 1. Each predecessor gives up the range of time from its successor's first row on (lend-rows.ts).
 * 2. The successors' rows are copied into those ranges.
 * 3. The successors are sealed, which makes their writes wait. Steps 1 and 2 are repeated for what
 *    has changed meanwhile, and the states of rollups are copied (summaries.ts).
 * 4. One commit drops the successors and brings the predecessors back. The waiting writes then find those.
 *
 * Until that commit a range holds only copies, so a failure at any point loses nothing, and the next
 * attempt can empty it.
 */
import { ErrorCode, TaosError, type VgId } from '@tdnode/common';
import type { InheritedRemoval } from '@tdnode/contracts';
import { undoFailed, type UndoRun } from '../undo-run.ts';
import { extendRanges } from './lend-rows.ts';
import { MergeAttempt, type Couple, type Pair, type Shape } from './merge-attempt.ts';
import { copyRows } from './successor-rows.ts';
import { Summaries } from './summaries.ts';

/**
 * Step 3 reads the successors again while their writes wait. To keep that wait short, one seal
 * covers tables with at most about this many rows in total.
 */
const SEALED_ROWS = 250_000;
/** A sealed table needs at most three reads: one finds a change, one copies, and one confirms. */
const SEALED_READS = 3;
/** How often the lease of a seal is extended. */
const RENEWAL_MS = 1000;
const POLL_MS = 200;
/** How long a rollup may take to follow a change. */
const ROLLUP_WAIT_MS = 180_000;

/** With these errors, a vnode says that a table or its schema has changed during the attempt. */
const INTERFERENCES: ReadonlySet<number> = new Set([
  ErrorCode.TDB_INVALID_TABLE_ID,
  ErrorCode.TDB_IVD_TB_SCHEMA_VERSION,
]);

/** A predecessor that is back under this name, or one that must return without its successor. */
export type Outcome =
  | { readonly kind: 'merged'; readonly uid: number; readonly newName: string }
  | { readonly kind: 'apart'; readonly uid: number };

/**
 * Merges tables of one supertable. A predecessor has no outcome, and stays dropped, if a concurrent
 * change interferes. Throws TaosError.
 */
export async function* mergeSuccessors(
  run: UndoRun,
  couples: readonly Couple[],
): AsyncGenerator<Outcome> {
  if (couples.length === 0) return;
  try {
    yield* runAttempt(await MergeAttempt.begin(run, couples));
  } catch (error) {
    // The caller looks the tables up again, and makes a new attempt.
    if (!(error instanceof TaosError && INTERFERENCES.has(error.code))) throw error;
  }
}

async function* runAttempt(attempt: MergeAttempt): AsyncGenerator<Outcome> {
  const shape = await attempt.shape();
  const { starts, apart } = await survey(attempt, shape, attempt.pairs);
  for (const { predecessor } of apart) yield { kind: 'apart', uid: predecessor.uid };
  const pairs = attempt.pairs.filter((pair) => !apart.has(pair));
  await extendRanges(attempt, shape, starts);
  await copyRows(attempt, shape, pairs);
  for (const [vgId, own] of Map.groupBy(pairs, ({ successor }) => successor.vgId)) {
    for (const some of inSeals(own)) {
      await awaitRollups(attempt, shape, some);
      yield* await sealAndReplace(attempt, vgId, some);
    }
  }
}

interface Survey {
  readonly summaries: Summaries;
  /** Where the successors' data starts, for the pairs that can be merged. */
  readonly starts: ReadonlyMap<Pair, number>;
  readonly apart: ReadonlySet<Pair>;
}

async function survey(
  attempt: MergeAttempt,
  shape: Shape,
  pairs: readonly Pair[],
): Promise<Survey> {
  const summaries = await Summaries.read(attempt, shape, pairs);
  const starts = await summaries.starts(pairs);
  const apart = new Set<Pair>();
  for (const pair of pairs) {
    if (await summaries.mustStayApart(pair, starts.get(pair) ?? Infinity)) apart.add(pair);
    await attempt.onProgress();
  }
  for (const pair of apart) starts.delete(pair);
  return { summaries, starts, apart };
}

function* inSeals(pairs: readonly Pair[]): Generator<Pair[]> {
  let some: Pair[] = [];
  let rows = 0;
  for (const pair of pairs) {
    const own = pair.copied!.rows;
    if (some.length > 0 && rows + own > SEALED_ROWS) {
      yield some;
      some = [];
      rows = 0;
    }
    some.push(pair);
    rows += own;
  }
  yield some;
}

/** This waits before the seal, because a rollup may take longer than the senders would wait. */
async function awaitRollups(
  attempt: MergeAttempt,
  shape: Shape,
  pairs: readonly Pair[],
): Promise<void> {
  const { select, account } = attempt.run.environment;
  const deadline = select.clock.monotonic() + ROLLUP_WAIT_MS;
  const summaries = await Summaries.read(attempt, shape, pairs);
  while (!(await summaries.areCurrent(pairs))) {
    account.throwIfAborted();
    if (select.clock.monotonic() > deadline)
      throw undoFailed('a rollup is behind; see show cluster streams, and run the statement again');
    await select.clock.sleep(POLL_MS);
  }
}

async function sealAndReplace(
  attempt: MergeAttempt,
  vgId: VgId,
  pairs: readonly Pair[],
): Promise<Outcome[]> {
  const { select, account } = attempt.run.environment;
  const { mnode, clock } = select;
  account.throwIfAborted();
  const seal = { db: attempt.key.db, vgId, uids: pairs.map(({ successor }) => successor.uid) };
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
  const removals = await attempt.withHeartbeat(renew, () => copySealed(attempt, pairs));
  // Without pairs, the call only releases the seal.
  const replaced = removals === undefined ? [] : pairs;
  const returned = await mnode.feed.replaceSuccessors({
    ...attempt.key,
    vgId,
    sealId,
    pairs: replaced.map(({ predecessor, successor: { uid, name }, copied }) => ({
      uid: predecessor.uid,
      successor: { uid, name },
      from: copied!.from,
      to: copied!.to,
    })),
    removals: removals ?? [],
  });
  return returned.map((table) => ({ kind: 'merged', ...table }));
}

/**
 * Step 3. A seal holds back neither expiry nor a delete from the whole supertable, so each part is
 * checked once it is copied. Returns undefined if the pairs need a new attempt.
 */
async function copySealed(
  attempt: MergeAttempt,
  pairs: readonly Pair[],
): Promise<InheritedRemoval[] | undefined> {
  const shape = await attempt.shape();
  const before = await survey(attempt, shape, pairs);
  if (before.apart.size > 0) return undefined;
  await extendRanges(attempt, shape, before.starts);
  for (let reads = 1; await copyRows(attempt, shape, pairs); reads++)
    if (reads === SEALED_READS) return undefined;
  if (!(await before.summaries.areCurrent(pairs))) return undefined;
  await before.summaries.copyStates(pairs);
  const { summaries, starts, apart } = await survey(attempt, shape, pairs);
  const isCovered = starts.entries().every(([{ range }, start]) => start >= range.from);
  if (apart.size > 0 || !isCovered || !(await summaries.areCurrent(pairs))) return undefined;
  return summaries.inheritedRemovals(pairs);
}
