/**
 * Extracts a filter's tests on single tags, with which a vnode can find tables through its index of
 * tag values.
 */
import type { TagValue } from '@tdnode/common';
import type { Condition, Test } from '@tdnode/contracts';
import { TABLE_NAME, type ScanTable, type TagTest } from '../scan.ts';
import { filterOfTable } from './tag-filter.ts';

/** Tests that every table matching the filter must pass. There may be none. */
export function tagTestsOf(filter: Condition | undefined): readonly TagTest[] {
  if (filter === undefined) return [];
  if (filter.kind === 'and') return filter.parts.flatMap(tagTestsOf);
  const colId = onlyTag(filter);
  if (colId === undefined) return [];
  const equal = equalValues(filter);
  if (equal !== undefined) return [{ colId, passes: predicateOf(filter), equal }];
  // Names are unique, so testing each one is no cheaper than a scan.
  return colId === TABLE_NAME ? [] : [{ colId, passes: predicateOf(filter) }];
}

/** The tag that alone decides a condition. */
function onlyTag(condition: Condition): number | undefined {
  if (condition.kind === 'test') {
    const { operand } = condition;
    if (operand.source === 'column') return undefined;
    return operand.source === 'tag' ? operand.colId : TABLE_NAME;
  }
  if (condition.kind !== 'and' && condition.kind !== 'or') return undefined;
  const colIds = condition.parts.map(onlyTag);
  return colIds.every((colId) => colId === colIds[0]) ? colIds[0] : undefined;
}

function predicateOf(condition: Condition): TagTest['passes'] {
  let current: TagValue = null;
  const table: ScanTable = { uid: 0, tid: 0, name: '', tag: () => current };
  return (value) => {
    current = value;
    return filterOfTable(condition, table) === true;
  };
}

/** The values that pass, if the condition lists them explicitly. */
function equalValues(condition: Condition): readonly TagValue[] | undefined {
  if (condition.kind === 'test') return valuesOfTest(condition.test);
  if (condition.kind !== 'or') return undefined;
  const values: TagValue[] = [];
  for (const part of condition.parts) {
    const some = equalValues(part);
    if (some === undefined) return undefined;
    for (const value of some) values.push(value);
  }
  return values;
}

function valuesOfTest(test: Test): readonly TagValue[] | undefined {
  switch (test.kind) {
    case 'names':
      return test.names.map((name) => encoder.encode(name));
    case 'text':
      return test.negated ? undefined : [test.bytes];
    case 'range': {
      const { low, high, negated } = test;
      // Zero is excluded because of -0, and bigints because a 64-bit tag may be a number or a
      // bigint.
      return !negated && low === high && typeof low === 'number' && low !== 0 ? [low] : undefined;
    }
    default:
      return undefined;
  }
}

const encoder = new TextEncoder();
