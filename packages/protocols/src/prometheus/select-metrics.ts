import { isOverflowTag, isStringType, type Column } from '@tdnode/common';
import type { Condition, SupertableGroup, TableMeta } from '@tdnode/contracts';
import { sentName } from '@tdnode/coordinator';
import { labelsOf, matcherCondition, nullTest, type LabelMatcher } from './matchers.ts';
import { IS_NAN, VALUE } from './samples.ts';

/** A supertable as a metric. Its labels are in the order of its group's tags. */
export interface Metric {
  readonly name: string;
  readonly labels: ReadonlyMap<string, Column>;
  /** Whether the labels are followed by `OVERFLOW_TAG`, which holds those that cannot be tags. */
  readonly hasOverflow: boolean;
}

/** What a query reads. A group's columns are the value and, if there is one, the mark of a NaN. */
export interface MetricSelection {
  /** By supertable uid. */
  readonly metrics: ReadonlyMap<number, Metric>;
  readonly groups: readonly SupertableGroup[];
}

/** Memory of a matcher in a group's filter, excluding its text. */
const MATCHER_BYTES = 512;

/**
 * Selects the tables that are metrics and may have matching series, and groups those that can share
 * a filter. `charge` is given the bytes of each filter before it is built.
 */
export function selectMetrics(
  tables: readonly TableMeta[],
  matchers: readonly LabelMatcher[],
  charge: (bytes: number) => void,
): MetricSelection {
  const metrics = new Map<number, Metric>();
  const groups = new Map<string, SupertableGroup & { readonly uids: number[] }>();
  const tested = new Set(matchers.map(({ name }) => name));
  const required = [
    ...new Set(matchers.filter(({ matches }) => !matches('')).map(({ name }) => name)),
  ];
  const filterBytes = matchers.reduce((sum, { value }) => sum + MATCHER_BYTES + value.length, 0);
  for (const { kind, uid, name, schema } of tables) {
    const [value, isNan] = [VALUE, IS_NAN].map((field) => numericField(schema.columns, field));
    const labels = labelsOf(schema);
    if (kind !== 'stable' || value === undefined) continue;
    const overflow = schema.tags.find(isOverflowTag);
    const hasRequired = required.every((label) => labels.has(label));
    if (!hasRequired && overflow === undefined) continue;
    metrics.set(uid, { name, labels, hasOverflow: overflow !== undefined });
    const columns = (isNan ? [value, isNan] : [value]).map(idAndType);
    const tags = [...labels.values(), ...(overflow ? [overflow] : [])].map(idAndType);
    const key = JSON.stringify([
      columns,
      tags,
      [...labels.keys()].map((one) => tested.has(one) && one),
    ]);
    if (groups.get(key)?.uids.push(uid) !== undefined) continue;
    charge(filterBytes);
    const filter = hasRequired ? filterOf(matchers, labels, overflow) : nullTest(overflow!, true);
    groups.set(key, { uids: [uid], filter, columns, tags });
  }
  return { metrics, groups: [...groups.values()] };
}

/**
 * Returns the matchers as a condition on tags. It also passes every series with a value in the
 * overflow tag, since any label may be stored there. The caller must test those series itself.
 */
function filterOf(
  matchers: readonly LabelMatcher[],
  labels: Metric['labels'],
  overflow: Column | undefined,
): Condition | undefined {
  const parts = matchers.flatMap((one) => {
    const tag = labels.get(one.name);
    return (tag && matcherCondition(one, tag)) ?? [];
  });
  const onTags = parts.length > 1 ? ({ kind: 'and', parts } as const) : parts[0];
  if (onTags === undefined || overflow === undefined) return onTags;
  return { kind: 'or', parts: [onTags, nullTest(overflow, true)] };
}

function numericField(columns: readonly Column[], name: string): Column | undefined {
  return columns.find(
    (one, i) => i > 0 && sentName(one.name, 'field') === name && !isStringType(one.type),
  );
}

function idAndType({ colId, type }: Column): Pick<Column, 'colId' | 'type'> {
  return { colId, type };
}
