import type { RemovedPart, SourceTable } from '@tdnode/contracts';
import type { Layout } from '../protocol/calls.ts';
import type { RunState } from './run-state.ts';

/** Deletes from the copies of a group of tables, or drops them. */
export async function sendRemoval(
  state: RunState,
  layout: Layout,
  tables: readonly SourceTable[],
  part: RemovedPart,
): Promise<void> {
  const [kept] = await state.pipe.target.remove({
    layout,
    tables: tables.map(({ name }) => name),
    uids: tables.map(({ uid }) => uid),
    part,
  });
  if (kept === undefined) return;
  // It is not tried again, since that would hold up all later removals.
  state.run.noteError(`a delete or drop of ${kept.name} was not copied: ${kept.reason}`);
  state.demandCheck();
}
