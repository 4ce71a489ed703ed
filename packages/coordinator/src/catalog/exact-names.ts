/**
 * In dialect 2, `tbname = 'SN1'` also finds `sn1`. A statement that changes data must not affect
 * both tables, so in such a statement a string that exactly names a table matches only that one.
 */
import { TABLE_NAME_MAX } from '@tdnode/common';
import type { MnodeService, Session } from '@tdnode/contracts';
import {
  comparesTbname,
  mapClauses,
  mapParts,
  tablesOf,
  type Expression,
  type FromItem,
  type SelectBranch,
  type SelectStatement,
  type StringLiteral,
} from '@tdnode/sql';
import { isSystemDatabase } from '../system/system-databases.ts';

/** Returns a select whose strings have `isExactName` where they name a table. */
export type MarkExactNames = (select: SelectStatement) => SelectStatement;

/** `databases` are those that the string's own select reads. */
type NameMapping = (name: StringLiteral, databases: readonly string[]) => StringLiteral;

/**
 * Looks up the names that `select` compares with `tbname`. A statement does this once for all its
 * selects, so it does not turn to `sn1` if `SN1` is dropped meanwhile.
 */
export async function findExactNames(
  select: SelectStatement,
  session: Session,
  mnode: Pick<MnodeService, 'tables'>,
): Promise<MarkExactNames> {
  const namesByDb = new Map<string, Set<string>>();
  if (session.dialect === 2)
    mapAmbiguousNames(select, session, (name, databases) => {
      for (const db of databases)
        namesByDb.set(db, (namesByDb.get(db) ?? new Set<string>()).add(name.value));
      return name;
    });
  if (namesByDb.size === 0) return (same) => same;
  const existing = new Map<string, ReadonlySet<string>>();
  for (const [db, names] of namesByDb) {
    const tables = await mnode.tables(db, [...names]);
    existing.set(db, new Set(tables.flatMap((table) => table?.name ?? [])));
  }
  const mark: NameMapping = (name, databases) =>
    databases.some((db) => existing.get(db)?.has(name.value))
      ? { ...name, isExactName: true }
      : name;
  return (written) => mapAmbiguousNames(written, session, mark);
}

/** Replaces each string with capitals that is compared with `tbname`, in subqueries too. */
function mapAmbiguousNames(
  root: SelectStatement,
  session: Session,
  of: NameMapping,
): SelectStatement {
  // A common table expression is in the tree at each use, and must stay one node.
  const copies = new Map<SelectStatement, SelectStatement>();
  const mapSelect = (select: SelectStatement): SelectStatement => {
    const copy = copies.get(select) ?? { ...select, branches: select.branches.map(mapBranch) };
    copies.set(select, copy);
    return copy;
  };
  const mapBranch = (branch: SelectBranch): SelectBranch => {
    let databases: readonly string[] | undefined;
    const mapName = (part: Expression): Expression => {
      if (part.kind !== 'string' || !isAmbiguous(part.value)) return map(part);
      databases ??= databasesOf(branch.from, session);
      return of(part, databases);
    };
    const map = (part: Expression): Expression => {
      const mapped = mapParts(part, comparesTbname(part) ? mapName : map);
      return 'select' in mapped ? { ...mapped, select: mapSelect(mapped.select) } : mapped;
    };
    const items = branch.items.map((item) => ({ ...item, expression: map(item.expression) }));
    const from = branch.from.map((item) =>
      item.kind === 'subquery' ? { ...item, select: mapSelect(item.select) } : item,
    );
    return mapClauses({ ...branch, items, from }, map);
  };
  return mapSelect(root);
}

function isAmbiguous(name: string): boolean {
  return name !== name.toLowerCase() && Buffer.byteLength(name) <= TABLE_NAME_MAX;
}

function databasesOf(from: readonly FromItem[], session: Session): string[] {
  return from
    .flatMap((item) => (item.kind === 'table' ? [item] : tablesOf(item.select)))
    .flatMap(({ db = session.db }) => db ?? [])
    .filter((db) => !isSystemDatabase(db));
}
