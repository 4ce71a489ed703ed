/** Finds out by digests how another copy of some rows differs. */
import { malformed } from '@tdnode/codec';
import { sliceBatch, takeBatch } from '@tdnode/query';
import { hashOfRows, timesOf } from '../local/digest.ts';
import type { Span, SpanDigest, TargetService } from '../protocol/calls.ts';
import type { Page, SpanRows } from './pages.ts';

/** How the other copy of a span differs. */
export interface Difference {
  readonly span: SpanRows;
  /** The rows that it lacks. */
  readonly missing: Uint32Array;
  /** Whether any row that it has differs in a value. */
  readonly isChanged: boolean;
  /** The number of its rows at other times. */
  readonly extra: number;
}

/**
 * Returns the spans that differ, in order. A count and a hash settle those whose copy is equal or
 * lacks only the newest rows. For the others, the time of each row is sent.
 */
export async function differencesOf(
  { layout, spans }: Page,
  digest: TargetService['digest'],
): Promise<Difference[]> {
  const ask = async (asked: readonly Span[]): Promise<readonly SpanDigest[]> => {
    const digests = asked.length === 0 ? [] : await digest({ layout, spans: asked });
    if (digests.length !== asked.length)
      throw malformed(`${digests.length} digests for ${asked.length} spans`);
    return digests;
  };
  const found = new Map<SpanRows, Difference>();
  const unclear: SpanRows[] = [];
  (await ask(spans.map((span) => ({ ...span, times: undefined })))).forEach(({ rows, hash }, i) => {
    const span = spans[i]!;
    if (rows > span.batch.rows || hash !== hashOfRows(sliceBatch(span.batch, 0, rows)))
      unclear.push(span);
    else if (rows < span.batch.rows)
      found.set(span, { span, missing: rowsOf(span).subarray(rows), isChanged: false, extra: 0 });
  });
  (await ask(unclear.map((span) => ({ ...span, times: timesOf(span.batch) })))).forEach(
    ({ rows, hash, present }, i) => {
      const span = unclear[i]!;
      const common = rowsOf(span).filter((row) => present[row] === 1);
      const missing = rowsOf(span).filter((row) => present[row] !== 1);
      const isChanged = hash !== hashOfRows(takeBatch(span.batch, common));
      found.set(span, { span, missing, isChanged, extra: rows - common.length });
    },
  );
  return spans.flatMap((span) => found.get(span) ?? []);
}

function rowsOf({ batch }: SpanRows): Uint32Array {
  const rows = new Uint32Array(batch.rows);
  for (let row = 0; row < rows.length; row++) rows[row] = row;
  return rows;
}
