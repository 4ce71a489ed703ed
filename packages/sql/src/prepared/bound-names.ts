/** Finds the table that a bound string names. */
import { TABLE_NAME_MAX } from '@tdnode/common';
import type { TableName } from '../ast/name.ts';
import { isIdentifier } from '../lexer/identifier.ts';
import { dequoteName } from '../lexer/quoted.ts';

type Name = Pick<TableName, 'db' | 'name'>;

/** Says which names exist, with exactly that spelling. */
export interface NameCatalog {
  hasDatabase(name: string): Promise<boolean>;
  /** Those of the names that are tables, supertables or views. Empty if there is no such database. */
  tablesAmong(db: string, names: readonly string[]): Promise<ReadonlySet<string>>;
}

/** A string in the place of a table's name. */
export interface BoundName {
  readonly text: string;
  /** The database of an unqualified name. */
  readonly db: string | undefined;
  /** The statement has named that database, so the string cannot. */
  readonly isQualified?: boolean;
}

/** Whether a string could be a name that SQL would not read as it is, without backquotes. */
export function mayBeExactName(text: string): boolean {
  return !/^[a-z\d_]*$|\p{Cc}/u.test(text) && Buffer.byteLength(text) <= 2 * TABLE_NAME_MAX;
}

/**
 * For each string, the table that has exactly this name, if there is one. `db.t` is first taken as one
 * name, and then as two.
 */
export async function findExactTables(
  bound: readonly BoundName[],
  catalog: NameCatalog,
): Promise<(Name | undefined)[]> {
  const candidates = bound.map(candidatesOf);
  const namesByDb = new Map<string, Set<string>>();
  for (const { db, name } of candidates.flat())
    namesByDb.set(db, (namesByDb.get(db) ?? new Set<string>()).add(name));
  const existing = new Map<string, ReadonlySet<string>>();
  for (const [db, names] of namesByDb) existing.set(db, await catalog.tablesAmong(db, [...names]));
  return candidates.map((some) => some.find(({ db, name }) => existing.get(db)!.has(name)));
}

function candidatesOf({ text, db, isQualified }: BoundName): { db: string; name: string }[] {
  if (!mayBeExactName(text)) return [];
  const candidates = db === undefined ? [] : [{ db, name: text }];
  const dot = isQualified === true ? -1 : text.indexOf('.');
  if (dot > 0 && dot < text.length - 1) {
    const [first, name] = [text.slice(0, dot), text.slice(dot + 1)];
    candidates.push(
      { db: first, name },
      { db: first, name: name.toLowerCase() },
      { db: first.toLowerCase(), name },
    );
  }
  return candidates.filter((one) => isShortName(one.db) && isShortName(one.name));
}

/** Whether a name is short enough to exist, and so to be looked up. */
export function isShortName(name: string): boolean {
  return Buffer.byteLength(name) <= TABLE_NAME_MAX;
}

/**
 * Parses a table name that a client binds: `t` or `db.t`, with either part optionally in
 * backquotes. Identifiers are lower-cased as in a statement; anything else is taken literally.
 */
export function boundTableName(text: string): Name {
  const [, db, name] = /^(?:((?:`[^`]*`)+|\w+)\.)?((?:`[^`]*`)+|\w+)$/u.exec(text) ?? [];
  if (name === undefined || name === '``' || db === '``') return { db: undefined, name: text };
  return { db: db === undefined ? undefined : normalizeName(db), name: normalizeName(name) };
}

function normalizeName(name: string): string {
  if (name.startsWith('`')) return dequoteName(name);
  return isIdentifier(name) ? name.toLowerCase() : name;
}
