/** Changes that cover several supertables, such as InfluxQL's delete from all measurements. Pure. */
import { assert } from '@tdnode/common';
import type { UndoEffect, Undoable } from '@tdnode/contracts';

/** Whether a change may have changed tables of this schema. */
export function mayConcern(change: Undoable, schemaUid: number): boolean {
  return change.isShared === true || change.schemaUid === schemaUid;
}

/**
 * Adds the counts and vgroups of a further supertable to a change. The supertable itself is not
 * listed, so the change does not grow with the number of supertables.
 */
export function withPart(change: Undoable, part: Pick<Undoable, 'vgIds' | 'effect'>): Undoable {
  const vgIds = [...new Set([...change.vgIds, ...part.vgIds])];
  return { ...change, vgIds, effect: sumOf(change.effect, part.effect), isShared: true };
}

function sumOf(earlier: UndoEffect, added: UndoEffect): UndoEffect {
  if (earlier.kind === 'rows' && added.kind === 'rows')
    return { ...earlier, rows: earlier.rows + added.rows };
  assert(
    earlier.kind === 'tables' && added.kind === 'tables',
    'only deletes, or only drops of tables, share a change',
  );
  return { ...earlier, matches: earlier.matches + added.matches };
}
