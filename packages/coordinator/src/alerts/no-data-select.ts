/** Rewrites `no data from t where … for 5m` as an ordinary select. */
import { invalidOperation, type Schema } from '@tdnode/common';
import type { MnodeService, Session } from '@tdnode/contracts';
import {
  build,
  millisecondsOf,
  partsOf,
  printExpression,
  type Expression,
  type FromTable,
  type NoDataSource,
  type SelectStatement,
} from '@tdnode/sql';
import { requireTable } from '../catalog/require-table.ts';
import { requireRights } from '../access/rights.ts';

/**
 * Returns a select of `tbname`, all tags and `last_seen`, with a row for each table that is empty
 * or whose newest row is older than `silence` (the `for` duration). Checks the user's read right.
 * Throws TaosError.
 */
export async function noDataSelect(
  { table, where, silence }: NoDataSource,
  session: Session,
  mnode: MnodeService,
): Promise<SelectStatement> {
  const silenceMs = millisecondsOf(silence);
  if (silenceMs === undefined || !Number.isInteger(silenceMs) || silenceMs <= 0)
    throw invalidOperation(
      'invalid alert duration',
      `no data for ${printExpression(silence)}: expected a positive number of whole milliseconds, not months or years`,
    );
  await requireRights(build.selectAll(table), session, mnode);
  const { schema } = await requireTable(table, session, mnode);
  if (where !== undefined) requireTagsOnly(where.condition, schema);
  return silentTables(build.table(table), schema, where?.condition, silenceMs);
}

/**
 * Joins all tables with the times of their last rows. In the subqueries, `tbname` and the tags get
 * the aliases `k0`, `k1` and so on, since a tag's own name could clash with another column.
 */
function silentTables(
  from: FromTable,
  { columns, tags }: Schema,
  where: Expression | undefined,
  silenceMs: number,
): SelectStatement {
  const names = ['tbname', ...tags.map(({ name }) => name)];
  const keys = names.map((name, i) => build.item(build.column(name), `k${i}`));
  const listed = build.select(keys, from, { where, tagsOnly: true });

  const lastTime = build.item(build.call('last_row', build.column(columns[0]!.name)), 'newest');
  const seen = build.select([keys[0]!, lastTime], from, { where, partitionBy: [build.TBNAME] });

  const isSameTable = build.binary(build.column('k0', 'listed'), '=', build.column('k0', 'seen'));
  const joined = build.leftJoin(
    build.subquery(listed, 'listed'),
    build.subquery(seen, 'seen'),
    isSameTable,
  );
  const newest = build.column('newest', 'seen');
  const cutoff = build.binary(build.NOW, '-', build.duration(silenceMs, 'a'));
  const isSilent = build.binary(build.isNull(newest), 'or', build.binary(newest, '<', cutoff));
  const items = names.map((name, i) => build.item(build.column(`k${i}`, 'listed'), name));
  return build.select([...items, build.item(newest, 'last_seen')], joined, { where: isSilent });
}

/**
 * Allows only tags in the condition: a filter on columns would hide the very tables that have no
 * rows.
 */
function requireTagsOnly(part: Expression, schema: Schema): void {
  const isTag = (name: string): boolean =>
    name === 'tbname' || schema.tags.some((tag) => tag.name === name);
  if (part.kind === 'column' && !isTag(part.name))
    throw invalidOperation(
      'invalid column name',
      `${part.name} is not a tag: the condition of no data takes tags and tbname only`,
    );
  for (const inner of partsOf(part)) requireTagsOnly(inner, schema);
}
