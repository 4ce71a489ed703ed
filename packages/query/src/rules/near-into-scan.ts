/** Where the left rows of an asof or window join are known, the scan on its right gets their keys and times. */
import type { TagValue } from '@tdnode/common';
import type { NearRows } from '@tdnode/contracts';
import type { Expr, Exprs } from '../logical/expr.ts';
import { haveSameKeys, joinKeysOf } from '../logical/join-keys.ts';
import type { JoinNode, LogicalNode, ScanNode, Source } from '../logical/nodes.ts';
import { storedOf } from '../logical/ranges.ts';
import { KeyTable } from '../operators/key-table.ts';
import { MAX_TIME } from '../types/all-time.ts';
import { offsetsOf } from '../types/time-match.ts';
import { rangeNear } from './bound-time-join.ts';
import type { KnownKey } from './filter-by-keys.ts';
import { canInline } from './lift-projection.ts';
import { MAX_NEAR_BYTES } from '../tuning/thresholds.ts';

/** A key that is the same for all rows of a table, and its value in each left row. */
interface TagKey {
  readonly key: NearRows['keys'][number];
  readonly values: readonly TagValue[];
}

/** The join's right input, whose scan skips the rows that are near none of the left rows. */
export function nearIntoScan(
  join: JoinNode,
  keys: readonly KnownKey[],
  times: readonly TagValue[],
  exprs: Exprs,
): LogicalNode {
  const scan = scanBelow(join.right);
  const { right: time, match } = join.near!;
  if (scan === undefined || sourceOf(join.right, time)?.kind !== 'time') return join.right;
  const tagKeys = keys.flatMap(({ key, known, values }): TagKey[] => {
    const source = haveSameKeys(key, known) ? sourceOf(join.right, key) : undefined;
    if (source?.kind === 'tbname') return [{ key: { kind: 'tbname' }, values }];
    return source?.kind === 'tag'
      ? [{ key: { kind: 'tag', colId: source.colId, type: key.type }, values }]
      : [];
  });
  // The scan may keep only the nearest rows if all conditions are equalities on tags or the name.
  // Any other condition may reject the nearest rows of a table, and accept farther ones.
  const { keys: equalities, rest } = joinKeysOf(join);
  const isDecided = rest.length === 0 && tagKeys.length === equalities.length;
  const nearest =
    isDecided && match.kind === 'asof' && join.limit !== undefined
      ? { count: Math.max(1, join.limit), isLast: match.op.startsWith('>') }
      : undefined;
  const { from, to } = offsetsOf(match);
  if (nearest === undefined && !Number.isFinite(to - from)) return join.right;
  // A time outside the range of stored times is clamped, so its range would not be exact.
  if (times.some((at) => isBeyondRows(at, exprs))) return join.right;
  const groups = timesByKey(
    tagKeys.map(({ values }) => values),
    times,
    exprs,
  ).map(({ key, stored }) => {
    const ranges = Array.from(stored, (at) =>
      rangeNear(match, { from: at, to: at }, exprs.precision),
    );
    return { key, from: ranges.map((range) => range.from), to: ranges.map((range) => range.to) };
  });
  if (groups.reduce((sum, group) => sum + bytesOf(group), 0) > MAX_NEAR_BYTES.value)
    return join.right;
  const near: NearRows = { keys: tagKeys.map(({ key }) => key), groups, nearest };
  return withScan(join.right, { ...scan, near });
}

/** About the size of a group in a message. */
function bytesOf({ key, from }: NearRows['groups'][number]): number {
  const texts = key.reduce<number>(
    (sum, value) => sum + (value instanceof Uint8Array ? value.length : 0),
    0,
  );
  return texts + 10 * (key.length + 1) + 16 * from.length;
}

function isBeyondRows(ticks: TagValue, { precision }: Exprs): boolean {
  return (
    ticks !== null &&
    !(ticks instanceof Uint8Array) &&
    Math.abs(storedOf(ticks, precision)) === MAX_TIME
  );
}

/** The distinct, ascending times of each key. NULL matches nothing. */
function timesByKey(
  keys: readonly (readonly TagValue[])[],
  times: readonly TagValue[],
  { precision }: Exprs,
): { readonly key: TagValue[]; readonly stored: Float64Array }[] {
  const table = new KeyTable(keys.length);
  const groups: { key: TagValue[]; stored: Set<number> }[] = [];
  for (const [row, ticks] of times.entries()) {
    const key = keys.map((values) => values[row] ?? null);
    if (ticks === null || ticks instanceof Uint8Array || key.includes(null)) continue;
    (groups[table.group(key)] ??= { key, stored: new Set() }).stored.add(
      storedOf(ticks, precision),
    );
  }
  return groups.map(({ key, stored }) => ({ key, stored: Float64Array.from(stored).sort() }));
}

/**
 * The scan below a chain of projections. Undefined if there is none, or if the scan has an order or
 * a limit.
 */
function scanBelow(node: LogicalNode): ScanNode | undefined {
  if (node.kind === 'project') return canInline(node) ? scanBelow(node.input) : undefined;
  if (node.kind !== 'scan' || node.tagsOnly) return undefined;
  return (node.order ?? node.limit ?? node.tableLimit) === undefined ? node : undefined;
}

function withScan(node: LogicalNode, scan: ScanNode): LogicalNode {
  return node.kind === 'project' ? { ...node, input: withScan(node.input, scan) } : scan;
}

/** The source, in the node's `scanBelow`, of one of the node's fields. */
function sourceOf(node: LogicalNode, field: Expr): Source | undefined {
  if (node.kind !== 'project') return node.kind === 'scan' ? node.sources.get(field) : undefined;
  const output = node.outputs.find((one) => one.field === field);
  return output && sourceOf(node.input, output.expr);
}
