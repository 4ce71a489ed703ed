import { countWork, matchesLike, type TagValue } from '@tdnode/common';
import type { Condition, Operand, Program, Test } from '@tdnode/contracts';
import { valueOfTable } from '../scalar/evaluate.ts';
import type { ScanTable } from '../scan.ts';
import { Alternatives } from './alternatives.ts';
import { tagListOf } from './listed-values.ts';
import { MIN_ALTERNATIVES } from '../tuning/thresholds.ts';

/** The work of one test. */
const TEST_UNITS = 4;

type Junction = Extract<Condition, { kind: 'and' | 'or' }>;

/**
 * Evaluates a filter's tests on tags and the table name. Returns true, false, or the residual
 * condition on columns, which is the filter object itself if nothing was decided.
 */
export function filterOfTable(
  condition: Condition | undefined,
  table: ScanTable,
): Condition | boolean {
  if (condition === undefined) return true;
  switch (condition.kind) {
    case 'constant':
      return condition.value;
    case 'test':
      if (condition.operand.source === 'column') return condition;
      return testTable(condition.operand, condition.test, table);
    case 'table':
      return holdsFor(condition.program, table);
    case 'and':
    case 'or':
      return combine(condition, table);
  }
}

/**
 * Limits a filter to the tables that the user may read. The condition of the grants comes first, so
 * that no other part is evaluated for a forbidden table, whose tags an error message could quote.
 */
export function withinPermitted(filter: Condition | undefined, permitted: Condition): Condition {
  if (filter === undefined) return permitted;
  return { kind: 'and', parts: [permitted, ...(filter.kind === 'and' ? filter.parts : [filter])] };
}

/** Whether `filterOfTable` leaves the condition as it is, whatever the table. */
export function readsOnlyColumns(condition: Condition): boolean {
  if (condition.kind === 'and' || condition.kind === 'or')
    return condition.parts.every(readsOnlyColumns);
  return condition.kind === 'test' && condition.operand.source === 'column';
}

function holdsFor(program: Program, table: ScanTable): boolean {
  const listed = tagListOf(program);
  if (listed === undefined) return valueOfTable(program, table) === 1;
  const value = table.tag(listed.colId);
  return value !== null && listed.list.test(value) === (listed.negated ? 0 : 1);
}

const alternatives = new WeakMap<Junction, Alternatives>();

/** The parts that can decide the junction for this table. */
function partsFor(junction: Junction, table: ScanTable): readonly Condition[] {
  const { kind, parts } = junction;
  if (kind === 'and' || parts.length < MIN_ALTERNATIVES.value) return parts;
  let known = alternatives.get(junction);
  if (known === undefined) alternatives.set(junction, (known = new Alternatives(parts)));
  return known.of(table);
}

function combine(condition: Junction, table: ScanTable): Condition | boolean {
  const { kind } = condition;
  const parts = partsFor(condition, table);
  countWork(parts.length * TEST_UNITS);
  const decisive = kind === 'or';
  const left: Condition[] = [];
  let isWhole = parts.length === condition.parts.length;
  for (const part of parts) {
    const rest = filterOfTable(part, table);
    if (rest === decisive) return decisive;
    if (rest !== part) isWhole = false;
    if (typeof rest !== 'boolean') left.push(rest);
  }
  if (isWhole) return condition;
  if (left.length === 0) return !decisive;
  return left.length === 1 ? left[0]! : { kind, parts: left };
}

function testTable(operand: Operand, test: Test, table: ScanTable): boolean {
  if (operand.source === 'tag') return testTag(test, table.tag(operand.colId));
  if (test.kind === 'names') return namesOf(test).has(table.name);
  if (test.kind !== 'like') return false;
  return matchText(test, encoder.encode(table.name));
}

/** Name lists as sets, so that each table costs one lookup. */
const nameSets = new WeakMap<Test, ReadonlySet<string>>();

function namesOf(test: Extract<Test, { kind: 'names' }>): ReadonlySet<string> {
  let names = nameSets.get(test);
  if (names === undefined) nameSets.set(test, (names = new Set(test.names)));
  return names;
}

const encoder = new TextEncoder();

function testTag(test: Test, value: TagValue): boolean {
  switch (test.kind) {
    case 'null':
      return (value === null) !== test.negated;
    case 'range':
      if (value === null || value instanceof Uint8Array) return false;
      return (value >= test.low && value <= test.high) !== test.negated;
    case 'text':
      if (!(value instanceof Uint8Array)) return false;
      return sameBytes(value, test.bytes) !== test.negated;
    case 'like':
      return value instanceof Uint8Array && matchText(test, value);
    case 'names':
      return false;
  }
}

function matchText(
  { pattern, characters, isExact }: Extract<Test, { kind: 'like' }>,
  bytes: Uint8Array,
): boolean {
  return matchesLike(pattern, { bytes, from: 0, to: bytes.length }, characters, isExact);
}

function sameBytes(a: Uint8Array, b: Uint8Array): boolean {
  if (a.length !== b.length) return false;
  for (let i = 0; i < a.length; i++) if (a[i] !== b[i]) return false;
  return true;
}
