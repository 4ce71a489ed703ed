/**
 * There may be millions of child tables, so the catalog has only those that a query asks for: by
 * comparing a column of table names with a literal, or by an oid that such a query has returned.
 */
import { BoundedCache, TABLE_NAME_MAX } from '@tdnode/common';
import {
  expressionsOf,
  partsOf,
  someExpression,
  type Expression,
  type SelectStatement,
} from '@tdnode/sql';
import type { Scan } from '../system-table.ts';

/** `spelling` and `_key` are the columns by which casts to `regclass` look up a name. */
const NAME_COLUMNS: ReadonlySet<string> = new Set([
  'relname',
  'table_name',
  'tablename',
  'spelling',
  '_key',
]);
const MAX_REMEMBERED = 4096;

/** The names of the child tables that were listed last, by oid, which is a hash that cannot be reversed. */
const remembered = new BoundedCache<number, string>(MAX_REMEMBERED);

/** Returns a function that finds the query's child tables in a database. */
export function namedChildren({ statement, mnode }: Scan): (db: string) => Promise<string[]> {
  const wanted = new Set<string>();
  collect(statement, wanted);
  return async (db) => {
    const local = Array.from(wanted, (name) =>
      name.startsWith(`${db}.`) ? name.slice(db.length + 1) : name,
    );
    const names = [...new Set(local)].filter(
      (name) => name !== '' && Buffer.byteLength(name) <= TABLE_NAME_MAX,
    );
    const tables = names.length === 0 ? [] : await mnode.tables(db, names);
    return names.filter((_, i) => tables[i]?.kind === 'child');
  };
}

/** Lets later queries find a child table by its oid. */
export function rememberChild(oid: number, name: string): void {
  remembered.set(oid, Buffer.from(name).toString()); // a slice would retain its statement
}

function collect({ branches }: SelectStatement, names: Set<string>): void {
  const addName = (part: Expression): boolean => {
    // The name itself, or a `like` pattern or regular expression that spells it.
    if (part.kind === 'string')
      names
        .add(part.value)
        .add(part.value.replace(/^\^\((.*)\)\$$/, '$1').replaceAll(/\\(.)/g, '$1'));
    return false;
  };
  const visit = (part: Expression): boolean => {
    if ('select' in part) collect(part.select, names);
    const literal =
      part.kind === 'string' ? part.value : part.kind === 'number' ? part.text : undefined;
    const known = remembered.get(Number(literal));
    if (known !== undefined) names.add(known);
    if (partsOf(part).some((one) => one.kind === 'column' && NAME_COLUMNS.has(one.name)))
      someExpression(part, addName);
    return false;
  };
  for (const branch of branches) {
    for (const item of branch.from) if (item.kind === 'subquery') collect(item.select, names);
    for (const expression of expressionsOf(branch)) someExpression(expression, visit);
  }
}
