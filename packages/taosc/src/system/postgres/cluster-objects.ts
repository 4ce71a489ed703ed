/** The tables of `pg_catalog` that list databases, users and types. A database is also a schema. */
import { postgresTypes } from '@tdnode/common';
import { databasesOf, shown, type Row, type Scan } from '../system-table.ts';
import { catalogTable, oidOf, type CatalogTable } from './catalog-table.ts';
import { OWNER } from './relations.ts';

/** PostgreSQL's number for UTF-8. */
const UTF8 = 6;

/** By name. */
export const clusterObjects: Readonly<Record<string, CatalogTable>> = {
  pg_database: catalogTable(
    {
      oid: 'oid datdba dattablespace',
      text: 'datname datcollate datctype daticulocale',
      char: 'datlocprovider',
      int: 'encoding datconnlimit',
      bool: 'datistemplate datallowconn',
      array: 'datacl',
    },
    async function* (scan) {
      yield (await databasesOf(scan)).map((datname) => ({
        oid: oidOf('schema', datname),
        datname,
        datdba: oidOf('role', OWNER),
        datcollate: 'C',
        datctype: 'C',
        datlocprovider: 'c',
        encoding: UTF8,
        datconnlimit: -1,
        datallowconn: 1,
      }));
    },
  ),
  pg_tablespace: catalogTable(
    { oid: 'oid spcowner', text: 'spcname', array: 'spcacl spcoptions' },
    () => [[{ spcname: 'pg_default', spcowner: oidOf('role', OWNER) }]],
  ),
  pg_namespace: catalogTable(
    { oid: 'oid nspowner', text: 'nspname', array: 'nspacl' },
    schemaPages,
  ),
  _standard_schemata: catalogTable({ text: 'catalog_name schema_name schema_owner' }, schemaPages),
  pg_roles: catalogTable(
    {
      oid: 'oid',
      text: 'rolname rolvaliduntil',
      int: 'rolconnlimit',
      bool: 'rolsuper rolinherit rolcreaterole rolcreatedb rolcanlogin rolreplication rolbypassrls',
      array: 'rolconfig',
    },
    rolePages,
  ),
  pg_type: catalogTable(
    {
      oid: 'oid typnamespace typowner typrelid typelem typarray typbasetype typcollation',
      text: 'typname typinput typdefault _sql_name',
      char: 'typtype typcategory typdelim',
      int: 'typlen typtypmod typndims',
      bool: 'typnotnull typisdefined',
      array: 'typacl',
    },
    () => [typeRows()],
  ),
};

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

/** The users that `show users` lists, and the owner of all tables. */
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
  }));
}

/** The rows of `pg_type`: each type and its array. */
export function typeRows(): Row[] {
  const common = {
    typnamespace: oidOf('schema', 'pg_catalog'),
    typowner: oidOf('role', OWNER),
    typtype: 'b',
    typdelim: ',',
    typtypmod: -1,
    typisdefined: 1,
  };
  return Object.values(postgresTypes).flatMap(
    ({ name, oid, arrayOid, length, sqlName, category }) => [
      {
        ...common,
        oid,
        typname: name,
        typinput: `${name}in`,
        typlen: length,
        typcategory: category,
        typarray: arrayOid,
        _sql_name: sqlName,
      },
      {
        ...common,
        oid: arrayOid,
        typname: `_${name}`,
        typinput: 'array_in',
        typlen: -1,
        typcategory: 'A',
        typelem: oid,
        _sql_name: `${sqlName}[]`,
      },
    ],
  );
}
