/**
 * A select gives the names of child tables, and the mnode then gives their uids. If a name passes to
 * another table in between, the statement would change the wrong one, so it reads again. A rename
 * reaches every dnode before it returns, and so before its old name is given to another table.
 */
import { retryAfterSplit } from '@tdnode/client';
import { tableGone } from '../tables/send-changes.ts';
import type { Correction } from './correction.ts';

/**
 * The notification of a rename or drop just before the statement can arrive during the first
 * attempt, and fail it needlessly.
 */
const MAX_ATTEMPTS = 3;

/** Throws if one of the tables was renamed or dropped since the attempt began. */
export type RequireStableNames = (names: Iterable<string>) => void;

/** Runs `attempt`, which must change nothing, until neither a split nor a changed name disturbs it. */
export function readWithStableNames<T>(
  correction: Correction,
  attempt: (requireStable: RequireStableNames) => Promise<T>,
): Promise<T> {
  return retryAfterSplit(correction.environment.clock, () => untilStable(correction, attempt));
}

async function untilStable<T>(
  { table, environment }: Correction,
  attempt: (requireStable: RequireStableNames) => Promise<T>,
): Promise<T> {
  const changed = new Set<string>();
  const stopListening = environment.mnode.onChange(({ db, table: name }) => {
    // A notification with the name of the statement's own table is about its schema, and is
    // ignored. That table's uid is checked anyway.
    if (db === table.db && name !== undefined && name !== table.name) changed.add(name);
  });
  let refusal: Error | undefined;
  const requireStable: RequireStableNames = (names) => {
    for (const name of names) {
      if (!changed.has(name)) continue;
      refusal = tableGone(table.db, name);
      throw refusal;
    }
  };
  try {
    for (let attempts = 1; ; attempts++) {
      try {
        return await attempt(requireStable);
      } catch (error) {
        if (error !== refusal) throw error;
        // Names that keep changing fail the statement, which has changed nothing yet.
        if (attempts === MAX_ATTEMPTS) throw error;
        changed.clear();
      }
    }
  } finally {
    stopListening();
  }
}
