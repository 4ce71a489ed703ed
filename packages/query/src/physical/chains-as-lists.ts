/**
 * Restates long chains of tests of one tag, or of a value that is computed from tags, as lists:
 * `a = 1 or a = 2 or …` as `in`, and `a <> 1 and a <> 2 and …` as `not in`. A table then costs one
 * lookup.
 */
import { SqlType, countWork, isFloatType } from '@tdnode/common';
import type { Key } from '../functions/value-key.ts';
import {
  conjunctsOf,
  isJunction,
  isVolatile,
  operandsOf,
  type Expr,
  type Exprs,
} from '../logical/expr.ts';
import { isPerTable } from '../logical/properties.ts';
import { equalityKey } from '../scalar/value-list.ts';
import type { FragmentColumns } from './fragment-columns.ts';
import { MIN_LISTED_COMPUTED_VALUES, MIN_LISTED_TAG_VALUES } from '../tuning/thresholds.ts';

/** The work of looking at one test. */
const LINK_UNITS = 40;

/** A test of whether `subject` is among constants or, in an `and`, is not. */
interface Link {
  readonly test: Expr;
  readonly subject: Expr;
  readonly items: readonly Expr[];
  /** It also holds for NULL, as `<>` on a tag does in dialect 2. */
  readonly keepsNull?: true;
}

/** Returns equivalent operands for a junction, also where its result is NULL. */
export function chainsAsLists(
  junction: 'and' | 'or',
  written: readonly Expr[],
  columns: FragmentColumns,
): Expr[] {
  const operands = written.map((one) => restated(one, columns));
  if (operands.length < MIN_LISTED_COMPUTED_VALUES.value) return operands;
  const chains = new Map<Expr, Link[]>();
  for (const operand of operands) {
    const link = junction === 'or' ? inclusionOf(operand) : exclusionOf(operand);
    if (link === undefined) continue;
    chains.getOrInsert(link.subject, []).push(link);
  }
  const result = new Set(operands);
  for (const [subject, links] of chains) {
    const least =
      subject.kind === 'field' ? MIN_LISTED_TAG_VALUES.value : MIN_LISTED_COMPUTED_VALUES.value;
    if (links.length < least || !isPerTable(columns, subject)) continue;
    for (const { test } of links) result.delete(test);
    const list = columns.exprs.call('in', [subject, ...links.flatMap(({ items }) => items)]);
    const tests = junction === 'or' ? [list] : outsideOf(list, links, columns.exprs);
    for (const test of tests) result.add(test);
  }
  return [...result];
}

/**
 * Restates `not ((a = 1 and x) or (a = 2 and y) or …)`, which is also `(a, b) not in (…)`, as one case
 * for each value of the tag `a`. The condition is true exactly if one of them is. Undefined for any
 * other condition.
 */
export function casesOfExclusion(condition: Expr, columns: FragmentColumns): Expr[] | undefined {
  if (!isCallOf('not', condition) || isVolatile(condition)) return undefined;
  const excluded = operandsOf('or', argsOf(condition)[0]);
  if (excluded.length < MIN_LISTED_COMPUTED_VALUES.value) return undefined;
  const { exprs, sources } = columns;
  const [best] = conjunctsOf(excluded[0])
    .flatMap((one) => inclusionOf(one)?.subject ?? [])
    .filter((subject) => sources.has(subject) && subject.type !== SqlType.JSON)
    .map((tag) => ({ tag, cases: byValueOf(tag, excluded) }))
    .sort((a, b) => b.cases.length - a.cases.length);
  if (best === undefined || best.cases.length < MIN_LISTED_COMPUTED_VALUES.value) return undefined;
  const { tag, cases } = best;
  const not = (expr: Expr): Expr => exprs.call('not', [expr]);
  // With a NULL, only the other tests can decide. `= true` keeps this case from being split again.
  const ifNull = exprs.call('=', [condition, exprs.boolean(true)]);
  return [
    not(exprs.call('in', [tag, ...cases.map(({ value }) => value)])),
    exprs.call('and', [exprs.call('is null', [tag]), ifNull]),
    ...cases.map(({ value, parts }) =>
      exprs.call('and', [exprs.call('=', [tag, value]), not(exprs.or(parts))]),
    ),
  ];
}

/** Groups conditions by the value that they require of a tag. Empty unless each requires one. */
function byValueOf(tag: Expr, conditions: readonly Expr[]): { value: Expr; parts: Expr[] }[] {
  const cases = new Map<Key, { value: Expr; parts: Expr[] }>();
  for (const part of conditions) {
    const links = conjunctsOf(part).map(inclusionOf);
    countWork(links.length * LINK_UNITS);
    const value = links.find((link) => link?.subject === tag && link.items.length === 1)?.items[0];
    if (value?.kind !== 'constant') return [];
    const key = equalityKey(value.value!);
    cases.getOrInsert(key, { value, parts: [] }).parts.push(part);
  }
  return [...cases.values()];
}

function restated(expr: Expr, columns: FragmentColumns): Expr {
  if (expr.kind !== 'call') return expr;
  const { name, args } = expr;
  if (name === 'not') {
    const operand = restated(args[0]!, columns);
    return operand === args[0] ? expr : columns.exprs.call(name, [operand]);
  }
  if ((name !== 'and' && name !== 'or') || !isJunction(name, expr)) return expr;
  const written = operandsOf(name, expr);
  const operands = chainsAsLists(name, written, columns);
  const isSame = written.every((one, at) => one === operands[at]);
  return isSame ? expr : columns.exprs.junction(name, operands)!;
}

/** The conditions that replace a chain of exclusions. */
function outsideOf(list: Expr, links: readonly Link[], exprs: Exprs): Expr[] {
  const { subject } = links[0]!;
  const outside = exprs.call('not', [list]);
  const test = links.every(({ keepsNull }) => keepsNull)
    ? exprs.call('or', [outside, exprs.call('is null', [subject])])
    : outside;
  if (subject.type !== SqlType.JSON) return [test];
  // JSON's `<>` also requires a value of the constant's kind, so one of each type stays.
  const unequal = links.filter((link) => !isCallOf('not', link.test));
  return [test, ...new Map(unequal.map((link) => [link.items[0]!.type, link.test])).values()];
}

function inclusionOf(test: Expr): Link | undefined {
  return isCallOf('=', test) || isCallOf('in', test) ? linkOf(test) : undefined;
}

function exclusionOf(test: Expr): Link | undefined {
  if (isCallOf('<>', test)) return linkOf(test);
  const [first, second] = argsOf(test);
  if (isCallOf('not', test)) {
    const link = inclusionOf(first!);
    return link && { ...link, test };
  }
  if (!isCallOf('or', test) || !isCallOf('<>', first!) || !isCallOf('is null', second!))
    return undefined;
  const link = linkOf(first!);
  if (link === undefined || link.subject !== argsOf(second!)[0]) return undefined;
  return { ...link, test, keepsNull: true };
}

function linkOf(test: Expr): Link | undefined {
  const args = argsOf(test);
  const [subject, ...items] = args[0]!.kind === 'constant' ? args.toReversed() : args;
  return items.every((item) => isListable(item, subject!))
    ? { test, subject: subject!, items }
    : undefined;
}

/** A scan rounds a 64-bit integer that it compares with a float, and a list does not. */
function isListable(item: Expr, subject: Expr): boolean {
  if (item.kind !== 'constant' || item.value === null || item.type === SqlType.JSON) return false;
  return typeof item.value !== 'bigint' || !isFloatType(subject.type);
}

function isCallOf(name: string, expr: Expr): boolean {
  return expr.kind === 'call' && (expr.name === name || expr.name === `json ${name}`);
}

function argsOf(expr: Expr): readonly Expr[] {
  return expr.kind === 'call' ? expr.args : [];
}
