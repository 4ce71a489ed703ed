import { ROOT_USER } from '@tdnode/common';
import { NO_STREAM_OWNER, type SdbRecord } from '@tdnode/contracts';
import type { SdbState } from '../sdb/state.ts';
import { changeOwners } from '../sdb/stream-owners.ts';

/**
 * Releases up to 0.2.0 ran the continuous queries of dropped users unchecked, so root takes those
 * over. In any later state, a query without its owner must stay stopped.
 */
export function adoptOrphanedStreams(state: SdbState): SdbRecord[] {
  return changeOwners(state, ({ user }) =>
    user === NO_STREAM_OWNER || state.users.has(user) ? user : ROOT_USER,
  );
}
