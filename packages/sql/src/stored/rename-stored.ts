import type { TableName } from '../ast/name.ts';
import { objectsIn } from '../ast/objects-in.ts';
import type { ColumnReference, FromTable, Star } from '../ast/query.ts';
import type { CreatePipe } from '../ast/transfer.ts';
import { printName, printTableName } from '../printer/name.ts';
import { printStatement } from '../printer/statement.ts';
import { parseStored, type StoredText } from './parse-stored.ts';
import { replaceSpans } from './replace-spans.ts';

/** Gives the new name of a database or, with `table`, of one of its tables. */
export type Renamer = (db: string, table?: string) => string;

type NamingNode = FromTable | TableName | ColumnReference | Star;

/**
 * Returns the text of a stored statement for renamed databases and tables. Only those names are
 * replaced, because a result without an alias is named after its text. Throws TaosError.
 */
export function renameStored(stored: StoredText, rename: Renamer): string {
  const statement = parseStored(stored);
  if (statement.kind === 'createTopic' && statement.source.what === 'database') {
    const db = rename(statement.source.db);
    if (db === statement.source.db) return stored.sql;
    return printStatement({ ...statement, source: { what: 'database', db } });
  }
  if (statement.kind === 'createPipe') return renamePipe(statement, stored, rename);
  const objects = [...objectsIn(statement)];
  const nodes = objects.filter(isNaming);
  const qualifiers = new Set(nodes.map((node) => ('table' in node ? node.table : undefined)));
  const inUse = new Set(nodes.map((node) => (node.kind === 'table' ? node.name : undefined)));
  for (const object of objects)
    if ('alias' in object) inUse.add(object.alias as string | undefined);
  const hasFrom = nodes.some(({ kind }) => kind === 'table');
  const moved = (db: string | undefined, name: string): string | undefined => {
    const own = db ?? stored.sessionDb ?? '';
    const to = { db: rename(own), name: rename(own, name) };
    return to.db === own && to.name === name ? undefined : printTableName(to);
  };
  const textOf = (node: NamingNode): string | undefined => {
    if (node.kind === 'tableName') return moved(node.db, node.name);
    if (node.kind === 'table') {
      const name = moved(node.db, node.name);
      // The old name becomes an alias, so that qualified columns keep their text and their table.
      const newName = rename(node.db ?? stored.sessionDb ?? '', node.name);
      const needsAlias = qualifiers.has(node.name) || (newName !== node.name && inUse.has(newName));
      const alias = node.alias ?? (needsAlias ? node.name : undefined);
      return name && alias !== undefined ? `${name} as ${printName(alias)}` : name;
    }
    if (node.table === undefined) return undefined;
    const column = node.kind === 'star' ? '*' : printName(node.name);
    if (node.db !== undefined && hasFrom)
      return moved(node.db, node.table) && `${printName(node.table)}.${column}`;
    // `stable s where …` and `no data from s where …` have one table, which takes no alias.
    const [only] = hasFrom ? [] : nodes.filter((one) => one.kind === 'tableName');
    return only && moved(only.db, only.name) && column;
  };
  return replaceSpans(stored.sql, nodes, textOf);
}

/** The database in the target keeps its name. */
function renamePipe(pipe: CreatePipe, { sql, sessionDb }: StoredText, rename: Renamer): string {
  const table = pipe.source.what === 'stable' ? pipe.source.table : undefined;
  const oldDb = pipe.source.what === 'database' ? pipe.source.db : (table?.db ?? sessionDb ?? '');
  const db = rename(oldDb);
  const moved = table && { ...table, db, name: rename(oldDb, table.name) };
  if (db === oldDb && moved?.name === table?.name) return sql;
  return printStatement({
    ...pipe,
    source: moved === undefined ? { what: 'database', db } : { what: 'stable', table: moved },
    targetDb: pipe.targetDb ?? oldDb,
  });
}

function isNaming(node: object): node is NamingNode {
  return 'kind' in node && ['table', 'tableName', 'column', 'star'].includes(String(node.kind));
}
