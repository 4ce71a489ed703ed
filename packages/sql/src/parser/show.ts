/** Productions for SHOW. */
import { traitsOf } from '@tdnode/common';
import type * as ast from '../ast/admin.ts';
import type { TableName } from '../ast/name.ts';
import type { ShowCreateRollup } from '../ast/rollup.ts';
import type { ShowTags } from '../ast/table.ts';
import type { ShowCreateView } from '../ast/view.ts';
import { Keyword } from '../lexer/keyword.ts';
import { TokenKind } from '../lexer/token-kind.ts';
import type { Cursor } from './cursor.ts';
import { parseName, parseTableName, parseWord } from './name.ts';

const kinds = [
  'accounts',
  'connections',
  'databases',
  'dnodes',
  'grants',
  'mnodes',
  'modules',
  'queries',
  'scores',
  'stables',
  'streams',
  'tables',
  'topics',
  'users',
  'variables',
  'vgroups',
  'vnodes',
] as const satisfies readonly ast.ShowWhat[];
const showByKind: ReadonlyMap<number, ast.ShowWhat> = new Map(
  kinds.map((what) => [Keyword[what], what]),
);

/** Lists whose names are not keywords. */
const unreserved = [
  'alerts',
  'backups',
  'comments',
  'indexes',
  'ttls',
  'schema_locks',
  'consumers',
  'dropped',
  'jobs',
  'pipes',
  'inflows',
  'sizes',
  'sources',
  'statements',
  'subscriptions',
  'tokens',
  'tsmas',
] as const;

/** The lists of dialect 3.3 that are one word. */
const recorded = [
  'alive',
  'anodes',
  'apps',
  'functions',
  'licences',
  'qnodes',
  'snodes',
  'transactions',
] as const satisfies readonly ast.RecordedList[];

const LISTS = 'tables, stables, databases, dnodes, queries or another list';

type ShowStatement =
  | ShowTags
  | ShowCreateView
  | ShowCreateRollup
  | ast.Show
  | ast.ShowCreateDatabase
  | ast.ShowCreateTable
  | ast.ShowCreateUser;

/**
 * show ::= 'show' (create | user | tags | (name '.')? ('comments' | 'schema_locks' | 'tsmas' | 'ttls') | 'cluster'
 * ('alive' | 'balance' | 'disks' | 'dnodes' | 'maintenance' word? | 'moves' | 'risks' | 'space' | 'streams' | 'vnodes' | 'zones')? | 'alerts'
 * | 'alert' 'states' | 'backups' | 'consumers' | 'dropped' | 'jobs' INTEGER? | 'pipes' | privileges | 'sources'
 * | 'statements' | 'subscriptions' | 'tokens' | 'users' 'full' | tablesOfKind | what | (name '.')?
 * ofDatabase | indexes | recordedList)
 */
export function parseShow(cursor: Cursor): ShowStatement {
  const start = cursor.start;
  cursor.expectKeyword('show');
  if (cursor.optionalKeyword('create')) return parseShowCreate(cursor, start);
  const recordedList = traitsOf(cursor.dialect).hasRecordedCatalog
    ? optionalRecordedList(cursor, start)
    : undefined;
  if (recordedList !== undefined) return recordedList;
  if (cursor.atKeyword('local') && cursor.peek().kind === Keyword.variables)
    cursor.failAt(start, 'show variables');
  if (cursor.atWord('indexes') && cursor.peek().kind === Keyword.from) {
    cursor.next();
    return showOfTable(cursor, start, 'indexes', parseFromTable(cursor));
  }
  if (cursor.optionalKeyword('user')) return parseShowUser(cursor, start);
  if (cursor.atKeyword('tags') || cursor.atKeyword('table')) return parseShowTags(cursor, start);
  let db: string | undefined;
  if (cursor.atName()) {
    const from = cursor.start;
    db = parseName(cursor);
    if (db === 'views' && cursor.kind !== TokenKind.DOT)
      return parseViews(cursor, start, undefined);
    if (db === 'cluster' && cursor.kind !== TokenKind.DOT) return parseShowCluster(cursor, start);
    if ((db === 'normal' || db === 'child') && cursor.kind !== TokenKind.DOT)
      return parseTablesOfKind(cursor, start, `${db} tables`);
    if (db === 'privileges' && cursor.kind !== TokenKind.DOT) return parsePrivileges(cursor, start);
    if (db === 'alert' && cursor.kind !== TokenKind.DOT) {
      cursor.expectWord('states');
      return plainShow(cursor, start, 'alert states');
    }
    const list = cursor.kind === TokenKind.DOT ? undefined : unreserved.find((word) => word === db);
    if (list !== undefined) {
      const argument =
        list === 'jobs' && cursor.kind === TokenKind.INTEGER ? parseWord(cursor) : undefined;
      return { ...plainShow(cursor, start, list), argument };
    }
    if (!cursor.optional(TokenKind.DOT)) cursor.failAt(from, LISTS);
  }
  if (cursor.atWord('views')) {
    cursor.next();
    return parseViews(cursor, start, db);
  }
  for (const list of ['comments', 'indexes', 'schema_locks', 'tsmas', 'ttls'] as const)
    if (cursor.optionalWord(list)) return { ...plainShow(cursor, start, list), db };
  if (traitsOf(cursor.dialect).hasRecordedCatalog && cursor.optionalWord('alive'))
    return { ...plainShow(cursor, start, 'alive'), db };
  const what = showByKind.get(cursor.kind);
  if (what === undefined) return cursor.fail(LISTS);
  if (db !== undefined && !belongsToDatabase(what)) cursor.fail('tables, stables or vgroups');
  cursor.next();
  if (what === 'users' && cursor.text().toLowerCase() === 'full') {
    cursor.next();
    return plainShow(cursor, start, 'users full');
  }
  if (db === undefined && belongsToDatabase(what) && cursor.optionalKeyword('from'))
    db = parseName(cursor, 'a database name');
  const like = parseLike(cursor, what);
  const isBare = cursor.kind !== TokenKind.STRING;
  const isTable = what === 'vgroups' && cursor.atName();
  const table = isTable ? parseName(cursor, 'a table name') : undefined;
  const isEndPoint = what === 'vnodes' && isBare && cursor.atName();
  const argument = isEndPoint ? parseWord(cursor) : undefined;
  return { kind: 'show', what, db, like, table, argument, start, end: cursor.previousEnd };
}

/**
 * recordedList ::= one word | 'system' 'databases' | 'table' 'distributed' tableName | ('local' |
 * 'cluster')? 'variables' ('like' pattern)?
 */
function optionalRecordedList(cursor: Cursor, start: number): ast.Show | undefined {
  const word = cursor.text().toLowerCase();
  const next = cursor.peek();
  const isScope = (word === 'local' || word === 'cluster') && next.kind === Keyword.variables;
  if (isScope) cursor.next();
  if (cursor.optionalKeyword('variables')) {
    const like = parseLike(cursor, 'tables');
    return { ...plainShow(cursor, start, 'variables'), like };
  }
  if (word === 'table' && next.word === 'distributed') {
    cursor.next();
    cursor.next();
    return showOfTable(cursor, start, 'table distributed', parseTableName(cursor));
  }
  if (word === 'system' && next.kind === Keyword.databases) {
    cursor.next();
    cursor.next();
    return plainShow(cursor, start, 'system databases');
  }
  const list = next.kind === TokenKind.DOT ? undefined : recorded.find((one) => one === word);
  if (list === undefined) return undefined;
  cursor.next();
  return plainShow(cursor, start, list);
}

function showOfTable(
  cursor: Cursor,
  start: number,
  what: ast.ShowWhat,
  { db, name }: TableName,
): ast.Show {
  return { ...plainShow(cursor, start, what), db, table: name };
}

/** fromTable ::= 'from' (tableName | name 'from' name) */
function parseFromTable(cursor: Cursor): TableName {
  cursor.expectKeyword('from');
  const table = parseTableName(cursor);
  if (table.db !== undefined || !cursor.optionalKeyword('from')) return table;
  return { ...table, db: parseName(cursor, 'a database name') };
}

/** tags ::= ('tags' | 'table' 'tags' (item (',' item)*)?) fromTable */
function parseShowTags(cursor: Cursor, start: number): ShowTags {
  const isPerTable = cursor.optionalKeyword('table');
  if (cursor.atWord('distributed'))
    cursor.fail('tags (for disk use, select from information_schema.ins_stable_disk_usage)');
  cursor.expect(Keyword.tags, 'tags (or write show tables)');
  let items: ShowTags['items'];
  if (isPerTable) items = cursor.atKeyword('from') ? [] : cursor.list(parseTagItem);
  const table = parseFromTable(cursor);
  return { kind: 'showTags', table, items, start, end: cursor.previousEnd };
}

/** item ::= name ('as'? name)? */
function parseTagItem(cursor: Cursor): NonNullable<ShowTags['items']>[number] {
  const name = parseName(cursor, 'a tag name');
  const hasAlias = cursor.optionalKeyword('as') || cursor.atName();
  return { name, alias: hasAlias ? parseName(cursor, 'an alias') : undefined };
}

/** tablesOfKind ::= ('normal' | 'child') (name '.')? 'tables' ('like' pattern)? */
function parseTablesOfKind(cursor: Cursor, start: number, what: ast.ShowWhat): ast.Show {
  const db = cursor.atName() ? parseName(cursor) : undefined;
  if (db !== undefined) cursor.expect(TokenKind.DOT, 'a dot and tables');
  cursor.expectKeyword('tables');
  const like = parseLike(cursor, 'tables');
  return { ...plainShow(cursor, start, what), db, like };
}

/** views ::= 'views' ('like' pattern)? */
function parseViews(cursor: Cursor, start: number, db: string | undefined): ast.Show {
  const like = parseLike(cursor, 'tables');
  return { ...plainShow(cursor, start, 'views'), db, like };
}

/**
 * `cluster`, `tokens` and `views` are not reserved, so databases and tables may have these names.
 */
function parseShowCluster(cursor: Cursor, start: number): ast.Show {
  if (cursor.kind === TokenKind.END || cursor.kind === TokenKind.SEMICOLON)
    return plainShow(cursor, start, 'cluster');
  for (const word of ['alive', 'balance', 'disks', 'moves', 'risks', 'space', 'zones'] as const) {
    if (!cursor.atWord(word)) continue;
    cursor.next();
    return plainShow(cursor, start, `cluster ${word}`);
  }
  if (cursor.atWord('maintenance')) {
    cursor.next();
    const argument = cursor.atName() ? parseWord(cursor) : undefined;
    return { ...plainShow(cursor, start, 'cluster maintenance'), argument };
  }
  if (cursor.atWord('settings') || cursor.kind === Keyword.variables) {
    cursor.next();
    return plainShow(cursor, start, 'cluster settings');
  }
  if (cursor.optionalKeyword('streams')) return plainShow(cursor, start, 'cluster streams');
  const what = cursor.optionalKeyword('dnodes') ? 'cluster dnodes' : 'cluster vnodes';
  if (what === 'cluster vnodes') cursor.expectKeyword('vnodes');
  return plainShow(cursor, start, what);
}

/**
 * user ::= 'user' ('privileges' | 'usage' | 'databases') — only dialect 3.3 lists system databases, so in
 * others the last is `show databases`
 */
function parseShowUser(cursor: Cursor, start: number): ast.Show {
  if (cursor.optionalKeyword('databases')) {
    const show = plainShow(cursor, start, 'databases');
    return traitsOf(cursor.dialect).hasRecordedCatalog ? { ...show, omitsSystem: true } : show;
  }
  if (cursor.optionalWord('usage')) return plainShow(cursor, start, 'user usage');
  cursor.expectWord('privileges');
  return plainShow(cursor, start, 'user privileges');
}

/** privileges ::= 'privileges' ('for' name)? */
function parsePrivileges(cursor: Cursor, start: number): ast.Show {
  if (!cursor.optionalKeyword('for')) return plainShow(cursor, start, 'privileges');
  const { start: from, end } = cursor;
  const text = parseName(cursor, 'a user name');
  const argument = { kind: 'word', text, quoted: false, start: from, end } as const;
  return { ...plainShow(cursor, start, 'privileges'), argument };
}

/** A `show` without database, pattern or argument. */
function plainShow(cursor: Cursor, start: number, what: ast.ShowWhat): ast.Show {
  const nothing = { db: undefined, like: undefined, table: undefined, argument: undefined };
  return { kind: 'show', what, ...nothing, start, end: cursor.previousEnd };
}

function belongsToDatabase(what: ast.ShowWhat): boolean {
  return what === 'tables' || what === 'stables' || what === 'vgroups';
}

/** ofDatabase ::= ('tables' | 'stables') ('from' name)? ('like' pattern)? | 'vgroups' name? | 'vnodes' (bare word)? */
function parseLike(cursor: Cursor, what: ast.ShowWhat): ast.Show['like'] {
  if (what !== 'tables' && what !== 'stables') return undefined;
  return cursor.optionalKeyword('like') ? parseWord(cursor, 'a pattern') : undefined;
}

/** create ::= 'create' (('database' | 'user') name | ('table' | 'stable' | 'tsma' | 'view') tableName) */
function parseShowCreate(cursor: Cursor, start: number): ShowStatement {
  if (cursor.optionalKeyword('database')) {
    const name = parseName(cursor, 'a database name');
    return { kind: 'showCreateDatabase', name, start, end: cursor.previousEnd };
  }
  if (cursor.optionalKeyword('user')) {
    const name = parseName(cursor, 'a user name');
    return { kind: 'showCreateUser', name, start, end: cursor.previousEnd };
  }
  if (cursor.optionalKeyword('view')) {
    const table = parseTableName(cursor);
    return { kind: 'showCreateView', table, start, end: cursor.previousEnd };
  }
  if (cursor.optionalWord('tsma')) {
    const rollup = parseTableName(cursor);
    return { kind: 'showCreateRollup', rollup, start, end: cursor.previousEnd };
  }
  const supertable = cursor.optionalKeyword('stable');
  if (!supertable) cursor.expect(Keyword.table, 'database, user, table, stable or view');
  const table = parseTableName(cursor);
  return {
    kind: 'showCreateTable',
    isSupertable: supertable,
    table,
    start,
    end: cursor.previousEnd,
  };
}
