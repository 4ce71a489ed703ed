/** Recomputes intervals in pieces whose stored results fit into memory. */
import type { RewriteRequest, Rewritten } from './job-kind.ts';
import type { JobState } from './job-state.ts';
import { COMPARED_ROWS_MAX, WINDOWS_MAX } from './job-limits.ts';
import { firstPiece } from './schedule.ts';
import type { TimeSlice } from './stream-reads.ts';

/** Recomputes the first windows of a range. If they are empty, it skips the empty ones that follow. */
export async function rewriteIntervals(
  job: JobState,
  { range, ...scope }: RewriteRequest,
  slice: TimeSlice,
): Promise<Rewritten> {
  const { query, coverage } = job;
  const { plan, table, sources } = query.parts;
  await sources?.prepare(slice.signal);
  const tables = Math.max(1, sources?.count ?? job.tags.tables, table.childTables?.count ?? 0);
  const fitting = Math.min(WINDOWS_MAX, Math.ceil(COMPARED_ROWS_MAX / tables));
  const piece = firstPiece(plan.windows, range, fitting);
  const outcome = await query.rewrite(piece, slice, { ...scope, coverage });
  const rest = { from: piece.end, end: range.end };
  const next = outcome.isEmpty ? await query.firstToRewrite(rest, slice.signal) : piece.end;
  return { ...outcome, next };
}
