/** Rewrites `show tags` and `show table tags` as ordinary selects. */
import { invalidOperation } from '@tdnode/common';
import type { MnodeService, Session } from '@tdnode/contracts';
import {
  parseStatement,
  printLiteral,
  printName,
  printTableName,
  type SelectStatement,
  type ShowTags,
} from '@tdnode/sql';
import { requireTable } from '../catalog/require-table.ts';

/** Returns the select with the statement's result. Throws TaosError if the table has no such tags. */
export async function tagsSelect(
  { table, items }: ShowTags,
  session: Session,
  mnode: MnodeService,
): Promise<SelectStatement> {
  const { db, name, kind, schema } = await requireTable(table, session, mnode);
  if (kind === 'normal')
    throw invalidOperation('invalid table type', `${name} is a normal table, and has no tags`);
  const parse = (sql: string): SelectStatement => parseStatement(sql) as SelectStatement;
  if (items === undefined) {
    const quoted = (text: string): string => printLiteral({ form: 'string', text });
    return parse(
      `select * from information_schema.ins_tags where db_name = ${quoted(db)} and table_name = ${quoted(name)}`,
    );
  }
  const tags = ['tbname', ...schema.tags.map((tag) => tag.name)];
  const listed = items.map(({ name: tag, alias = tag }) => {
    if (!tags.includes(tag))
      throw invalidOperation('invalid tag name', `${name} has no tag ${tag}`);
    return alias === tag ? printName(tag) : `${printName(tag)} as ${printName(alias)}`;
  });
  const list = listed.length === 0 ? tags.map(printName) : listed;
  return parse(`select tags ${list.join(', ')} from ${printTableName({ db, name })}`);
}
