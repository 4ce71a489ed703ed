/**
 * The tables of `information_schema` that count the child tables of each supertable, and the
 * distinct values of each tag.
 */
import { ErrorCode, TaosError, mayAccess, vectorValue, type Column } from '@tdnode/common';
import type { TableMeta } from '@tdnode/contracts';
import { build } from '@tdnode/sql';
import {
  DB_NAME_BYTES,
  TABLE_NAME_BYTES,
  bigint,
  shownPerDatabase,
  text,
  type Row,
  type Scan,
  type SystemTable,
} from './system-table.ts';

const TAG_NAME_BYTES = 65;
/**
 * The approximate limit of tag values (tables times tags) that one select counts. A select keeps
 * the distinct values in memory, so a large supertable needs a separate one for each tag.
 */
const VALUES_PER_SELECT = 200_000;

const supertableColumns = [
  text('db_name', DB_NAME_BYTES),
  text('stable_name', TABLE_NAME_BYTES, 'name'),
  bigint('ntables', 'tables'),
];

/** By name. Both count only the tables that the user's grants cover. */
export const cardinalityTables: Readonly<Record<string, SystemTable>> = {
  ins_stable_cardinality: {
    columns: supertableColumns,
    pages: (scan) => shownPerDatabase(scan, 'stables'),
  },
  ins_tag_cardinality: {
    columns: [...supertableColumns, text('tag_name', TAG_NAME_BYTES), bigint('distinct_values')],
    pages: tagPages,
  },
};

async function* tagPages(scan: Scan): AsyncGenerator<Row[]> {
  const { narrowing, user } = scan;
  for await (const page of shownPerDatabase(scan, 'stables'))
    for (const row of page) {
      const db = String(row['db_name']);
      const name = String(row['name']);
      if (!narrowing.allows('stable_name', name)) continue;
      if (!mayAccess(user, { db, right: 'tags', isPerTable: true })) continue;
      const [supertable] = await scan.mnodeWith('tags').tables(db, [name]);
      // It was dropped since it was listed, or the user may not read its tags.
      if (supertable === undefined) continue;
      const tags = supertable.schema.tags.filter((tag) => narrowing.allows('tag_name', tag.name));
      const tagsPerSelect = Math.ceil(VALUES_PER_SELECT / Math.max(1, Number(row['tables'])));
      for (let from = 0; from < tags.length; from += tagsPerSelect) {
        const some = tags.slice(from, from + tagsPerSelect);
        const counts = scan.needs('distinct_values')
          ? await countValues(scan, supertable, some).catch(noneIfUnreadable)
          : [];
        yield some.map((tag, at) => ({ ...row, tag_name: tag.name, distinct_values: counts[at] }));
      }
    }
}

/** Reads these tags of every child table, and no rows. */
async function countValues(
  scan: Scan,
  supertable: TableMeta,
  tags: readonly Column[],
): Promise<number[]> {
  const values = build.columns(tags);
  const source = build.select(values, build.table(supertable), { tagsOnly: true });
  const items = values.map((value) => ({ ...build.call('count', value), distinct: true as const }));
  let counts = tags.map(() => 0);
  for await (const batch of await scan.select(build.select(items, build.subquery(source, 't'))))
    if (batch.rows > 0) counts = batch.columns.map((column) => Number(vectorValue(column, 0)));
  return counts;
}

/** A supertable that is dropped meanwhile, or whose rows the user may not read, must not fail the others. */
function noneIfUnreadable(error: unknown): number[] {
  const code = error instanceof TaosError ? error.code : undefined;
  if (code === ErrorCode.MND_INVALID_TABLE_NAME || code === ErrorCode.MND_NO_RIGHTS) return [];
  throw error;
}
