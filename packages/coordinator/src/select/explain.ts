/** `explain [analyze] select …`: returns the plan as rows of text. */
import type { Account, Batch } from '@tdnode/common';
import type { ResultColumn } from '@tdnode/contracts';
import { explainPlan, type QueryPlan } from '@tdnode/query';
import { analyzedLines, type AnalyzeServices } from './analyze.ts';
import type { PlanningTime } from './planning-time.ts';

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
  planning: PlanningTime,
  services: AnalyzeServices,
  account: Account,
): AsyncGenerator<Batch> {
  yield linesBatch(await analyzedLines(plan, planning, services, account));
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
