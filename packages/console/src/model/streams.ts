/** The listings of continuous queries and consumer groups, prepared for display. Pure. */
import { isStateTableName, rollupNameOf } from '@tdnode/common';
import type { Row } from './table.ts';

/** Adds the columns of `show streams` to `show cluster streams`. Failing queries come first, then those that lag most. */
export function continuousQueriesOf(health: readonly Row[], definitions: readonly Row[]): Row[] {
  const byId = new Map(definitions.map((row) => [row['streamId'], row]));
  return health
    .map((row) => ({ ...byId.get(row['stream_id']), ...row }))
    .sort(
      (a, b) =>
        Number(b['status'] === 'failing') - Number(a['status'] === 'failing') ||
        Number(b['lag_ms']) - Number(a['lag_ms']),
    );
}

/** The rollup, as `db.name`, whose states a row of `show cluster streams` computes. Undefined for a user's query. */
export function rollupOf(row: Row): string | undefined {
  const name = String(row['table_name']);
  const dot = name.search(/\.`?\$/u);
  // A name with a `$` is printed in backquotes, or as it is.
  const table = name.slice(dot + 1).replaceAll('`', '');
  return isStateTableName(table) ? `${name.slice(0, dot)}.${rollupNameOf(table)}` : undefined;
}

/** How far a group has read a topic. */
export interface ConsumerGroup {
  readonly topic: string;
  readonly name: string;
  /** Its rows of `show subscriptions`, one per vgroup. */
  readonly vgroups: readonly Row[];
}

/** Groups the rows of `show subscriptions`; the largest lag comes first. */
export function consumerGroupsOf(subscriptions: readonly Row[]): ConsumerGroup[] {
  const groups = new Map<string, ConsumerGroup & { readonly vgroups: Row[] }>();
  for (const row of subscriptions) {
    const [topic, name] = [String(row['topic_name']), String(row['consumer_group'])];
    const key = JSON.stringify([topic, name]);
    if (!groups.has(key)) groups.set(key, { topic, name, vgroups: [] });
    groups.get(key)!.vgroups.push(row);
  }
  return [...groups.values()].sort((a, b) => lagOf(b.vgroups).writes - lagOf(a.vgroups).writes);
}

/** The writes after the committed offsets. */
export interface Lag {
  readonly writes: number;
  /** The ids of the vgroups that are not counted, because no leader reports their end. */
  readonly unknown: readonly number[];
}

/** Adds up rows of `show subscriptions`. */
export function lagOf(subscriptions: readonly Row[]): Lag {
  return {
    writes: subscriptions.reduce((sum, { lag }) => sum + Number(lag), 0),
    unknown: subscriptions.filter(({ lag }) => lag === null).map((row) => Number(row['vgroup_id'])),
  };
}
