/** Quorum arithmetic. The tests compare it with brute-force implementations. */
import type { ReplicaId } from './types.ts';

/** The smallest number that is more than half of `count`. */
export function majority(count: number): number {
  return Math.floor(count / 2) + 1;
}

/**
 * The highest version that at least `count` replicas have. `matched` has one element per replica.
 */
export function quorumVersion(matched: readonly number[], count: number): number {
  if (count < 1 || count > matched.length) return 0;
  // Each step of a leader calls this several times, and for so few replicas sorting costs more.
  let highest = 0;
  for (const version of matched) {
    let holders = 0;
    for (const other of matched) if (other >= version) holders++;
    if (holders >= count) highest = Math.max(highest, version);
  }
  return highest;
}

/** The outcome of a vote so far. */
export type VoteResult = 'won' | 'lost' | 'pending';

/** Counts the `votes` (true if granted) of the `electorate`. Other votes are ignored. */
export function countVotes(
  electorate: readonly ReplicaId[],
  votes: ReadonlyMap<ReplicaId, boolean>,
): VoteResult {
  const needed = majority(electorate.length);
  let granted = 0;
  let refused = 0;
  for (const id of electorate) {
    const vote = votes.get(id);
    if (vote === true) granted++;
    else if (vote === false) refused++;
  }
  if (granted >= needed) return 'won';
  return electorate.length - refused < needed ? 'lost' : 'pending';
}

/**
 * The number of replicas that must have a version before it is acknowledged, capped at
 * `voterCount`.
 */
export function effectiveQuorum(quorum: number | 'majority', voterCount: number): number {
  if (quorum === 'majority') return majority(voterCount);
  return Math.max(1, Math.min(quorum, voterCount));
}
