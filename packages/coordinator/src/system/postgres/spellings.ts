/** The rows of the tables for casts such as `::regclass`: one for each way to write an object. */
import { mayAccess } from '@tdnode/common';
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
  const rightsOn = rightsOf(scan);
  yield* perRelation((relation) => {
    if (!isWanted(relation)) return [];
    const { oid, db, name } = relation;
    const definition = scan.needs('definition') ? relation.definition?.() : undefined;
    const parts = db === scan.session.db && columnsOf(name) === undefined ? [name] : [db, name];
    const row = { oid, name: parts.map(quoted).join('.'), definition, ...rightsOn(db) };
    return spelled(row, [parts.join('.'), `${db}.${name}`]);
  })(scan);
}

/** The rows of `_regnamespace`. */
export async function* schemaSpellings(scan: Scan): AsyncGenerator<Row[]> {
  const rightsOn = rightsOf(scan);
  for await (const rows of schemaPages(scan))
    yield rows.flatMap(({ oid, nspname: name }) =>
      spelled({ oid, name, ...rightsOn(String(name)) }, [name]),
    );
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

/** Returns a function that gives the user's rights in a database: on all of its tables, or on some. */
function rightsOf({ user }: Scan): (db: string) => Row {
  return (db) => ({
    may_read: Number(mayAccess(user, { db, right: 'read', isPerTable: true })),
    may_write: Number(mayAccess(user, { db, right: 'write', isPerTable: true })),
  });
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
