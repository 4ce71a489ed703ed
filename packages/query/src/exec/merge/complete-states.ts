/** Turns partial states into results without a merge, where each slot has exactly one state. */
import { f64Vector, type Batch, type Vector } from '@tdnode/common';
import { countValues } from '../../functions/ranges.ts';
import { findFunction, partialColumnsOf } from '../../functions/table.ts';
import { isIntervalWindow, windowCutter } from '../../operators/window.ts';
import type { AggregateMerge, AggregateOutput } from '../../physical/nodes.ts';
import { NULL_TIME } from '../rows/time-order.ts';

/** The result has a row for each state, in their order. Undefined if the states need the general merge. */
export function resultOfComplete(
  merge: AggregateMerge,
  { rows, columns: states }: Batch,
): Batch | undefined {
  const { groupBy, window, functions, companionOf } = merge.shape;
  if (window !== undefined && !isIntervalWindow(window)) return undefined;
  const starts = window === undefined ? undefined : states[groupBy.length]!;
  if (starts !== undefined && starts.kind !== 'f64') return undefined;
  const results: Vector[] = [];
  let times: Vector | undefined;
  let at = groupBy.length + (starts === undefined ? 0 : 1);
  for (let i = 0; i < functions.length; i++) {
    const partialColumns = partialColumnsOf(functions[i]!);
    const { resultOf, isSelector } = findFunction(functions[i]!.name)!;
    const result = resultOf?.(states.slice(at, at + partialColumns), rows);
    if (result === undefined) return undefined;
    // A selector's state is its value and the time of its row.
    if (isSelector && i === companionOf) times = states[at + 1];
    results.push(result);
    at += partialColumns;
  }
  if (merge.dropsEmptyRows && !hasResultInEveryRow(results, rows)) return undefined;
  const columnOf = (output: AggregateOutput): Vector | undefined => {
    switch (output.kind) {
      case 'function':
        return results[output.index];
      case 'group':
        return states[output.index];
      case 'companion':
        return states[at + output.index];
      case 'start':
        return starts;
      case 'end':
        return starts && window && windowEnds(starts.data.subarray(0, rows), window);
      case 'time':
        return times?.kind === 'f64' && !times.data.includes(NULL_TIME) ? times : undefined;
    }
  };
  const columns: Vector[] = [];
  for (const output of merge.outputs) {
    const column = columnOf(output);
    if (column === undefined) return undefined;
    columns.push(column);
  }
  return { rows, columns };
}

function windowEnds(starts: Float64Array, window: Parameters<typeof windowCutter>[0]): Vector {
  const windows = windowCutter(window);
  return f64Vector(
    starts.map((start) => windows.end(start)),
    0,
  );
}

/** Whether some function has a value in every row. Otherwise rows may have to be dropped. */
function hasResultInEveryRow(results: readonly Vector[], rows: number): boolean {
  return results.some((result) => countValues(result, 0, rows) === rows);
}
