/**
 * The fast path of `last` and `last_row` without filter, window or grouping by column: a table is
 * not read at all if the vnode has cached its newest row.
 */
import type { Vector } from '@tdnode/common';
import { TIME_INPUT, type FunctionCall } from '@tdnode/contracts';
import { isNull } from '../../functions/cells.ts';
import { findFunction } from '../../functions/table.ts';
import type { Scan, ScanBlock, ScanTable } from '../../scan.ts';
import { inputOf, type AggregateRun } from './aggregate-run.ts';

/** Reused for every table, since aggregators never retain their arguments. */
const newest = { ts: new Float64Array(1), from: 0, to: 1 };
const times: Vector = { kind: 'f64', data: newest.ts, nullCount: 0 };

/**
 * Aggregates the vnode's cached newest row of a table. Requires `run.edge` to be `newest`. Returns
 * false if the table must be read.
 */
export function readNewestRow(run: AggregateRun, table: ScanTable, scan: Scan): boolean {
  const { fragment, calls } = run;
  const row = scan.lastRow(table, run.colIds);
  if (row === undefined) return false;
  if (row === null) return true;
  if (row.ts < fragment.scan.from) return true;
  if (row.ts > fragment.scan.to) return false;
  newest.ts[0] = row.ts;
  for (let i = 0; i < calls.length; i++)
    if (isNull(valueOf(calls[i]!, row.columns), 0) && !findFunction(calls[i]!.name)!.seesNull)
      return false;
  const slot = run.slot(run.groupOf(table), 0);
  const origin = run.originOf(table);
  for (let i = 0; i < calls.length; i++)
    run.aggregators[i]!.add(slot, valueOf(calls[i]!, row.columns), newest, origin);
  return true;
}

function valueOf({ input }: FunctionCall, columns: readonly Vector[]): Vector {
  return input === TIME_INPUT ? times : columns[input]!;
}

/** Whether every call has found its row of this table in the block just read. */
export function hasFoundAllRows(run: AggregateRun, block: ScanBlock): boolean {
  for (const call of run.calls) {
    if (call.input === TIME_INPUT || findFunction(call.name)!.seesNull) continue;
    const stats = block.stats(call.input);
    if (
      stats !== undefined
        ? stats.nullCount >= block.rows
        : !hasValue(inputOf(call, block), block.rows)
    ) {
      return false;
    }
  }
  return true;
}

function hasValue(vector: Vector, rows: number): boolean {
  for (let i = 0; i < rows; i++) if (!isNull(vector, i)) return true;
  return false;
}
