import { mayAccess } from '@tdnode/common';
import {
  NO_TRANSFER_PROGRESS,
  sourceStateOf,
  transferColumns,
  type AdminResult,
  type Session,
} from '@tdnode/contracts';
import type { TransferKind } from '@tdnode/sql';
import { requireUser, stateOf, type Context } from '../context.ts';
import { transferDefinitions } from '../sdb/state.ts';
import { rowsResult } from '../show/rows.ts';
import { predecessorOf } from './source-sessions.ts';

/** `show sources` or `show pipes`, for the databases that the user may read. */
export function showTransfers(context: Context, session: Session, kind: TransferKind): AdminResult {
  const { cluster, transferRuns, dnode } = context;
  const user = requireUser(context, session.user);
  const state = stateOf(context);
  const rows = transferDefinitions(state)
    .filter((one) => one.kind === kind && mayAccess(user, { db: one.db, right: 'read' }))
    .map((transfer) => {
      const { uid, name, db, isPaused, sql } = transfer;
      const predecessor = predecessorOf(state, transfer);
      const { dnodeId, progress = NO_TRANSFER_PROGRESS } = cluster.transfers.locate(
        uid,
        transferRuns,
      );
      // The report may be older than a `resume`.
      const status = progress.status === 'paused' ? 'waiting' : progress.status;
      return [
        name,
        db,
        isPaused ? 'paused' : status,
        state.dnodes.get(dnodeId)?.endPoint ?? dnode.endPoint,
        isPaused ? NaN : progress.lagMs,
        progress.rowsPerSecond,
        progress.bytesPerSecond,
        ...(kind === 'source' ? [progress.messages] : []),
        progress.rows,
        progress.bytes,
        progress.rejected,
        predecessor === undefined
          ? progress.detail
          : `waits until the session of the dropped source ${predecessor.name} is ended`,
        progress.error === '' ? NaN : progress.errorAt,
        progress.error,
        sql,
        ...(kind === 'source'
          ? [
              progress.kept ?? NaN,
              progress.lost ?? NaN,
              sourceStateOf(transfer, state.clusterId).clientId,
            ]
          : []),
      ];
    });
  return rowsResult(transferColumns(kind), rows);
}
