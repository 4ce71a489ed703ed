/**
 * Statements modelled on those with which DBeaver, Metabase and Npgsql read the catalog. They are not
 * captured traffic. The client tests check the expected rows on a real PostgreSQL.
 */
import type { Client } from 'pg';

/** To be run in a schema or database named shop. */
export const SHOP = `create table "Orders" (ts timestamptz not null, n int4, note varchar(8));
  create view recent as select n from "Orders"`;

/** `$schema` and `$table` are parameters with the oids of shop and Orders. */
export interface ToolStatement {
  readonly name: string;
  readonly sql: string;
  /** The columns that are compared. Default: all. */
  readonly shown?: string;
  readonly rows: readonly string[];
}

const QUALIFIED = `'"' || replace(r.schemaname, '"', '""') || '"."' || r.relation || '"'`;

export const TOOL_STATEMENTS: readonly ToolStatement[] = [
  {
    name: 'DBeaver: session',
    sql: 'select current_schema(), session_user',
    rows: ['shop,root'],
  },
  {
    name: 'DBeaver: database',
    sql: `select b.oid, b.*, s.description, t.spcname, pg_tablespace_location(t.oid) loc
      from pg_catalog.pg_database b left join pg_shdescription s on s.objoid = b.oid
      join pg_tablespace t on t.oid = b.dattablespace where 1 = 1 and datname = current_database()`,
    shown: 'encoding datallowconn spcname loc',
    rows: ['6,true,pg_default,'],
  },
  {
    name: 'DBeaver: setting',
    sql: "select * from pg_catalog.pg_settings where name = 'standard_conforming_strings'",
    shown: 'setting unit',
    rows: ['on,null'],
  },
  {
    name: 'DBeaver: keywords',
    sql: `select string_agg(word, ',') like '%select%' from pg_catalog.pg_get_keywords()
      where word <> all ('{a,abs}'::text[])`,
    rows: ['true'],
  },
  {
    name: 'DBeaver: schemas',
    sql: `select s.oid, s.*, note.description from pg_catalog.pg_namespace s
      left outer join pg_catalog.pg_description note
        on note.objoid = s.oid and note.objsubid = 0 and note.classoid = 'pg_namespace'::regclass
      where nspname = 'shop' order by nspname`,
    shown: 'nspname nspowner nspacl description',
    rows: ['shop,10,null,null'],
  },
  {
    name: 'DBeaver: types',
    sql: `select y.oid, y.*, r.relkind, format_type(nullif(y.typbasetype, 0), y.typtypmod) as base
      from pg_catalog.pg_type y left outer join pg_catalog.pg_type item on item.oid = y.typelem
      left outer join pg_catalog.pg_class r on r.oid = y.typrelid
      where y.typname in ('int8', '_text') and (item.typcategory is null or item.typcategory <> 'C')
      order by y.oid`,
    shown: 'oid typnamespace typinput typbyval typalign typstorage typelem base',
    rows: ['20,11,int8in,true,d,p,0,null', '1009,11,array_in,false,i,x,25,null'],
  },
  {
    name: 'DBeaver: tables',
    sql: `select r.oid, r.*, pg_catalog.pg_get_expr(r.relpartbound, r.oid) as bound,
        pg_catalog.pg_get_partkeydef(r.oid) as partition_key, pg_total_relation_size(r.oid)
      from pg_catalog.pg_class r where r.relnamespace = $schema and r.relkind not in ('i', 'I', 'c')
      order by relname`,
    shown: 'relname relkind relispartition bound',
    rows: ['Orders,r,false,null', 'recent,v,false,null'],
  },
  {
    name: 'DBeaver: columns',
    sql: `select r.relname, col.*, pg_catalog.pg_get_expr(def.adbin, def.adrelid, true) as fallback, dep.objid
      from pg_catalog.pg_attribute col inner join pg_catalog.pg_class r on (col.attrelid = r.oid)
      left outer join pg_catalog.pg_attrdef def on (col.attrelid = def.adrelid and col.attnum = def.adnum)
      left outer join pg_depend dep on dep.refobjid = col.attrelid and dep.deptype = 'i'
        and dep.refobjsubid = col.attnum and dep.classid = dep.refclassid
      where not col.attisdropped and col.attnum > 0 and r.oid = $table order by col.attnum`,
    shown: 'attname atttypid atttypmod attnotnull attalign objid',
    rows: ['ts,1184,-1,true,d,null', 'n,23,-1,false,i,null', 'note,1043,12,false,i,null'],
  },
  {
    name: 'DBeaver: constraints',
    sql: `select k.oid, k.*, r.relname,
        case when k.contype = 'c' then "substring"(pg_get_constraintdef(k.oid), 7) else null end body
      from pg_catalog.pg_constraint k inner join pg_catalog.pg_class r on r.oid = k.conrelid
      where k.conrelid = $table order by k.oid`,
    rows: [],
  },
  {
    name: 'DBeaver: indexes',
    sql: `select x.*, x.indkey as keys, pg_catalog.pg_relation_size(x.indexrelid) as size,
        pg_catalog.pg_stat_get_numscans(x.indexrelid) as scans
      from pg_catalog.pg_index x where x.indrelid = $table`,
    rows: [],
  },
  {
    name: 'DBeaver: triggers and rules',
    sql: `select g.*, f.pronamespace, pg_get_ruledef(w.oid) from pg_catalog.pg_trigger g
      left outer join pg_catalog.pg_proc f on f.oid = g.tgfoid, pg_rewrite w
      where g.tgrelid = $table and not g.tgisinternal and w.rulename <> '_RETURN'::name`,
    rows: [],
  },
  {
    name: 'DBeaver: aggregates',
    sql: `select f.proname, g.* from pg_catalog.pg_aggregate g, pg_catalog.pg_proc f
      where f.oid = g.aggfnoid and f.pronamespace = $schema`,
    rows: [],
  },
  {
    name: 'DBeaver: extensions',
    sql: `select x.*, own.names from pg_catalog.pg_extension x left join (
        select array_agg(r.relname) names, owner
        from (select unnest(extconfig) oid, oid as owner from pg_catalog.pg_extension) listed
        join pg_class r on r.oid = listed.oid group by owner) own on own.owner = x.oid
      where x.extnamespace = $schema`,
    rows: [],
  },
  {
    name: 'Metabase: tables',
    sql: `select s.nspname as "schema", r.relname as "name",
        case r.relkind when 'r' then 'TABLE' when 'v' then 'VIEW' else null end as "type",
        nullif(stat.n_live_tup, 0), stat.relid = r.oid as counted
      from pg_catalog.pg_class as r inner join pg_catalog.pg_namespace as s on r.relnamespace = s.oid
      left join pg_stat_user_tables as stat on (s.nspname = stat.schemaname) and (r.relname = stat.relname)
      where s.nspname !~ '^pg_' and s.nspname in ('shop') order by "type" asc, "schema" asc, "name" asc`,
    rows: ['shop,Orders,TABLE,null,true', 'shop,recent,VIEW,null,null'],
  },
  {
    name: 'Metabase: privileges',
    sql: `with rights as (select null as role, r.relation as table,
          pg_catalog.has_any_column_privilege(current_user, ${QUALIFIED}, 'select') as select,
          pg_catalog.has_table_privilege(current_user, ${QUALIFIED}, 'delete') as delete
        from (select schemaname, tablename as relation from pg_catalog.pg_tables
          union select schemaname, viewname from pg_catalog.pg_views
          union select schemaname, matviewname from pg_catalog.pg_matviews) r
        where r.schemaname = 'shop' and pg_catalog.has_schema_privilege(current_user, r.schemaname, 'usage'))
      select t.* from rights t order by 2`,
    rows: ['null,Orders,true,true', 'null,recent,true,true'],
  },
  {
    name: 'Metabase: columns',
    sql: `select col.column_name as "name", format('%s', col.udt_name) as "type",
        col.ordinal_position - 1 as "database-position", pk.column_name is not null as "pk?",
        col_description(cast(cast(format('%I.%I', cast(col.table_schema as text),
          cast(col.table_name as text)) as regclass) as oid), col.ordinal_position) as "note",
        (column_default is null or lower(column_default) = 'null') and is_nullable = 'NO'
          and not (is_identity <> 'NO') as "required", is_generated = 'ALWAYS' as "generated"
      from information_schema.columns as col left join (
        select k.table_name, u.column_name from information_schema.table_constraints as k
        inner join information_schema.key_column_usage as u on k.constraint_name = u.constraint_name
        where k.constraint_type = 'PRIMARY KEY') as pk
        on col.table_name = pk.table_name and col.column_name = pk.column_name
      where col.table_schema in ('shop') and col.table_name in ('Orders')
      union all select a.attname, null, a.attnum - 1, false, col_description(r.oid, a.attnum), false, false
      from pg_catalog.pg_class as r inner join pg_catalog.pg_attribute as a on a.attrelid = r.oid
      where r.relkind = 'm' order by "database-position" asc`,
    rows: [
      'ts,timestamptz,0,false,null,true,false',
      'n,int4,1,false,null,false,false',
      'note,varchar,2,false,null,false,false',
    ],
  },
  {
    name: 'Metabase: foreign keys',
    sql: `select a.attname as "fk-column-name" from pg_constraint as k
      inner join pg_attribute as a on k.conrelid = a.attrelid
      where k.contype = 'f'::char and a.attnum = any(k.conkey)`,
    rows: [],
  },
  {
    name: 'Metabase: indexes',
    sql: `select trim(both '"' from pg_catalog.pg_get_indexdef(parts.id, parts.pos, false)) from (
        select x.indexrelid as id, (information_schema._pg_expandarray(x.indkey)).n as pos
        from pg_catalog.pg_index as x
        where pg_catalog.pg_get_expr(x.indpred, x.indrelid) is null and x.indrelid = $table) as parts
      where parts.pos = 1`,
    rows: [],
  },
  {
    name: 'Metabase: enums',
    sql: 'select typname from pg_type y where y.oid in (select distinct enumtypid from pg_enum)',
    rows: [],
  },
  {
    name: 'Npgsql: types',
    sql: `select s.nspname, y.oid, y.typname, y.typtype, y.typnotnull, item.oid as item from (
        -- An array is known by the function that receives it.
        select y.oid, typnamespace, typname, typnotnull, relkind,
          case when f.proname = 'array_recv' then 'a' else y.typtype end as typtype,
          case when f.proname = 'array_recv' then y.typelem when y.typtype = 'r' then rngsubtype
            when y.typtype = 'm' then (select rngtypid from pg_range where rngmultitypid = y.oid)
            when y.typtype = 'd' then y.typbasetype end as itemoid
        from pg_type as y left join pg_class as r on (r.oid = y.typrelid)
        left join pg_proc as f on f.oid = y.typreceive
        left join pg_range on (pg_range.rngtypid = y.oid)) as y
      left join pg_type as item on item.oid = itemoid
      left join pg_proc as itemproc on itemproc.oid = item.typreceive
      join pg_namespace as s on (s.oid = y.typnamespace) where y.typname in ('int4', '_int4')
      order by case when y.typtype in ('b', 'e', 'p') then 0 when y.typtype = 'a' then 5 end`,
    rows: ['pg_catalog,23,int4,b,false,null', 'pg_catalog,1007,_int4,a,false,23'],
  },
  {
    name: 'Npgsql: composite types',
    sql: `select y.oid, a.attname, a.atttypid from pg_type as y join pg_class as r on (r.oid = y.typrelid)
      join pg_attribute as a on (a.attrelid = y.typrelid)
      where (y.typtype = 'c' and r.relkind = 'c') and attnum > 0 order by y.oid, a.attnum`,
    rows: [],
  },
  {
    name: 'Npgsql: enums',
    sql: `select pg_type.oid, enumlabel from pg_enum join pg_type on pg_type.oid = enumtypid
      order by oid, enumsortorder`,
    rows: [],
  },
  {
    name: 'ADBC: types',
    sql: `select typname, typreceive from pg_catalog.pg_type where (typreceive != 0 or typsend != 0)
      and typreceive::text != 'array_recv' and typname like '%timestamptz'`,
    rows: ['timestamptz,timestamptz_recv'],
  },
];

/** The rows of a statement, in the form of its expected ones. */
export async function replay(client: Client, { sql, shown }: ToolStatement): Promise<string[]> {
  const parameter = /\$(schema|table)/u.exec(sql);
  const oids = await client.query<Record<string, number>>(
    `select relnamespace as "schema", oid as "table" from pg_class where relname = 'Orders'`,
  );
  const { rows } = await client.query<Record<string, unknown>>(
    parameter === null ? sql : sql.replace(parameter[0], () => '$1'),
    parameter === null ? [] : [oids.rows[0]![parameter[1]!]],
  );
  return rows.map((row) =>
    (shown?.split(' ') ?? Object.keys(row)).map((column) => String(row[column])).join(),
  );
}
