/** Rewrites `show tags` and `show table tags` as ordinary selects. */
import { invalidOperation } from '@tdnode/common';
import type { MnodeService, Session } from '@tdnode/contracts';
import { build, type SelectStatement, type ShowTags } from '@tdnode/sql';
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
  if (items === undefined) {
    const where = build.allOf([build.hasText('db_name', db), build.hasText('table_name', name)]);
    return build.selectAll({ db: 'information_schema', name: 'ins_tags' }, where);
  }
  const tags = ['tbname', ...schema.tags.map((tag) => tag.name)];
  const listed = items.map(({ name: tag, alias = tag }) => {
    if (!tags.includes(tag))
      throw invalidOperation('invalid tag name', `${name} has no tag ${tag}`);
    return build.item(build.column(tag), alias === tag ? undefined : alias);
  });
  const list = listed.length === 0 ? tags.map((tag) => build.column(tag)) : listed;
  return build.select(list, build.table({ db, name }), { tagsOnly: true });
}
