/** A running TDengine as the source of a dump. */
import { printName, printTableName } from '@tdnode/sql';
import { UnreachableTables } from '../catalog/unreachable-tables.ts';
import type { TableSchemaDef } from '../format/manifest.ts';
import type { Children } from '../out/table-rows.ts';
import { confirmTags } from './confirm-values.ts';
import type { DumpSource } from './dump-source.ts';
import { roundedRows } from './recover-floats.ts';
import { RestCatalog, truncatedListError, searchByName } from './rest-catalog.ts';
import type { RestClient } from './rest-client.ts';
import { textOf, type RestValue } from './rest-json.ts';
import { cellsOf, count, pageRows, unitRows } from './rest-rows.ts';
import { tdengine3Children } from './tdengine3-lists.ts';
import { surveyTdengine3 } from './tdengine3-survey.ts';

const NOTES = [
  'over REST, TDengine ends strings at a zero byte',
  'users, continuous queries and rollups are not dumped over REST',
];

/** Reads schemas, tags and rows through a REST client, which it then owns. */
export async function restSource(client: RestClient): Promise<DumpSource> {
  await client.detectVersion().catch(async (error: unknown) => {
    await client.close();
    throw error;
  });
  const source: DumpSource = {
    catalog: new RestCatalog(client),
    notes: NOTES,
    findUnreachable: () => Promise.resolve(new UnreachableTables()),
    childTables: (db, schema) => childTables(client, db, schema),
    unitRows: (query, reading) => unitRows(client, query, reading),
    listStatements: () => Promise.resolve([]),
    dumpUsers: () => Promise.resolve(undefined),
    close: () => client.close(),
  };
  if (!client.isTdengine3) return source;
  return {
    ...source,
    notes: [],
    survey: (scope, withSystem) => surveyTdengine3(client, scope, withSystem),
    childTables: (db, schema) => tdengine3Children(client, db, schema),
  };
}

async function* childTables(
  client: RestClient,
  db: string,
  { name, tags }: TableSchemaDef,
): AsyncGenerator<Children> {
  const supertable = printTableName({ db, name });
  const select = `select tbname, ${tags.map((tag) => printName(tag.name)).join(', ')} from ${supertable}`;
  const found = new Map<string, readonly RestValue[]>();
  const fetch = async (clause: string): Promise<number> => {
    const { rows } = await client.query(`${select} ${clause}`);
    for (const [table, ...values] of rows) found.set(textOf(table), values);
    return rows.length;
  };
  const countSql = `select count(tbname) from ${supertable}`;
  const expected = await count(client, countSql);
  const isDone = (): boolean => found.size >= expected;
  const size = pageRows(tags);
  const limit = await fetch(`limit ${size}`);
  for (let offset = limit, known = 0; found.size > known && !isDone();) {
    known = found.size;
    offset += await fetch(`limit ${size} offset ${offset}`);
  }
  // Tags come in no defined order, so offsets can miss tables.
  const like = (pattern: string): Promise<number> =>
    fetch(`where tbname like '${pattern}' limit ${size}`);
  await searchByName(like, Math.max(limit, 1), isDone);
  if (!isDone() && found.size < (await count(client, countSql)))
    throw truncatedListError(`of the ${expected} child tables of ${supertable}`, found.size);
  const rows = [...found.values()];
  // TDengine refuses arithmetic on tags, so their digits cannot be recovered like those of columns.
  const rounded = client.isTdnode ? [] : roundedRows({ columns: tags, rows });
  const cells = cellsOf(rows, tags, supertable);
  if (!client.isTdnode) await confirmTags(client, { supertable, tags, cells, rounded });
  yield { names: [...found.keys()], tags: cells, rounded };
}
