/**
 * `first`, `last` and `last_row` without filter, window or grouping by column need one end of each table
 * only: it is read from that end until every call has found its row, or not at all where the vnode keeps
 * the newest row.
 */
import type { Vector } from '@tdnode/common';
import { TIME_INPUT, type FunctionCall } from '@tdnode/contracts';
import { isNull } from '../functions/cells.ts';
import type { Scan, ScanTable } from '../scan.ts';
import type { AggregateRun } from './aggregate-run.ts';

/** The row at hand: aggregators keep nothing that they are given. */
const newest = { ts: new Float64Array(1), from: 0, to: 1 };
const times: Vector = { kind: 'f64', data: newest.ts, nullCount: 0 };

/** Answers from the newest row that the vnode keeps, where `run.edge` is the newest; false: the table must be read. */
export function readNewestRow(run: AggregateRun, table: ScanTable, scan: Scan): boolean {
  const { fragment, calls } = run;
  const row = scan.lastRow(table, run.colIds);
  if (row === undefined) return false;
  if (row === null) return true;
  if (row.ts < fragment.scan.from) return true;
  if (row.ts > fragment.scan.to) return false;
  newest.ts[0] = row.ts;
  const inputOf = ({ input }: FunctionCall): Vector =>
    input === TIME_INPUT ? times : row.columns[input]!;
  for (const call of calls) if (call.name !== 'last_row' && isNull(inputOf(call), 0)) return false;
  const slot = run.slot(run.groupOf(table), 0);
  const origin = run.originOf(table);
  for (let i = 0; i < calls.length; i++)
    run.aggregators[i]!.add(slot, inputOf(calls[i]!), newest, origin);
  return true;
}
