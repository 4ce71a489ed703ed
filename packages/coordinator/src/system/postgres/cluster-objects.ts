/** The rows of `pg_catalog` that list databases and users. A database is also a schema. */
import { databasesOf, shown, type Row, type Scan } from '../system-table.ts';
import { oidOf } from './oids.ts';
import { OWNER } from './relations.ts';

/** PostgreSQL's number for UTF-8. */
const UTF8 = 6;
const DEFAULT_TABLESPACE = 1663;

/** The rows of `pg_database`. */
export async function* databasePages(scan: Scan): AsyncGenerator<Row[]> {
  yield (await databasesOf(scan)).map((datname) => ({
    oid: oidOf('schema', datname),
    datname,
    datdba: oidOf('role', OWNER),
    datcollate: 'C',
    datctype: 'C',
    datlocprovider: 'c',
    dattablespace: DEFAULT_TABLESPACE,
    encoding: UTF8,
    datconnlimit: -1,
    datallowconn: 1,
  }));
}

/** The rows of `pg_tablespace`. */
export function tablespacePages(): Row[][] {
  return [[{ oid: DEFAULT_TABLESPACE, spcname: 'pg_default', spcowner: oidOf('role', OWNER) }]];
}

/** The rows of `pg_namespace` and `information_schema.schemata`. */
export async function* schemaPages(scan: Scan): AsyncGenerator<Row[]> {
  const names = new Set(['pg_catalog', ...(await databasesOf(scan))]);
  yield Array.from(names, (name) => ({
    oid: oidOf('schema', name),
    nspname: name,
    nspowner: oidOf('role', OWNER),
    catalog_name: scan.session.db,
    schema_name: name,
    schema_owner: OWNER,
  }));
}

/** The rows of `pg_roles` and `pg_user`: the users that `show users` lists, and the owner of all tables. */
export async function* rolePages(scan: Scan): AsyncGenerator<Row[]> {
  const privileges = new Map<string, unknown>([[OWNER, 'super']]);
  for await (const rows of shown(scan, 'show users'))
    for (const { name, privilege } of rows) privileges.set(String(name), privilege);
  yield Array.from(privileges, ([rolname, privilege]) => ({
    oid: oidOf('role', rolname),
    rolname,
    rolsuper: Number(privilege === 'super'),
    rolinherit: 1,
    rolcanlogin: 1,
    rolconnlimit: -1,
    usename: rolname,
    usesysid: oidOf('role', rolname),
    usesuper: Number(privilege === 'super'),
  }));
}
