/** Catalogs outside the replicated state: of a dropped database, or of a backup. */
import { yieldToEventLoop } from '@tdnode/common';
import type { Dropped, SdbRecord } from '@tdnode/contracts';
import { applyRecord } from './apply.ts';
import { TABLES_PER_RECORD } from './bounded-records.ts';
import type { DbState } from './db-state.ts';
import { noteDroppedRollup } from './directory.ts';
import { emptyState, type SdbState } from './state.ts';
import { dividedTableRows } from './table-rows.ts';

/** The state that these records create. */
function scratchState(records: readonly SdbRecord[]): SdbState {
  const state = emptyState();
  for (const record of records) applyRecord(state, record);
  return state;
}

/** Like `scratchState`, with pauses, for a catalog that may have millions of tables. */
export async function scratchStateInSlices(records: readonly SdbRecord[]): Promise<SdbState> {
  const state = emptyState();
  for (const [at, record] of records.entries()) {
    if (at % TABLES_PER_RECORD === 0) await yieldToEventLoop();
    if (record.kind !== 'putTables') {
      applyRecord(state, record);
      continue;
    }
    for (const rows of dividedTableRows(record.rows, TABLES_PER_RECORD)) {
      applyRecord(state, { ...record, rows });
      await yieldToEventLoop();
    }
  }
  return state;
}

/** The one database that these records create. */
export function scratchDatabase(records: readonly SdbRecord[]): DbState {
  const [db] = scratchState(records).dbs.values();
  return db!;
}

/** Adds a dropped database's dropped rollups to its scratch copy. Its vnodes need their `keep` when they reopen. */
export function addDroppedRollups(scratch: DbState, state: SdbState, { id }: Dropped): void {
  for (const entry of state.droppedContents.get(id)!.dropped.others)
    noteDroppedRollup(scratch, entry);
}
