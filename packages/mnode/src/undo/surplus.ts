/** Chooses the changes to purge when a database has too many. Pure. */
import type { Undoable } from '@tdnode/contracts';

/** A database keeps this many of its newest changes, and as many of the largest older ones. */
export const KEPT_OF_EACH = 100;
/** Changes are removed this many at a time, because each removal is sent to all vgroups. */
const SLACK = 20;

/**
 * Returns the changes to purge from a list that begins with the oldest. Large changes are kept
 * longer, so that a program's many small deletes do not push out one large mistake. Dropped columns
 * are never chosen.
 */
export function surplusOf(all: Iterable<Undoable>): Undoable[] {
  const changes = [...all].filter(({ effect }) => effect.kind !== 'column');
  if (changes.length <= 2 * KEPT_OF_EACH + SLACK) return [];
  const older = changes.slice(0, -KEPT_OF_EACH);
  return older.sort((a, b) => sizeOf(b) - sizeOf(a) || b.id - a.id).slice(KEPT_OF_EACH);
}

function sizeOf({ effect }: Undoable): number {
  if (effect.kind === 'rows') return effect.rows;
  if (effect.kind === 'tables') return effect.matches;
  return effect.kind === 'tags' ? effect.tables.length : Infinity;
}
