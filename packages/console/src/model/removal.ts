/** Recognizes statements that drop or purge data, and writes the statements that undo a drop or make it final. Pure. */
import { firstTokens, nameOf } from './first-tokens.ts';
import { quoteName } from './quote.ts';

/** A database, supertable or table. */
export interface DataObject {
  readonly kind: 'database' | 'stable' | 'table';
  /** The database of a table; undefined for a database, and if the statement names none. */
  readonly db: string | undefined;
  readonly name: string;
}

/** A statement that must be confirmed. */
export interface Removal {
  readonly verb: 'drop' | 'purge';
  /** Undefined for `purge dropped`, and if the name cannot be read. */
  readonly object: DataObject | undefined;
}

const KINDS: ReadonlyMap<string, DataObject['kind']> = new Map([
  ['database', 'database'],
  ['stable', 'stable'],
  ['table', 'table'],
]);

function objectOf(kind: DataObject['kind'], tokens: readonly string[]): DataObject | undefined {
  const [first = '', dot, second = ''] = tokens;
  if (tokens.length === 3 && dot === '.' && kind !== 'database')
    return { kind, db: nameOf(first), name: nameOf(second) };
  if (tokens.length !== 1) return undefined;
  const name = nameOf(first);
  // One pair of quotes may enclose both names: 'd.t'.
  const at = kind === 'database' || first.startsWith('`') ? -1 : name.indexOf('.');
  return { kind, db: at < 0 ? undefined : name.slice(0, at), name: name.slice(at + 1) };
}

/** What a statement drops or purges; undefined for other statements, including drops of topics, users, tokens and dnodes. */
export function removalOf(sql: string): Removal | undefined {
  const tokens = firstTokens(sql).map(([token]) => token);
  const [verb, what = '', third, fourth] = tokens.map((token) => token.toLowerCase());
  const kind = KINDS.get(what);
  if (verb !== 'purge' && (verb !== 'drop' || kind === undefined)) return undefined;
  const ifExists = third === 'if' && fourth === 'exists';
  const object = kind === undefined ? undefined : objectOf(kind, tokens.slice(ifExists ? 4 : 2));
  return { verb, object };
}

/** `d.t`, for display. */
export function fullName({ db, name }: DataObject): string {
  return db === undefined ? name : `${db}.${name}`;
}

function objectSql({ kind, db, name }: DataObject): string {
  return `${kind} ${db === undefined ? '' : `${quoteName(db)}.`}${quoteName(name)}`;
}

/** Undoes the latest drop of that name. */
export function undropSql(object: DataObject, newName = object.name): string {
  const rename = newName === object.name ? '' : ` as ${quoteName(newName)}`;
  return `undrop ${objectSql(object)}${rename}`;
}

/** Makes all drops of that name final. */
export function purgeSql(object: DataObject): string {
  return `purge ${objectSql(object)}`;
}
