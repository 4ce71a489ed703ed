/** The supertables, tables and views that PostgreSQL's catalog lists for a user. */
import { Level, type TableMeta } from '@tdnode/contracts';
import type { PlanColumn } from '@tdnode/query';
import { printName } from '@tdnode/sql';
import { databasesOf, shown, type Row, type Scan } from '../system-table.ts';
import { oidOf } from './catalog-table.ts';
import { namedChildren } from './named-children.ts';

/** A supertable, table or view. */
export interface Relation {
  readonly oid: number;
  readonly db: string;
  readonly name: string;
  readonly owner: string;
  /** A view's select. */
  readonly definition: string | undefined;
  /** Those of `select *`, which include a supertable's tags. */
  readonly columns: () => Promise<readonly PlanColumn[]> | readonly PlanColumn[];
}

/** Databases and tables record no owner. */
export const OWNER = 'root';

/** The pages of a table that has these rows for each relation. */
export function perRelation(
  rowsOf: (relation: Relation, scan: Scan) => readonly Row[] | Promise<readonly Row[]>,
): (scan: Scan) => AsyncGenerator<readonly Row[]> {
  return async function* (scan) {
    for await (const relations of relationPages(scan))
      for (const relation of relations) yield rowsOf(relation, scan);
  };
}

async function* relationPages(scan: Scan): AsyncGenerator<Relation[]> {
  // An older mnode can list ordinary tables only together with child tables.
  const normal = scan.featureLevel() < Level.showNormalTables ? '' : 'normal';
  const childrenIn = namedChildren(scan);
  for (const db of await databasesOf({ ...scan, narrowing: scan.narrowing.bySchema() })) {
    for (const list of [`${printName(db)}.stables`, `${normal} ${printName(db)}.tables`])
      for await (const rows of shown(scan, `show ${list}`))
        yield tablesNamed(
          db,
          rows
            .filter((row) => (row['stable_name'] ?? '') === '')
            .map((row) => String(row['table_name'] ?? row['name'])),
          scan,
        );
    yield tablesNamed(db, await childrenIn(db), scan);
    yield (await scan.views(db)).map(({ name, owner, select, columns }) => ({
      oid: oidOf('relation', db, name),
      db,
      name,
      owner,
      definition: select,
      columns,
    }));
  }
}

/** Their schemas are fetched together, when the first is needed. */
function tablesNamed(db: string, names: readonly string[], { mnode }: Scan): Relation[] {
  let fetched: Promise<readonly (TableMeta | undefined)[]> | undefined;
  return names.map((name, i) => ({
    oid: oidOf('relation', db, name),
    db,
    name,
    owner: OWNER,
    definition: undefined,
    async columns() {
      const table = (await (fetched ??= mnode.tables(db, names)))[i];
      if (table === undefined) return [];
      return [...table.schema.columns, ...(table.kind === 'stable' ? table.schema.tags : [])];
    },
  }));
}
