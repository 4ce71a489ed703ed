/**
 * Before asyncpg sends an array, it looks up the type and its parts with a recursive query, which the
 * planner lacks. TDnode has no domains, ranges or composite types, so one join finds the same rows.
 */

const RECURSIVE_START =
  'WITH RECURSIVE typeinfo_tree( oid, ns, name, kind, basetype, elemtype, elemdelim, range_subtype, attrtypoids, attrnames, depth)';
const RECURSIVE_END = 'AS range_subtype_name FROM typeinfo_tree ORDER BY depth DESC';

/** asyncpg expects bytes for the columns of type `"char"`. */
const JOINED = `select distinct t.oid, n.nspname as ns, t.typname as name, t.typtype::bytea as kind,
    null::oid as basetype, t.typelem as elemtype,
    (case when t.typlen = -1 then item.typdelim end)::bytea as elemdelim,
    null::oid as range_subtype, null as attrtypoids, null as attrnames,
    case when t.oid = asked.oid then 0 else 1 end as depth,
    null as basetype_name, t.typelem::regtype::text as elemtype_name, null as range_subtype_name
  from pg_catalog.pg_type asked
    join pg_catalog.pg_type t on t.oid = asked.oid or t.oid = asked.typelem
    join pg_catalog.pg_namespace n on n.oid = t.typnamespace
    left join pg_catalog.pg_type item on item.oid = t.typelem
  where asked.oid = any($1::oid[])
  order by depth desc`;

/** Returns any other statement as it is. */
export function withoutTypeRecursion(text: string): string {
  if (!text.startsWith('WITH RECURSIVE')) return text;
  const words = text.replaceAll(/\s+/g, ' ');
  return words.startsWith(RECURSIVE_START) && words.endsWith(RECURSIVE_END) ? JOINED : text;
}
