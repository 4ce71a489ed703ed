/** The tables of `information_schema` that show what makes the series: supertables, and their tags. */
import { ErrorCode, TaosError, mayAccess, vectorValue } from '@tdnode/common';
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
      for (const { name: tag } of supertable.schema.tags) {
        if (!narrowing.allows('tag_name', tag)) continue;
        const isCounted = scan.needs('distinct_values');
        const count = isCounted
          ? await countValues(scan, supertable, tag).catch(noneIfUnreadable)
          : null;
        yield [{ ...row, tag_name: tag, distinct_values: count }];
      }
    }
}

/** Reads one tag of every child table, and no rows. One tag at a time takes the least memory. */
async function countValues(scan: Scan, supertable: TableMeta, tag: string): Promise<number> {
  const value = build.column(tag);
  const values = build.select([value], build.table(supertable), { tagsOnly: true });
  const count = { ...build.call('count', value), distinct: true } as const;
  let total = 0;
  for await (const batch of await scan.select(build.select([count], build.subquery(values, 't'))))
    if (batch.rows > 0) total = Number(vectorValue(batch.columns[0]!, 0));
  return total;
}

/** A supertable that is dropped meanwhile, or whose rows the user may not read, must not fail the others. */
function noneIfUnreadable(error: unknown): null {
  const code = error instanceof TaosError ? error.code : undefined;
  if (code === ErrorCode.MND_INVALID_TABLE_NAME || code === ErrorCode.MND_NO_RIGHTS) return null;
  throw error;
}
