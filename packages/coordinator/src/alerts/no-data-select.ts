/** Rewrites `no data from t where … for 5m` as an ordinary select. */
import { invalidOperation, type Schema } from '@tdnode/common';
import type { MnodeService, Session } from '@tdnode/contracts';
import {
  millisecondsOf,
  parseStatement,
  partsOf,
  printExpression,
  printName,
  printTableName,
  type Expression,
  type NoDataSource,
  type SelectStatement,
} from '@tdnode/sql';
import { requireTable } from '../catalog/require-table.ts';
import { requireRights } from '../access/rights.ts';

/**
 * Returns a select of `tbname`, all tags and `last_seen`, with a row for each table that is empty
 * or whose newest row is older than `silence` (the `for` duration). `text` is the statement that
 * the `no data` clause was parsed from. Checks the user's read right. Throws TaosError.
 */
export async function noDataSelect(
  { table, where, silence }: NoDataSource,
  text: string,
  session: Session,
  mnode: MnodeService,
): Promise<SelectStatement> {
  const silenceMs = millisecondsOf(silence);
  if (silenceMs === undefined || !Number.isInteger(silenceMs) || silenceMs <= 0)
    throw invalidOperation(
      'invalid alert duration',
      `no data for ${printExpression(silence)}: expected a positive number of whole milliseconds, not months or years`,
    );
  const parse = (sql: string): SelectStatement =>
    parseStatement(sql, { dialect: session.dialect }) as SelectStatement;
  const name = printTableName(table);
  await requireRights(parse(`select * from ${name}`), session, mnode);
  const { schema } = await requireTable(table, session, mnode);
  if (where !== undefined) requireTagsOnly(where.condition, schema);
  const from = where === undefined ? name : `${name} where ${text.slice(where.start, where.end)}`;
  const keys = ['tbname', ...schema.tags.map((tag) => printName(tag.name))];
  const time = printName(schema.columns[0]!.name);
  const items = keys.map((key, i) => `listed.k${i} as ${key}`);
  return parse(
    `select ${items.join(', ')}, seen.newest as last_seen
     from (select tags ${keys.map((key, i) => `${key} as k${i}`).join(', ')} from ${from}) listed
     left join (select tbname as k0, last_row(${time}) as newest from ${from} partition by tbname) seen
     on listed.k0 = seen.k0
     where seen.newest is null or seen.newest < now - ${silenceMs}a`,
  );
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
