/** Writes the rows of many messages together, so that a fault of one rejects no other. */
import { ErrorCode, TaosError, cutText, errorMessageOf } from '@tdnode/common';
import { isPermanent, type PointBatch, type Refusal } from '@tdnode/coordinator';
import type { Decoded, Row } from '../decode/row.ts';
import { MixedFaultError, RowFiller } from './row-filler.ts';
import type { Target } from './target.ts';

/** Why a message is rejected, wholly or in part. */
export interface Fault {
  readonly reason: string;
  /** A character for each of its rows: `STORED` or `REJECTED`. Empty if none is stored. */
  readonly marks: string;
}

/** The mark of a row that a replay leaves out. */
export const STORED = '+';
/** The mark of any other row. */
export const REJECTED = '-';

/** How `writeMessages` writes. */
export interface WriteOptions {
  readonly isDryRun: boolean;
  readonly hasOldMapping: boolean;
}

/** What became of a batch of messages. */
export interface Outcome {
  /** The number of stored rows. */
  readonly rows: number;
  /** By the position of their messages in the batch, in order. */
  readonly faults: ReadonlyMap<number, Fault>;
  readonly siblings: RowFiller['siblings'];
}

/**
 * Throws TaosError for a fault of the server. The write can then be repeated, since all rows have
 * their times.
 */
export async function writeMessages(
  target: Target,
  messages: readonly Decoded[],
  options: WriteOptions,
): Promise<Outcome> {
  const { data, db, user } = target;
  const filler = new RowFiller(messages.length > 1, options.hasOldMapping);
  try {
    // A source that is still stopping must not bring back its dropped database.
    const context = { user, needsDatabase: true, isDryRun: options.isDryRun };
    const { rows, refusals } = await data.writePoints(
      db,
      (batch) => addAll(batch, messages, filler),
      context,
    );
    return { rows, faults: faultsOf(messages, refusals), siblings: filler.siblings };
  } catch (error) {
    if (!isCausedByMessages(error)) throw error;
    if (messages.length === 1)
      return {
        rows: 0,
        faults: new Map([[0, { reason: errorMessageOf(error), marks: '' }]]),
        siblings: new Map(),
      };
    const half = messages.length >> 1;
    const first = await writeMessages(target, messages.slice(0, half), options);
    const second = await writeMessages(target, messages.slice(half), options);
    const faults = new Map(first.faults);
    for (const [i, fault] of second.faults) faults.set(half + i, fault);
    return {
      rows: first.rows + second.rows,
      faults,
      siblings: new Map([...first.siblings, ...second.siblings]),
    };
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
function addAll(batch: PointBatch, messages: readonly Decoded[], filler: RowFiller): void {
  filler.siblings.clear();
  let line = 0;
  for (const rows of messages)
    for (const row of rows) {
      line++;
      const reason = typeof row === 'string' ? undefined : addRow(batch, row, line, filler);
      if (reason !== undefined) batch.refuse(line, reason);
    }
}

function addRow(batch: PointBatch, row: Row, line: number, filler: RowFiller): string | undefined {
  const { key, bytes } = row.series;
  const series = batch.seriesOf(bytes, 0, bytes.length, () => key);
  if (typeof series === 'string') return series;
  const rows = batch.rowsOf(series);
  const at = rows.add(series, line);
  rows.seconds[at] = row.seconds;
  rows.nanoseconds[at] = row.nanoseconds;
  for (const field of row.fields) {
    const reason = filler.set(rows, at, row, field);
    if (reason === undefined) continue;
    rows.removeLast();
    return reason;
  }
  return undefined;
}

function faultsOf(messages: readonly Decoded[], refusals: readonly Refusal[]): Map<number, Fault> {
  const faults = new Map<number, Fault>();
  let line = 0;
  let next = 0;
  messages.forEach((rows, message) => {
    let first: string | undefined;
    let count = 0;
    let marks: string[] | undefined;
    for (let i = 0; i < rows.length; i++) {
      line++;
      const reason =
        next < refusals.length && refusals[next]!.line === line
          ? refusals[next++]!.reason
          : rows[i]!;
      if (typeof reason !== 'string') continue;
      marks ??= rows.map(() => STORED);
      marks[i] = REJECTED;
      first ??= rows.length === 1 ? reason : `row ${i + 1}: ${reason}`;
      count++;
    }
    if (first === undefined) return;
    const share = rows.length === 1 ? '' : ` (${count} of ${rows.length} rows rejected)`;
    faults.set(message, {
      reason: cutText(first + share),
      marks: count === rows.length ? '' : marks!.join(''),
    });
  });
  return faults;
}
