/**
 * Functions such as `twa` treat the rows of a group as one series. If a group may have several
 * series, a separate plan counts the values of each, so that a select that mixes them can be refused.
 * Dialect 3.3 mixes them as TDengine does, also for `diff` and `irate`, and only warns.
 */
import { invalidOperation, type Batch, type TaosError } from '@tdnode/common';
import { valueOf } from '../functions/cells.ts';
import { findFunction } from '../functions/table.ts';
import { conjunctsOf, newField, type Expr, type Exprs } from '../logical/expr.ts';
import { aggregated, nodesOf } from '../logical/nodes.ts';
import type { AggregateNode, LogicalNode, WindowNode } from '../logical/nodes.ts';
import { withSeriesInGroups } from '../logical/series.ts';
import { KeyTable, NO_GROUP } from '../operators/key-table.ts';
import { isSameRow } from '../operators/vectors.ts';
import type { QueryPlan, SeriesCheck } from '../physical/nodes.ts';
import { BIGINT } from '../scalar/value-types.ts';

/** The calls of one node that merge the rows of each group by time. */
interface MergingCalls {
  readonly input: LogicalNode;
  readonly keys: readonly Expr[];
  readonly calls: readonly { readonly name: string; readonly value: Expr }[];
}

type Lower = (node: LogicalNode, wanted: readonly Expr[]) => QueryPlan;

/** The checks for a rewritten plan, in which conditions have moved as far down as they can. */
export function seriesChecksOf(root: LogicalNode, exprs: Exprs, lower: Lower): SeriesCheck[] {
  return nodesOf(root).flatMap((node) => {
    const merging = mergingCallsOf(node);
    if (merging === undefined || merging.calls.length === 0) return [];
    return checkOf(merging, exprs, lower) ?? [];
  });
}

function mergingCallsOf(node: LogicalNode): MergingCalls | undefined {
  if (node.kind === 'aggregate') return ofAggregate(node);
  return node.kind === 'window' ? ofWindow(node) : undefined;
}

function ofAggregate(node: AggregateNode): MergingCalls | undefined {
  // With a call that looks back, a group of several series is an error, so no check is needed.
  if (node.lookBack !== undefined) return undefined;
  // This form of `interp` does not merge: it takes the first table that has a value.
  if (node.interp !== undefined && node.followsTables) return undefined;
  const calls = node.calls
    .filter(({ name, input }) => findFunction(name)!.mixesSeries && input!.kind !== 'constant')
    .map(({ name, input }) => ({ name, value: input! }));
  return { input: node.input, keys: node.keys.map(({ expr }) => expr), calls };
}

function ofWindow(node: WindowNode): MergingCalls | undefined {
  // An explicit `over` needs no check: the user has said which rows follow each other, as for
  // `lag`.
  if (!node.dropsEmptyRows) return undefined;
  const calls = node.calls.map(({ name, args }) => ({ name, value: args[0]! }));
  return { input: node.input, keys: node.partitionBy, calls };
}

function checkOf(
  { input, keys, calls }: MergingCalls,
  exprs: Exprs,
  lower: Lower,
): SeriesCheck | undefined {
  if (readsNamedTable(input)) return undefined;
  const values = calls.map(({ value }) => value);
  const found = withSeriesInGroups(input, keys, values, exprs);
  if (found === undefined) return undefined;
  const named = [...keys, ...found.series].map((expr) => ({ field: newField('key', expr), expr }));
  const counts = values.map((value) => ({
    field: newField('count', BIGINT),
    name: 'count',
    input: value,
    parameters: [],
    carries: false,
  }));
  const counted = aggregated(found.node, named, counts);
  const ordered: AggregateNode = { ...counted, order: { ...counted.order, groups: 'ascending' } };
  const wanted = [...named.slice(0, keys.length), ...counts].map(({ field }) => field);
  // Report an internal form such as `twa sliding` by its first word, the function's SQL name.
  const names = calls.map(({ name }) => name.split(' ')[0]!);
  return { names, plan: lower(ordered, wanted) };
}

/** Whether the node is a scan with the condition `tbname = '…'`. */
function readsNamedTable(node: LogicalNode): boolean {
  if (node.kind !== 'scan') return false;
  const isName = (expr: Expr): boolean => node.sources.get(expr)?.kind === 'tbname';
  return conjunctsOf(node.filter).some(
    (test) =>
      test.kind === 'call' &&
      test.name === '=' &&
      test.args.some(isName) &&
      test.args.some(({ kind }) => kind === 'constant'),
  );
}

/**
 * Reads the result of a check's plan, up to the first group in which a call has values from several
 * series. Returns the name of its function, or undefined if there is no such group.
 */
export async function findMixingCall(
  { names, plan }: SeriesCheck,
  batches: AsyncIterable<Batch> | Iterable<Batch>,
): Promise<string | undefined> {
  const keyCount = plan.columns.length - names.length;
  /** For each call, whether a series of the current group has had values. */
  const hasSeries = names.map(() => false);
  /** Holds only the key of the previous batch's last row. */
  let lastKey = new KeyTable(keyCount);
  for await (const { rows, columns } of batches) {
    const keys = columns.slice(0, keyCount);
    for (let row = 0; row < rows; row++) {
      const isSameGroup =
        row === 0 ? lastKey.find(keys, row) !== NO_GROUP : isSameRow(keys, row - 1, row);
      if (!isSameGroup) hasSeries.fill(false);
      for (let call = 0; call < names.length; call++) {
        if (valueOf(columns[keyCount + call]!, row) === 0) continue;
        if (hasSeries[call]!) return names[call]!;
        hasSeries[call] = true;
      }
    }
    lastKey = new KeyTable(keyCount);
    lastKey.groupAt(keys, rows - 1);
  }
  return undefined;
}

export function mixedSeriesWarning(name: string): string {
  return `${name} has merged the rows of several tables into one series; to compute it for each table, use partition by tbname`;
}

export function mixedSeriesError(name: string): TaosError {
  return invalidOperation(
    `${name} cannot combine the rows of several tables`,
    `${name} would merge several tables into one series: use partition by tbname, and combine the results in an outer query`,
  );
}
