/**
 * Converts a scan's filter to the form that vnodes apply: a time range, and tests that tag indexes
 * and block statistics can decide. Any other condition is computed per table or row.
 */
import { exactText, isStringType } from '@tdnode/common';
import type { Condition, Operand, Test, TimeRange } from '@tdnode/contracts';
import {
  canFail,
  conjunctsOf,
  isJunction,
  notNullOperand,
  operandsOf,
  type Call,
  type Expr,
  type Exprs,
} from '../logical/expr.ts';
import { isPerTable } from '../logical/properties.ts';
import { rangeOf } from '../logical/ranges.ts';
import { risingBucketsOf } from '../logical/time-buckets.ts';
import { splitByTime } from '../logical/time-range.ts';
import { casesOfExclusion, chainsAsLists } from './chains-as-lists.ts';
import type { FragmentColumns } from './fragment-columns.ts';
import { MIN_LISTED_TAG_VALUES } from '../tuning/thresholds.ts';

export interface ScanFilter extends TimeRange {
  readonly condition: Condition | undefined;
}

const NEVER: Condition = { kind: 'constant', value: false };

export function scanFilterOf(
  conditions: readonly Expr[],
  time: Expr | undefined,
  columns: FragmentColumns,
  tagsOnly = false,
): ScanFilter {
  const times = time === undefined ? [] : [time];
  const { from, to, rest: written } = splitByTime(conditions, times, columns.exprs);
  const needed = written.filter((one) => !isTrueOfAllTimes(one, time, columns.exprs));
  const rest = chainsAsLists('and', needed, columns);
  const parts = rest.filter((one) => !canFail(one)).map((one) => conditionOf(one, columns));
  if (rest.some(canFail)) parts.push(...failingTests(rest.filter(canFail), columns, tagsOnly));
  return filterOf(from, to, parts);
}

/** Whether the condition only says that the time, or a bucket of it, is not NULL. */
function isTrueOfAllTimes(condition: Expr, time: Expr | undefined, exprs: Exprs): boolean {
  const operand = notNullOperand(condition);
  if (operand === undefined || time === undefined) return false;
  return operand === time || risingBucketsOf(operand, time, exprs) !== undefined;
}

/** The filter for the rows of a time range that pass all `parts`. */
export function filterOf(from: number, to: number, parts: readonly Condition[]): ScanFilter {
  return { from, to, condition: from > to ? NEVER : parts.length === 0 ? undefined : allOf(parts) };
}

/**
 * The conditions that can fail are one test, the last, so that it is an error only for a row that passes
 * all others. What tags and statistics say about them is tested before it.
 */
function failingTests(
  conditions: readonly Expr[],
  columns: FragmentColumns,
  tagsOnly: boolean,
): Condition[] {
  const { exprs } = columns;
  const all = exprs.and(conditions)!;
  if (tagsOnly) return [{ kind: 'table', program: columns.program(all) }];
  const cheapPart = (expr: Expr): Expr | undefined => {
    if (!canFail(expr)) return expr;
    if (isPerTable(columns, expr)) {
      const weakened = exprs.weakened(expr);
      return exprs.runsInVnodes(weakened) ? weakened : undefined;
    }
    if (isJunction('and', expr))
      return exprs.and(conjunctsOf(expr).flatMap((one) => cheapPart(one) ?? []));
    const sides = isJunction('or', expr)
      ? (expr as Call).args.flatMap((one) => cheapPart(one) ?? [])
      : [];
    return sides.length === 2 ? exprs.call('or', sides) : undefined;
  };
  return [
    ...conjunctsOf(cheapPart(all)).map((one) => conditionOf(one, columns)),
    ofRowsOrTable(all, columns),
  ];
}

/** A table whose tags meet the condition without failing needs no look at its rows. */
function ofRowsOrTable(condition: Expr, columns: FragmentColumns): Condition {
  const { exprs } = columns;
  const ofRows = isTrue(condition, columns);
  if (!isPerTable(columns, condition)) return ofRows;
  const mayBeUntrue = exprs.weakened(
    exprs.call('is distinct from', [condition, exprs.boolean(true)]),
  );
  const holds = exprs.call('not', [mayBeUntrue]);
  return exprs.runsInVnodes(holds)
    ? { kind: 'or', parts: [conditionOf(holds, columns), ofRows] }
    : ofRows;
}

function conditionOf(expr: Expr, columns: FragmentColumns): Condition {
  if (expr.kind === 'constant') return { kind: 'constant', value: expr.value === 1 };
  if (isJunction('or', expr))
    return { kind: 'or', parts: operandsOf('or', expr).map((one) => conditionOf(one, columns)) };
  if (isJunction('and', expr))
    return allOf(conjunctsOf(expr).map((one) => conditionOf(one, columns)));
  const test = expr.kind === 'call' ? testOf(expr, columns) : undefined;
  if (test !== undefined) return test;
  if (!isPerTable(columns, expr)) return isTrue(expr, columns);
  const cases = casesOfExclusion(expr, columns);
  if (cases === undefined) return { kind: 'table', program: columns.program(expr) };
  return { kind: 'or', parts: cases.map((one) => conditionOf(one, columns)) };
}

function isTrue(expr: Expr, columns: FragmentColumns): Condition {
  return {
    kind: 'test',
    operand: { source: 'column', index: columns.index(expr) },
    test: { kind: 'range', low: 1, high: 1, negated: false },
  };
}

/** Several ranges of one column become one, which is tested in one pass. */
export function allOf(parts: readonly Condition[]): Condition {
  if (parts.length === 1) return parts[0]!;
  const merged: Condition[] = [];
  const ranges = new Map<
    number,
    { readonly at: number; readonly test: Extract<Test, { kind: 'range' }> }
  >();
  for (const part of parts) {
    if (
      part.kind !== 'test' ||
      part.operand.source !== 'column' ||
      part.test.kind !== 'range' ||
      part.test.negated
    ) {
      merged.push(part);
      continue;
    }
    const { operand, test: own } = part;
    const { at, test: other } = ranges.get(operand.index) ?? { at: merged.length, test: own };
    const test = {
      ...own,
      low: other.low > own.low ? other.low : own.low,
      high: other.high < own.high ? other.high : own.high,
    };
    ranges.set(operand.index, { at, test });
    merged[at] = { kind: 'test', operand, test };
  }
  return merged.length === 1 ? merged[0]! : { kind: 'and', parts: merged };
}

/** The test of a column, a tag or the table's name against constants; undefined for any other call. */
function testOf(call: Call, columns: FragmentColumns): Condition | undefined {
  const range = rangeOf(call);
  const negatedNull = notNullOperand(call);
  const first = call.args[0]!;
  const second = call.args[1];
  const isMirrored = first.kind === 'constant' && (call.name === '=' || call.name === '<>');
  const subject = range?.operand ?? negatedNull ?? (isMirrored ? second : first);
  const source = subject && columns.sources.get(subject);
  if (subject === undefined || source === undefined) return undefined;
  if (source.kind === 'tbname') return nameTestOf(call, isMirrored ? [first] : call.args.slice(1));
  const tested = (test: Test): Condition => {
    const operand: Operand =
      source.kind === 'tag'
        ? { source: 'tag', colId: source.colId }
        : { source: 'column', index: columns.index(subject) };
    return { kind: 'test', operand, test };
  };
  if (range !== undefined)
    return tested({ kind: 'range', low: range.low, high: range.high, negated: range.negated });
  if (negatedNull !== undefined || call.name === 'is null')
    return tested({ kind: 'null', negated: negatedNull !== undefined });
  if (
    call.name === 'in' &&
    source.kind === 'tag' &&
    call.args.length <= MIN_LISTED_TAG_VALUES.value
  )
    return {
      kind: 'or',
      parts: call.args
        .slice(1)
        .map((item) => conditionOf(columns.exprs.call('=', [subject, item]), columns)),
    };
  const bytes = isStringType(subject.type) ? bytesOf(isMirrored ? first : second) : undefined;
  if (bytes === undefined) return undefined;
  const like = likeTestOf(call.name, bytes);
  if (like !== undefined) return tested(like);
  return call.name === '=' || call.name === '<>'
    ? tested({ kind: 'text', bytes, negated: call.name === '<>' })
    : undefined;
}

function nameTestOf({ name }: Call, constants: readonly Expr[]): Condition | undefined {
  const texts = constants.flatMap((one) => bytesOf(one) ?? []);
  const [pattern] = texts;
  if (pattern === undefined || texts.length < constants.length) return undefined;
  const operand = { source: 'tbname' } as const;
  const like = likeTestOf(name, pattern);
  if (like !== undefined) return { kind: 'test', operand, test: like };
  if (name !== '=' && name !== 'in') return undefined;
  return {
    kind: 'test',
    operand,
    test: { kind: 'names', names: texts.map((text) => exactText(text)) },
  };
}

function likeTestOf(name: string, pattern: Uint8Array): Test | undefined {
  if (name === 'pg like') return { kind: 'like', pattern, characters: true, isExact: true };
  if (name !== 'like' && name !== 'bytewise like') return undefined;
  return { kind: 'like', pattern, characters: name === 'like' };
}

function bytesOf(expr: Expr | undefined): Uint8Array | undefined {
  return expr?.kind === 'constant' && expr.value instanceof Uint8Array ? expr.value : undefined;
}
