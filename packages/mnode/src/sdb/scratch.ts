/** Catalogs outside the replicated state: of a dropped database, or of a backup. */
import type { SdbRecord } from '@tdnode/contracts';
import { applyRecord } from './apply.ts';
import type { DbState } from './db-state.ts';
import { emptyState, type SdbState } from './state.ts';

/** The state that these records create. */
export function scratchState(records: readonly SdbRecord[]): SdbState {
  const state = emptyState();
  for (const record of records) applyRecord(state, record);
  return state;
}

/** The one database that these records create. */
export function scratchDatabase(records: readonly SdbRecord[]): DbState {
  const [db] = scratchState(records).dbs.values();
  return db!;
}
