/** Rows of an answer as the points of each series, in order of time. */
import {
  SqlType,
  ticksOfStored,
  ticksPerSecond,
  vectorValue,
  type Batch,
  type Precision,
} from '@tdnode/common';
import type { ResultColumn } from '@tdnode/rpc';
import type { Request } from './request.ts';
import type { PointGroup, Stream, Value } from './stream.ts';

/** Points that a statement may read. */
const MAX_POINTS = 2_000_000;

/** More points than a statement may read. */
export class TooManyPointsError extends Error {
  override readonly name = 'TooManyPointsError';

  constructor() {
    super(`more than ${MAX_POINTS} points: narrow the time range or use GROUP BY time`);
  }
}

/** What the rows came from. */
export interface RowSource {
  readonly columns: readonly ResultColumn[];
  readonly precision: Precision;
  readonly batches: AsyncIterable<Batch> | Iterable<Batch>;
}

interface OpenGroup {
  readonly tags: readonly string[];
  readonly times: bigint[];
  readonly columns: Value[][];
}

/** Collects rows into series; throws TooManyPointsError. */
export async function readGroups(
  source: RowSource,
  request: Request,
): Promise<readonly PointGroup[]> {
  const groups = new Map<string, OpenGroup>();
  const { columns, tags, hasTime, from = 0n } = request;
  const first = hasTime ? 1 : 0;
  const perTick = 1_000_000_000n / BigInt(ticksPerSecond(source.precision));
  let points = 0;
  for await (const batch of source.batches) {
    points += batch.rows;
    if (points > MAX_POINTS) throw new TooManyPointsError();
    for (let row = 0; row < batch.rows; row++) {
      const of = tags.map((_, i) => textOf(batch, first + columns.length + i, row));
      const key = of.length === 0 ? '' : JSON.stringify(of);
      let group = groups.get(key);
      if (group === undefined)
        groups.set(key, (group = { tags: of, times: [], columns: columns.map(() => []) }));
      group.times.push(hasTime ? ticksOf(vectorValue(batch.columns[0]!, row)) * perTick : from);
      for (let i = 0; i < columns.length; i++)
        group.columns[i]!.push(valueOf(batch, source.columns[first + i]!, first + i, row));
    }
  }
  return Array.from(groups.values(), (group) => closed(inOrder(group), request));
}

/** Nanoseconds come as stored times, or as whole numbers. */
function ticksOf(value: ReturnType<typeof vectorValue>): bigint {
  if (typeof value === 'bigint') return value;
  return typeof value === 'number' ? ticksOfStored(value) : 0n;
}

function textOf(batch: Batch, column: number, row: number): string {
  const value = vectorValue(batch.columns[column]!, row);
  return value instanceof Uint8Array ? Buffer.from(value).toString() : String(value ?? '');
}

function valueOf(batch: Batch, { type }: ResultColumn, column: number, row: number): Value {
  const value = vectorValue(batch.columns[column]!, row);
  if (value instanceof Uint8Array) return Buffer.from(value).toString();
  return type === SqlType.BOOL && value !== null ? value === 1 : value;
}

/** Rows of one table ascend; those of several stand one table after the other. */
function inOrder(group: OpenGroup): OpenGroup {
  const { tags, times, columns } = group;
  if (times.every((time, i) => i === 0 || times[i - 1]! <= time)) return group;
  const order = Array.from(times.keys()).sort((a, b) =>
    times[a]! < times[b]! ? -1 : times[a]! > times[b]! ? 1 : a - b,
  );
  return {
    tags,
    times: order.map((row) => times[row]!),
    columns: columns.map((values) => order.map((row) => values[row]!)),
  };
}

function closed({ tags, times, columns }: OpenGroup, request: Request): PointGroup {
  const plain = new Map<string, readonly Value[]>();
  const answers = new Map<string, Stream>();
  for (const [i, { name, holds }] of request.columns.entries())
    if (holds === 'values') plain.set(name, columns[i]!);
    else answers.set(name, answerOf(times, columns[i]!, holds === 'counts' ? 0 : null));
  return { tags, times, columns: plain, answers };
}

/** Windows in which the field has no value say nothing; SQL has a row for them where another field has one. */
function answerOf(times: readonly bigint[], values: readonly Value[], none: 0 | null): Stream {
  const points = Array.from(times.keys()).filter((row) => values[row] !== none);
  return {
    times: points.map((row) => times[row]!),
    values: points.map((row) => values[row]!),
    points,
  };
}
