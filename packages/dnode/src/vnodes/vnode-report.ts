import { ErrorCode } from '@tdnode/common';
import type { VnodeReport, VnodeStats } from '@tdnode/contracts';
import type { Reading } from './stats-reader.ts';

const ZERO_COUNTERS = { term: 0, version: 0, tables: 0, rows: 0, points: 0, storage: 0 };

/**
 * Returns a vnode's entry in the status report. A vnode whose engine does not respond keeps its id
 * and figures, because the mnode would replace one that is absent.
 */
export function vnodeReportOf(vgId: number, reading: Reading, isDiskDown: boolean): VnodeReport {
  if (reading.kind === 'failed') {
    const { code, detail, message } = reading.error;
    const damage = code === ErrorCode.TDB_FILE_CORRUPTED ? { damage: detail ?? message } : {};
    return { ...describe(vgId, undefined), ...damage };
  }
  const report = describe(vgId, reading.stats);
  if (reading.kind === 'current') return { ...report, ...lastChangeOf(reading.stats) };
  // The mnode refuses requests for an `offline` vnode, so that role needs a known cause.
  if (isDiskDown) return { ...report, role: 'offline', isSilent: true };
  return reading.kind === 'late' ? report : { ...report, role: 'unsynced', isSilent: true };
}

function describe(vgId: number, stats: VnodeStats | undefined): VnodeReport {
  if (stats === undefined) return { vgId, replicaId: 0, role: 'unsynced', ...ZERO_COUNTERS };
  const { tables, rows, fileBytes, replication, damaged, retainedLog, usage, space } = stats;
  const { tableMemory } = stats;
  const { role, replicaId, term, lastVersion, members } = replication;
  const report = { vgId, replicaId, tables, rows, points: rows, storage: fileBytes };
  return {
    ...report,
    role,
    term,
    version: lastVersion,
    ...(role === 'master' ? { members } : {}),
    ...(role === 'master' && usage !== undefined ? { usage } : {}),
    ...(space === undefined ? {} : { space }),
    ...(tableMemory === undefined ? {} : { tableMemory }),
    ...(damaged === undefined ? {} : { damaged }),
    ...(retainedLog === undefined ? {} : { retainedLog }),
  };
}

/** Only a leader reports the number of its last table metadata change. */
function lastChangeOf({
  lastChange,
  replication,
  damaged,
  guardsTags,
}: VnodeStats): Pick<VnodeReport, 'lastChange' | 'guardsTags'> {
  // A vnode that could not open its table metadata does not know its last change.
  const isKnown = damaged === undefined || lastChange !== 0;
  if (replication.role !== 'master' || !isKnown) return {};
  return { lastChange, ...(guardsTags !== undefined && { guardsTags }) };
}
