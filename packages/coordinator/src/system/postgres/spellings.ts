/** The rows of the tables for casts such as `::regclass`: one for each way to write an object. */
import { ErrorCode, RIGHTS, TaosError, mayAccess, type Access } from '@tdnode/common';
import type { Row, Scan } from '../system-table.ts';
import { rolePages, schemaPages } from './cluster-objects.ts';
import { catalogNames, columnsOf } from './declarations.ts';
import { oidOf } from './oids.ts';
import type { RelationFacts, RelationTest } from './relation-tests.ts';
import { perRelation } from './relations.ts';
import { typeRows } from './types.ts';

let catalogRelations: readonly (RelationFacts & { readonly rows: readonly Row[] })[] | undefined;

/** The rows of `_regclass`. */
export async function* relationSpellings(
  scan: Scan,
  isWanted: RelationTest,
): AsyncGenerator<readonly Row[]> {
  catalogRelations ??= catalogNames().map((name) => {
    const db = 'pg_catalog';
    const oid = oidOf('relation', db, name);
    const rows = spelled({ oid, name, may_read: 1 }, [name, `${db}.${name}`]);
    return { oid, schemaOid: oidOf('schema', db), db, name, definition: undefined, rows };
  });
  yield catalogRelations.filter(isWanted).flatMap(({ rows }) => rows);
  yield* perRelation(async (relation) => {
    if (!isWanted(relation)) return [];
    const { oid, db, name } = relation;
    const definition = scan.needs('definition') ? relation.definition?.() : undefined;
    const parts = db === scan.session.db && columnsOf(name) === undefined ? [name] : [db, name];
    const row = {
      oid,
      name: parts.map(quoted).join('.'),
      definition,
      ...(await rightsOn(scan, db, name)),
    };
    return spelled(row, [parts.join('.'), `${db}.${name}`]);
  })(scan);
}

/** The rows of `_regnamespace`. */
export async function* schemaSpellings(scan: Scan): AsyncGenerator<Row[]> {
  for await (const rows of schemaPages(scan))
    for (const { oid, nspname: name } of rows)
      yield spelled({ oid, name, ...(await rightsOn(scan, String(name))) }, [name]);
}

/** The rows of `_regrole`. */
export async function* roleSpellings(scan: Scan): AsyncGenerator<Row[]> {
  for await (const rows of rolePages(scan))
    yield rows.flatMap(({ oid, rolname: name }) => spelled({ oid, name }, [name]));
}

/** The rows of `_regtype`. */
export function typeSpellings(): Row[][] {
  return typeRows().map(({ oid, _sql_name: name, typname }) =>
    spelled({ oid, name }, [name, typname, `pg_catalog.${typname}`]),
  );
}

/** The user's rights on a table, or on a whole database. */
async function rightsOn(scan: Scan, db: string, table?: string): Promise<Row> {
  const rights: Record<string, number> = {};
  for (const right of RIGHTS)
    if (scan.needs(`may_${right}`))
      rights[`may_${right}`] = Number(await hasRight(scan, { db, right }, table));
  return rights;
}

async function hasRight(
  { user, mnodeWith }: Scan,
  access: Access,
  table?: string,
): Promise<boolean> {
  if (mayAccess(user, access)) return true;
  if (table === undefined || !mayAccess(user, { ...access, isPerTable: true })) return false;
  try {
    const found = await mnodeWith(access.right).lookUp(access.db, [table]);
    return (found?.tables[0] ?? found?.views?.[0]) !== undefined;
  } catch (error) {
    if (error instanceof TaosError && error.code === ErrorCode.MND_NO_RIGHTS) return false;
    throw error;
  }
}

function spelled(row: Row, spellings: readonly Row[string][]): Row[] {
  return Array.from(new Set([String(row['oid']), ...spellings]), (spelling) => ({
    ...row,
    spelling,
  }));
}

function quoted(name: string): string {
  return /^[a-z_][a-z\d_]*$/.test(name) ? name : `"${name.replaceAll('"', '""')}"`;
}
