/** Writes blocks to the target, and adds to the backlog what it has not stored. */
import type { TimeRange } from '@tdnode/contracts';
import { timesOf } from '../local/digest.ts';
import { writesOf } from '../protocol/blocks.ts';
import { stopsRows, type Block, type Written } from '../protocol/calls.ts';
import { keyOf } from '../protocol/tables.ts';
import type { BacklogEntry } from '../sender/backlog.ts';
import type { RunState } from './run-state.ts';

/** Encodes each write while the previous one is under way. */
export async function sendRows(
  state: RunState,
  blocks: readonly Block[],
  origin: 'feed' | 'comparison',
): Promise<void> {
  const { target, writeBytes, source } = state.pipe;
  const send = async (write: readonly Block[]): Promise<void> => {
    const written = await target.write(write);
    state.run.count({ rows: written.rows });
    markConflicts(state, write, written);
    if (origin === 'feed') markSuspects(state, write, written);
    else markRejected(state, write, written);
  };
  let previous: Promise<void> | undefined;
  for (const write of writesOf(blocks, writeBytes)) {
    await source.account.pause();
    const next = send(write);
    next.catch(() => undefined); // thrown below, unless an earlier failure is
    await previous;
    previous = next;
  }
  await previous;
}

function markConflicts(state: RunState, write: readonly Block[], { conflicts }: Written): void {
  if (conflicts.length === 0) return;
  const schemas = new Map(
    write.flatMap(({ layout, tables }) => tables.map((table) => [keyOf(table), layout])),
  );
  for (const conflict of conflicts) {
    const schema = schemas.get(keyOf(conflict)) ?? conflict;
    // The rows may have an earlier schema, so only a comparison tells whether the conflict lasts.
    if (stopsRows(conflict)) state.mark({ table: conflict, schema, state: 'due' });
    else state.markConflict(conflict, schema);
  }
}

function markSuspects(
  state: RunState,
  write: readonly Block[],
  { rejected, reason, discarded = 0 }: Written,
): void {
  const { pipe, run } = state;
  run.count({ rejected });
  if (rejected > 0) run.noteError(`the target has rejected ${rejected} rows: ${reason}`);
  // The source has discarded the same rows, unless it had deleted those that the target still has.
  const mayBeCorrections = discarded > 0 && !pipe.withDeletes && !pipe.scope.isShared;
  // With `update 2`, a NULL has kept the value of such a row.
  const mergedBefore =
    pipe.outflow.source.options.update === 2 && !pipe.scope.isShared
      ? state.progress.lastUncopiedDelete
      : undefined;
  const suspectBefore = rejected > 0 || mayBeCorrections ? Infinity : mergedBefore;
  if (suspectBefore === undefined) return;
  for (const entry of entriesOf(write))
    if (entry.range.from < suspectBefore) state.mark({ ...entry, state: 'suspect' });
}

/** A comparison sends no rows that have expired at the target, so these are lacking there. */
function markRejected(
  state: RunState,
  write: readonly Block[],
  { rejected, reason }: Written,
): void {
  if (rejected === 0) return;
  const problem = `the target rejects rows: ${reason}`;
  for (const entry of entriesOf(write)) state.mark({ ...entry, state: 'flawed', problem });
}

function* entriesOf(
  write: readonly Block[],
): Generator<Pick<BacklogEntry, 'table' | 'schema' | 'range'>> {
  for (const { layout, tables, batch } of write) {
    let first = 0;
    for (const table of tables) {
      yield {
        table,
        schema: layout,
        range: rangeOf(timesOf(batch).subarray(first, first + table.rows)),
      };
      first += table.rows;
    }
  }
}

function rangeOf(times: Float64Array): TimeRange {
  let from = Infinity;
  let to = -Infinity;
  for (const time of times) {
    from = Math.min(from, time);
    to = Math.max(to, time);
  }
  return { from, to };
}
