/**
 * `explain [analyze] select …`: returns the plan as rows of text. With `analyze`, the query runs,
 * its rows are discarded, and each fragment reports what it read.
 */
import type { Account, Batch, Clock } from '@tdnode/common';
import type { ResultColumn, VnodeService } from '@tdnode/contracts';
import { decodeCounts, explainPlan, type PlanTarget, type QueryPlan } from '@tdnode/query';
import type { MergeThreads } from '../merge/merge-threads.ts';
import { runMerge } from '../merge/run-merge.ts';
import { QueryFragments } from './query-fragments.ts';

/** The maximum length of a line, in bytes. */
const LINE_BYTES = 512;
const BINARY = 8;

/** The columns of the result. */
export const EXPLAIN_COLUMNS: readonly ResultColumn[] = [
  { name: 'plan', type: BINARY, bytes: LINE_BYTES },
];

/** Returns the plan without running it. */
export async function* explain(plan: QueryPlan): AsyncGenerator<Batch> {
  yield linesBatch(explainPlan(plan));
}

/** Runs the plan and returns it with its execution statistics. */
export async function* explainAnalyze(
  plan: QueryPlan,
  parts: {
    readonly vnodes: Pick<VnodeService, 'query'>;
    readonly clock: Clock;
    readonly merges?: MergeThreads;
  },
  account: Account,
): AsyncGenerator<Batch> {
  const { vnodes, clock, merges } = parts;
  const measured = new Map<PlanTarget, string>();
  const fragments = new QueryFragments(vnodes, account);
  const open = (target: PlanTarget): AsyncIterable<Uint8Array> => {
    const source = { kind: 'counted', fragment: target.fragment } as const;
    const stream = fragments.stream(target, target.part ? { ...target.part, source } : source);
    return withoutCounts(stream, clock, (text) => measured.set(target, text));
  };
  const host = { open, account, pause: account.pause, isDue: account.isDue };
  const startedAt = clock.monotonic();
  let rows = 0;
  try {
    for await (const batch of runMerge(plan, host, merges)) rows += batch.rows;
  } finally {
    fragments.end();
  }
  const elapsed = (clock.monotonic() - startedAt).toFixed(2);
  const lines = explainPlan(plan, (target) => measured.get(target) ?? 'ended early');
  yield linesBatch([...lines, `${rows} rows in ${elapsed} ms`]);
}

/**
 * Yields a fragment's batches except the last, which holds its counters. Those are passed to
 * `report` as text.
 */
async function* withoutCounts(
  stream: AsyncIterable<Uint8Array>,
  clock: Clock,
  report: (text: string) => void,
): AsyncGenerator<Uint8Array> {
  const startedAt = clock.monotonic();
  let previous: Uint8Array | undefined;
  let bytes = 0;
  for await (const batch of stream) {
    if (previous !== undefined) {
      bytes += previous.length;
      yield previous;
    }
    previous = batch;
  }
  if (previous === undefined) return;
  const { tables, newestRows, blocks, pruned, rows } = decodeCounts(previous);
  const elapsed = (clock.monotonic() - startedAt).toFixed(2);
  report(
    `read ${tables} tables, ${newestRows} newest rows; ${blocks} blocks, ${pruned} of them pruned; ` +
      `${rows} rows decoded; ${bytes} bytes sent; ${elapsed} ms`,
  );
}

function linesBatch(lines: readonly string[]): Batch {
  const encoder = new TextEncoder();
  const parts = lines.map((line) => encoder.encode(line).subarray(0, LINE_BYTES));
  const offsets = new Uint32Array(parts.length + 1);
  parts.forEach((part, i) => (offsets[i + 1] = offsets[i]! + part.length));
  const bytes = new Uint8Array(offsets[parts.length]!);
  parts.forEach((part, i) => bytes.set(part, offsets[i]));
  return {
    rows: parts.length,
    columns: [{ kind: 'str', offsets, bytes, nulls: undefined, nullCount: 0 }],
  };
}
