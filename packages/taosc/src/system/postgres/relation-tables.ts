/** The tables of `pg_catalog`, and of PostgreSQL's `information_schema`, that describe relations. */
import { isTextType, postgresTypeOf, postgresTypmod, SqlType } from '@tdnode/common';
import { Level } from '@tdnode/contracts';
import type { PlanColumn } from '@tdnode/query';
import { conjunctsOf, printName, printStatement, type SelectStatement } from '@tdnode/sql';
import { databasesOf, extended, shown, type Row, type Scan } from '../system-table.ts';
import { catalogTable, oidOf, type CatalogTable } from './catalog-table.ts';
import { perRelation, type Relation } from './relations.ts';

const NAMES = 'table_catalog table_schema table_name';

/** By name. Those of `information_schema` have the prefix `_standard_`. */
export const relationTables: Readonly<Record<string, CatalogTable>> = {
  pg_class: catalogTable(
    {
      oid: 'oid relnamespace reltype reloftype relowner relam relfilenode reltablespace reltoastrelid',
      text: 'relname relpartbound',
      char: 'relkind relpersistence relreplident',
      int: 'relpages reltuples relchecks',
      bool: `relhasindex relisshared relhasrules relhastriggers relhassubclass relrowsecurity
        relforcerowsecurity relispartition _is_visible`,
      array: 'relacl reloptions',
    },
    perRelation(({ oid, db, name, owner, definition }, { session }) => [
      {
        oid,
        relname: name,
        relnamespace: oidOf('schema', db),
        relowner: oidOf('role', owner),
        relkind: definition === undefined ? 'r' : 'v',
        relpersistence: 'p',
        relreplident: 'd',
        reltuples: -1,
        _is_visible: Number(db === session.db),
      },
    ]),
  ),
  pg_attribute: catalogTable(
    {
      oid: 'attrelid atttypid attcollation',
      text: 'attname',
      char: 'attstorage attcompression attidentity attgenerated',
      int: 'attnum attlen atttypmod attndims attstattarget attinhcount',
      bool: 'attnotnull atthasdef attisdropped attislocal',
      array: 'attacl attoptions attfdwoptions',
    },
    attributePages,
  ),
  pg_description: catalogTable(
    { oid: 'objoid classoid', int: 'objsubid', long: 'description' },
    commentPages,
  ),
  pg_tables: catalogTable(
    {
      text: 'schemaname tablename tableowner tablespace',
      bool: 'hasindexes hasrules hastriggers rowsecurity',
    },
    perRelation(({ db, name, owner, definition }) =>
      definition === undefined ? [{ schemaname: db, tablename: name, tableowner: owner }] : [],
    ),
  ),
  pg_views: catalogTable(
    { text: 'schemaname viewname viewowner', long: 'definition' },
    perRelation(({ db, name, owner, definition }) =>
      definition === undefined
        ? []
        : [{ schemaname: db, viewname: name, viewowner: owner, definition }],
    ),
  ),
  _standard_tables: catalogTable(
    { text: `${NAMES} table_type is_insertable_into` },
    perRelation((relation, scan) => {
      const isTable = relation.definition === undefined;
      return [
        {
          ...namesOf(relation, scan),
          table_type: isTable ? 'BASE TABLE' : 'VIEW',
          is_insertable_into: isTable ? 'YES' : 'NO',
        },
      ];
    }),
  ),
  _standard_views: catalogTable(
    { text: NAMES, long: 'view_definition' },
    perRelation((relation, scan) =>
      relation.definition === undefined
        ? []
        : [{ ...namesOf(relation, scan), view_definition: relation.definition }],
    ),
  ),
  _standard_columns: catalogTable(
    {
      text: `${NAMES} column_name column_default is_nullable data_type udt_schema udt_name`,
      optional:
        'ordinal_position character_maximum_length numeric_precision numeric_scale datetime_precision',
    },
    perRelation(async (relation, scan) =>
      (await relation.columns()).map((column, i) =>
        Object.assign(namesOf(relation, scan), typeOf(column), {
          column_name: column.name,
          ordinal_position: i + 1,
          is_nullable: isKey(relation, i) ? 'NO' : 'YES',
        }),
      ),
    ),
  ),
};

function attributePages(scan: Scan): AsyncGenerator<readonly Row[]> {
  const only = onlyRelationOf(scan.statement);
  return perRelation(async (relation) =>
    (only ?? relation.oid) === relation.oid ? attributesOf(relation) : [],
  )(scan);
}

/** The oid in `where attrelid = …`, if that restricts the query's only use of `pg_attribute`. */
function onlyRelationOf(select: SelectStatement): number | undefined {
  const { from, where } = select.branches[0]!;
  const table = from.find((item) => item.kind === 'table' && item.name === 'pg_attribute');
  if (table === undefined || printStatement(select).split('pg_attribute').length > 2)
    return undefined;
  for (const part of conjunctsOf(where)) {
    if (part.kind !== 'binary' || part.op !== '=') continue;
    const { left, right } = part;
    if (
      left.kind !== 'column' ||
      left.name !== 'attrelid' ||
      (left.table ?? table.alias) !== table.alias
    )
      continue;
    if (right.kind === 'string') return Number(right.value);
    if (right.kind === 'number') return Number(right.text);
  }
  return undefined;
}

async function attributesOf(relation: Relation): Promise<Row[]> {
  return (await relation.columns()).map(({ name, type, bytes }, i) => ({
    attrelid: relation.oid,
    attname: name,
    attnum: i + 1,
    atttypid: postgresTypeOf(type).oid,
    attlen: postgresTypeOf(type).length,
    atttypmod: postgresTypmod(type, bytes),
    attnotnull: Number(isKey(relation, i)),
    attstorage: 'p',
    attstattarget: -1,
    attislocal: 1,
  }));
}

function isKey({ definition }: Relation, column: number): boolean {
  return definition === undefined && column === 0;
}

function namesOf({ db, name }: Relation, { session }: Scan): Row {
  return { table_catalog: session.db, table_schema: db, table_name: name };
}

/** In bits, but in digits for a numeric. */
const PRECISIONS: Readonly<Record<string, number>> = {
  int2: 16,
  int4: 32,
  int8: 64,
  float4: 24,
  float8: 53,
  numeric: 20,
};

function typeOf({ type, bytes }: PlanColumn): Row {
  const { name, sqlName } = postgresTypeOf(type);
  return {
    data_type: sqlName,
    udt_schema: 'pg_catalog',
    udt_name: name,
    character_maximum_length: isTextType(type) ? bytes : null,
    numeric_precision: PRECISIONS[name],
    numeric_scale: name in PRECISIONS && !name.startsWith('float') ? 0 : null,
    datetime_precision: type === SqlType.TIMESTAMP ? 6 : null,
  };
}

/** An older mnode has no comments, and cannot list them. */
async function* commentPages(scan: Scan): AsyncGenerator<Row[]> {
  if (scan.featureLevel() < Level.tableComments) return;
  const classoid = oidOf('relation', 'pg_catalog', 'pg_class');
  for (const db of await databasesOf(scan))
    yield* extended(shown(scan, `show ${printName(db)}.comments`), (row) => ({
      objoid: oidOf('relation', db, String(row['table_name'])),
      classoid,
      description: row['comment'],
    }));
}
