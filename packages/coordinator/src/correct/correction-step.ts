/** Cuts matched rows into steps, and encodes each as a correction (docs/internals/formats/submit.md). Pure. */
import {
  ColumnForm,
  SubmitWriter,
  storedNanoseconds,
  vectorValue,
  type Batch,
  type Column,
  type F64Vector,
  type Precision,
  type Vector,
  type VgId,
} from '@tdnode/common';
import { takeRows, type PlanTable } from '@tdnode/query';
import { MatchColumn } from './matches.ts';

/**
 * The most values in a step. The vnode compares them without yielding, and may decode a block for
 * each of them.
 */
const STEP_VALUES = 8192;

/** The values in a batch of matched rows: the timestamp, and then these. */
export interface RowLayout {
  /** The columns that must not change between the select and the correction. */
  readonly read: readonly Column[];
  /** The columns that get new values; none for a delete. */
  readonly assigned: readonly Column[];
}

/** Rows of one vgroup, which change atomically. */
export interface Step {
  readonly vgId: VgId;
  readonly matches: Batch;
  /** The table and the stored time of each row of `matches`. */
  readonly uids: Float64Array;
  readonly times: Float64Array;
  /** The step's rows in `matches`, by table and time. */
  readonly order: Uint32Array;
}

/** Returns the table and the stored time of each matched row. */
export function rowKeys(matches: Batch, precision: Precision): Pick<Step, 'uids' | 'times'> {
  const ticks = matches.columns[MatchColumn.values]!;
  const times = new Float64Array(matches.rows);
  for (let row = 0; row < times.length; row++) {
    const time = vectorValue(ticks, row) as number | bigint;
    times[row] = precision === 'ns' ? storedNanoseconds(BigInt(time)) : Number(time);
  }
  return { uids: (matches.columns[MatchColumn.uid] as F64Vector).data, times };
}

/**
 * Divides matched rows into steps, each with a limited number of rows of one vgroup. Dividing the
 * rows of one step again gives at most one step per vgroup.
 */
export function* cutIntoSteps(
  matches: Batch,
  { read }: RowLayout,
  precision: Precision,
): Generator<Step> {
  const { uids, times } = rowKeys(matches, precision);
  const vgIds = (matches.columns[MatchColumn.vgId] as F64Vector).data;
  const order = Uint32Array.from(times.keys());
  order.sort((a, b) => vgIds[a]! - vgIds[b]! || uids[a]! - uids[b]! || times[a]! - times[b]!);
  const maxRows = Math.ceil(STEP_VALUES / (read.length + 1));
  for (let from = 0, to = 0; from < order.length; from = to) {
    const vgId = vgIds[order[from]!] as VgId;
    const end = Math.min(order.length, from + maxRows);
    while (to < end && vgIds[order[to]!] === vgId) to++;
    yield { vgId, matches, uids, times, order: order.subarray(from, to) };
  }
}

/** Returns the groups of a step's payload: its new rows, and then the values that were read. */
export function encodeStep(
  step: Step,
  table: PlanTable,
  { read, assigned }: RowLayout,
): Uint8Array {
  const { uid, schemaUid = uid, schema } = table;
  const vectors = step.matches.columns.slice(MatchColumn.values + 1);
  const before = new Map(read.map((column, i) => [column, vectors[i]!]));
  const after = new Map(assigned.length === 0 ? [] : before);
  for (const [i, column] of assigned.entries()) after.set(column, vectors[read.length + i]!);
  const runs = tableRuns(step);
  const writer = new SubmitWriter();
  for (const values of [after, before]) {
    writer.beginGroup(schemaUid, schema.version, values.size + 1, runs, 0, runs.uids.length);
    writer.times(schema.columns[0]!, step.times, step.order);
    for (const [column, vector] of values) writeVector(writer, column, vector, step.order);
  }
  return writer.view();
}

function tableRuns({ uids, order }: Step): { uids: number[]; rowFrom: number[] } {
  const rowFrom: number[] = [];
  for (let at = 0; at < order.length; at++)
    if (at === 0 || uids[order[at]!] !== uids[order[at - 1]!]) rowFrom.push(at);
  return { uids: rowFrom.map((at) => uids[order[at]!]!), rowFrom: [...rowFrom, order.length] };
}

/** Writes these rows of a vector as a column of the current group. */
export function writeVector(
  writer: SubmitWriter,
  column: Column,
  all: Vector,
  order: Uint32Array,
): void {
  if (all.kind === 'f64') return writer.numbers(column, all.data, order);
  const taken = takeRows(all, order);
  if (taken.kind !== 'str')
    return writer.encoded(column, ColumnForm.NATIVE, [new Uint8Array(taken.data.buffer)]);
  const { offsets, bytes, nulls = new Uint8Array(Math.ceil(order.length / 8)) } = taken;
  writer.strings(column, offsets, nulls, bytes, undefined);
}
