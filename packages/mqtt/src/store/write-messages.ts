/** Writes the rows of many messages together, so that a fault of one rejects no other. */
import { ErrorCode, TaosError, cutText, errorMessageOf } from '@tdnode/common';
import { setField } from '@tdnode/protocols';
import { isPermanent, type MeasurementRows, type PointBatch, type Refusal } from '@tdnode/taosc';
import type { Decoded, Field, Row } from '../decode/row.ts';
import type { Target } from './target.ts';

/** What became of a batch of messages. */
export interface Outcome {
  /** The number of stored rows. */
  readonly rows: number;
  /** Why messages are rejected, wholly or in part, by their position in the batch, in order. */
  readonly reasons: ReadonlyMap<number, string>;
}

/** A refusal may have been caused by another message of the write. */
class MixedFaultError extends Error {}

/**
 * Throws TaosError for a fault of the server. The write can then be repeated, since all rows have
 * their times.
 */
export async function writeMessages(
  target: Target,
  messages: readonly Decoded[],
  isDryRun = false,
): Promise<Outcome> {
  const { data, db, user } = target;
  try {
    // A source that is still stopping must not bring back its dropped database.
    const context = { user, needsDatabase: true, isDryRun };
    const { rows, refusals } = await data.writePoints(
      db,
      (batch) => addAll(batch, messages),
      context,
    );
    return { rows, reasons: reasonsOf(messages, refusals) };
  } catch (error) {
    if (!isCausedByMessages(error)) throw error;
    if (messages.length === 1) return { rows: 0, reasons: new Map([[0, errorMessageOf(error)]]) };
    const half = messages.length >> 1;
    const first = await writeMessages(target, messages.slice(0, half), isDryRun);
    const second = await writeMessages(target, messages.slice(half), isDryRun);
    const reasons = new Map(first.reasons);
    for (const [i, reason] of second.reasons) reasons.set(half + i, reason);
    return { rows: first.rows + second.rows, reasons };
  }
}

function isCausedByMessages(error: unknown): boolean {
  if (!(error instanceof TaosError)) return error instanceof MixedFaultError;
  // A write is refused memory only beyond 64 MiB, however full the server is. One message takes
  // that much only if its rows have thousands of different fields.
  if (
    error.code === ErrorCode.HTTP_REQUSET_TOO_BIG ||
    error.code === ErrorCode.QRY_NOT_ENOUGH_BUFFER
  )
    return true;
  return isPermanent(error) && error.code !== ErrorCode.MND_INVALID_DB;
}

/** Rows are numbered from 1 through all messages, including those that are rejected already. */
function addAll(batch: PointBatch, messages: readonly Decoded[]): void {
  let line = 0;
  for (const rows of messages)
    for (const row of rows) {
      line++;
      const reason =
        typeof row === 'string' ? undefined : addRow(batch, row, line, messages.length > 1);
      if (reason !== undefined) batch.refuse(line, reason);
    }
}

function addRow(batch: PointBatch, row: Row, line: number, isShared: boolean): string | undefined {
  const { key, bytes } = row.series;
  const series = batch.seriesOf(bytes, 0, bytes.length, () => key);
  if (typeof series === 'string') return series;
  const rows = batch.rowsOf(series);
  const at = rows.add(series, line);
  rows.seconds[at] = row.seconds;
  rows.nanoseconds[at] = row.nanoseconds;
  for (const field of row.fields) {
    const { name, value, kind } = field;
    if (kind !== undefined) rows.named(name, kind);
    let reason = setField(rows, at, name, value);
    // A field without a column takes its kind from the first row that has it, and counts against
    // the write's limit, even if that row is refused later.
    if (
      isShared &&
      rows.stored?.fields.has(name) === false &&
      (reason !== undefined || hasOtherKind(rows, field))
    )
      throw new MixedFaultError();
    if (reason === undefined) continue;
    if (row.text !== undefined && typeof value !== 'string')
      reason = setField(rows, at, name, row.text) && reason;
    if (reason === undefined) continue;
    rows.removeLast();
    return reason;
  }
  return undefined;
}

/** Whether a number has joined a field that another kind of number has begun. */
function hasOtherKind(rows: MeasurementRows, { name, value, kind = 'float' }: Field): boolean {
  if (typeof value === 'string' || typeof value === 'boolean') return false;
  const column = rows.named(name, kind);
  return typeof column === 'string' || column.kind !== kind;
}

function reasonsOf(
  messages: readonly Decoded[],
  refusals: readonly Refusal[],
): Map<number, string> {
  const reasons = new Map<number, string>();
  let line = 0;
  let next = 0;
  messages.forEach((rows, message) => {
    let first: string | undefined;
    let count = 0;
    for (let i = 0; i < rows.length; i++) {
      line++;
      const reason =
        next < refusals.length && refusals[next]!.line === line
          ? refusals[next++]!.reason
          : rows[i]!;
      if (typeof reason !== 'string') continue;
      first ??= rows.length === 1 ? reason : `row ${i + 1}: ${reason}`;
      count++;
    }
    if (first === undefined) return;
    const share = rows.length === 1 ? '' : ` (${count} of ${rows.length} rows rejected)`;
    reasons.set(message, cutText(first + share));
  });
  return reasons;
}
