/** Reads TDengine 3's lists in pages. taosAdapter ends a result silently, so each list is compared with its count. */
import type { ColumnDef } from '@tdnode/parquet';
import { printLiteral, quoteName } from '@tdnode/sql';
import type { CatalogRow } from '../catalog/catalog-reader.ts';
import { DumpError } from '../dump-error.ts';
import type { TableSchemaDef } from '../format/manifest.ts';
import type { Children } from '../out/table-rows.ts';
import { rowsOf } from './rest-catalog.ts';
import type { RestClient } from './rest-client.ts';
import { textOf, type RestValue } from './rest-json.ts';
import { cellsOf, count } from './rest-rows.ts';
import type { Tdengine3Rows } from './tdengine3-response.ts';

/** The server sorts the whole list for each page, so pages are large. */
const PAGE_ROWS = 100_000;

/** The rows of a system table, whose first column is a unique name. With `db`, only those of that database. */
export async function systemRows(
  client: RestClient,
  table: string,
  db?: string,
): Promise<CatalogRow[]> {
  const where =
    db === undefined ? '' : ` where db_name = ${printLiteral({ form: 'string', text: db })}`;
  const from = `information_schema.${table}${where}`;
  return rowsOf(await wholeList(client, `select * from ${from}`, `select count(*) from ${from}`));
}

/** The name and the values of some tags of every child table, also of those without rows. */
export async function tagRows(
  client: RestClient,
  { db, name }: { readonly db: string; readonly name: string },
  tags: readonly ColumnDef[],
): Promise<Tdengine3Rows['rows']> {
  const supertable = `${quoteName(db)}.${quoteName(name)}`;
  const select = `select tags tbname, ${tags.map((tag) => quoteName(tag.name)).join(', ')} from ${supertable}`;
  const countSql = `select count(*) from (select distinct tbname from ${supertable})`;
  return (await wholeList(client, select, countSql)).rows;
}

/** The child tables of a supertable, with their tags. */
export async function* tdengine3Children(
  client: RestClient,
  db: string,
  { name, tags }: TableSchemaDef,
): AsyncGenerator<Children> {
  const rows = await tagRows(client, { db, name }, tags);
  const values = rows.map((row) => row.slice(1));
  yield {
    names: rows.map(([table]) => textOf(table)),
    tags: cellsOf(values, tags, `${db}.${name}`),
  };
}

async function wholeList(
  client: RestClient,
  select: string,
  countSql: string,
): Promise<Tdengine3Rows> {
  const expected = await count(client, countSql);
  const byName = new Map<string, readonly RestValue[]>();
  let names: readonly string[] = [];
  // Read until a page is empty, not until the count is reached. Otherwise rows that are added
  // meanwhile could take the place of others.
  for (let offset = 0, read = 1; read > 0; offset += read) {
    const page = await client.query(`${select} order by 1 limit ${PAGE_ROWS} offset ${offset}`);
    for (const row of page.rows) byName.set(textOf(row[0]), row);
    ({ names } = page);
    read = page.rows.length;
  }
  if (byName.size < expected && byName.size < (await count(client, countSql)))
    throw new DumpError(
      `the server returned ${byName.size} of the ${expected} rows of "${select}"; repeat the command`,
    );
  return { names, rows: [...byName.values()] };
}
