/** The entry point of the grammar. */
import type { Explain, InsertSelect } from '../ast/admin.ts';
import type { ExplainBalance } from '../ast/operations.ts';
import type { CreateStored, ExplainChange, ExplainDrop, Statement } from '../ast/statement.ts';
import { insertSelectForm } from '../insert/insert-select.ts';
import { mayBeginStatement } from '../lexer/characters.ts';
import { invisibleCharacterError } from '../lexer/invisible.ts';
import { Keyword } from '../lexer/keyword.ts';
import { TokenKind } from '../lexer/token-kind.ts';
import { parseAlterAlert, parseCreateAlert, parseDropAlert } from './alert.ts';
import { parseAlterTable } from './alter-table.ts';
import * as cluster from './cluster.ts';
import { parseDelete, parseDropTables, parseUpdate } from './correction.ts';
import { Cursor } from './cursor.ts';
import type { ParseOptions } from './cursor.ts';
import * as database from './database.ts';
import * as feed from './feed.ts';
import { parseAlterInflow, parseDropInflow } from './inflow.ts';
import { atSubquery } from './lookahead.ts';
import { integerOf, parseName, parseTableName } from './name.ts';
import { parseExplainBalance, parseOperation, parseUndo } from './operations.ts';
import { expectedStatement, withObjectHint } from './other-dialects.ts';
import { parseGrant, parseRevoke } from './rights.ts';
import { parseAlterRollup, parseCreateRollup, parseDropRollup } from './rollup.ts';
import { parseSelectStatement } from './select.ts';
import { parseShow } from './show.ts';
import { parseAlterSource, parseClientId, parseCreateSource } from './source.ts';
import { parseCreateStream } from './stream.ts';
import * as table from './table.ts';
import { parseCreateIndex, parseDropIndex } from './tag-index.ts';
import * as token from './token.ts';
import * as transfer from './transfer.ts';
import * as user from './user.ts';
import { parseCreateView, parseDropView } from './view.ts';
import { parseDuplicateRule } from './duplicate-rule.ts';

/**
 * Parses one statement. A second statement after `;` is rejected, since it would not be executed.
 * Other trailing text, such as a client's stray quote, is ignored.
 *
 * `insert … values` and `import` are returned as a marker that spans the rest of the text;
 * `InsertParser` reads their rows from bytes.
 *
 * Throws TaosError 534 for a syntax error, 537 for an overlong statement, and in three places (see
 * docs/reference/grammar.md) the 512 or 866 that 2.1.2 returns for a form that its grammar accepts.
 */
export function parseStatement(sql: string, options: ParseOptions): Statement {
  const cursor = new Cursor(sql, options);
  try {
    return parseWhole(cursor, sql);
  } catch (error) {
    throw invisibleCharacterError(sql) ?? error;
  }
}

/** Parses all of `sql` from a new cursor. */
export function parseWhole(cursor: Cursor, sql: string): Statement {
  const isInsert = cursor.kind === Keyword.insert || cursor.kind === Keyword.import;
  const form = isInsert ? insertSelectForm(new TextEncoder().encode(sql)) : undefined;
  if (isInsert && form === undefined && !cursor.postgres)
    return { kind: 'insert', start: cursor.start, end: sql.length };
  const statement = isInsert
    ? parseInsertSelect(cursor, form === 'listedColumns')
    : parseOne(cursor);
  const isEnded = cursor.kind === TokenKind.SEMICOLON;
  while (cursor.optional(TokenKind.SEMICOLON));
  if (!isEnded && cursor.kind !== TokenKind.END) cursor.fail('the end of the statement');
  if (mayBeginStatement(sql.charCodeAt(cursor.start)))
    cursor.fail('one statement per request, nothing after its ;');
  const hidden = cursor.kind === TokenKind.ILLEGAL ? invisibleCharacterError(sql) : undefined;
  if (hidden !== undefined) throw hidden;
  return statement;
}

/** statement ::= union | create | alter | drop | show | use | describe | reset | kill | syncdb | check | flush | compact | explain | delete | grant | revoke | subscribe | recalculate | alterTransfer | restoreStatement | operation */
function parseOne(cursor: Cursor): Statement {
  switch (cursor.kind) {
    case Keyword.select:
    case TokenKind.LEFT_PAREN:
      return parseSelectStatement(cursor);
    case Keyword.create:
      return parseCreate(cursor);
    case Keyword.alter:
      return parseAlter(cursor);
    case Keyword.drop:
      return parseDrop(cursor);
    case Keyword.show:
      return parseShow(cursor);
    case Keyword.use:
      return database.parseUse(cursor);
    case Keyword.describe:
    case Keyword.desc:
      return table.parseDescribe(cursor);
    case Keyword.reset:
      return cluster.parseReset(cursor);
    case Keyword.kill:
      return cluster.parseKill(cursor);
    case Keyword.syncdb:
      return database.parseSyncDatabase(cursor);
    case Keyword.explain:
      return parseExplain(cursor);
    default:
      if (cursor.atWord('with') || (cursor.postgres && cursor.atKeyword('values')))
        return parseSelectStatement(cursor);
      if (cursor.atWord('pause') || cursor.atWord('resume')) return parsePauseOrResume(cursor);
      if (cursor.atWord('repair') || (cursor.atWord('check') && cursor.peek().word === 'pipe'))
        return transfer.parseCheckPipe(cursor);
      if (cursor.atWord('check')) return database.parseCheckDatabase(cursor);
      if (cursor.atWord('flush')) return database.parseFlushDatabase(cursor);
      if (cursor.atWord('compact')) return cluster.parseCompact(cursor);
      if (cursor.atWord('delete')) return parseDelete(cursor);
      if (cursor.atKeyword('update')) return parseUpdate(cursor);
      if (cursor.atWord('grant')) return parseGrant(cursor);
      if (cursor.atWord('revoke')) return parseRevoke(cursor);
      if (cursor.atWord('recalculate')) return feed.parseRecalculate(cursor);
      if (cursor.atWord('subscribe')) return feed.parseSubscribe(cursor);
      if (cursor.atWord('restore') && cursor.peek().word === 'statement')
        return parseRestoreStatement(cursor);
      return parseOperation(cursor) ?? cursor.fail(expectedStatement(cursor.text().toLowerCase()));
  }
}

/** pauseOrResume ::= alterAlert | alterInflow | alterTransfer */
function parsePauseOrResume(cursor: Cursor): Statement {
  const { word } = cursor.peek();
  if (word === 'alert') return parseAlterAlert(cursor);
  if (word === 'inflow') return parseAlterInflow(cursor);
  return transfer.parseAlterTransfer(cursor);
}

/** restoreStatement ::= 'restore' 'statement' ('owner' name)? ('created' INTEGER)? ('client' STRING)? 'as' create */
function parseRestoreStatement(cursor: Cursor): CreateStored {
  cursor.expectWord('restore');
  cursor.expectKeyword('statement');
  const owner = cursor.optionalWord('owner') ? parseName(cursor, 'a user name') : undefined;
  const created = cursor.optionalWord('created') ? integerOf(cursor.text()) : undefined;
  if (created !== undefined) cursor.expect(TokenKind.INTEGER, 'a time in ms since 1970');
  const client = cursor.optionalWord('client') ? parseClientId(cursor) : undefined;
  cursor.expectKeyword('as');
  const { start } = cursor;
  const statement = cursor.atKeyword('create') ? parseCreate(cursor) : undefined;
  if (statement === undefined || !isCreateStored(statement))
    return cursor.failAt(
      start,
      'the create statement of a continuous query, rollup, topic, alert, source, pipe or view',
    );
  return { ...statement, origin: { owner, created, client } };
}

/** Whether the cluster keeps the statement. */
export function isCreateStored(statement: Statement): statement is CreateStored {
  return [
    'createStream',
    'createRollup',
    'createTopic',
    'createAlert',
    'createSource',
    'createPipe',
    'createView',
  ].includes(statement.kind);
}

/** create ::= 'create' (table | stable | index | rollup | view | database | topic | stream | alert | source | pipe | user | account | dnode | token) */
function parseCreate(cursor: Cursor): Statement {
  const start = cursor.start;
  cursor.next();
  if (cursor.atKeyword('or') || cursor.atKeyword('view')) return parseCreateView(cursor, start);
  if (cursor.atWord('tsma') || cursor.atWord('recursive')) return parseCreateRollup(cursor, start);
  if (cursor.optionalWord('source')) return parseCreateSource(cursor, start);
  if (cursor.optionalWord('pipe')) return transfer.parseCreatePipe(cursor, start);
  if (cursor.optionalWord('index')) return parseCreateIndex(cursor, start);
  const { kind } = cursor;
  const isToken = cursor.atWord('token');
  const isAlert = cursor.atWord('alert');
  const word = cursor.text();
  cursor.next();
  if (isToken) return token.parseCreateToken(cursor, start);
  if (isAlert) return parseCreateAlert(cursor, start);
  switch (kind) {
    case Keyword.table:
      return table.parseCreateTable(cursor, start);
    case Keyword.stable:
      return table.parseCreateSupertable(cursor, start);
    case Keyword.database:
      return database.parseCreateDatabase(cursor, start);
    case Keyword.topic:
      return feed.parseCreateTopic(cursor, start);
    case Keyword.stream:
      return parseCreateStream(cursor, start);
    case Keyword.user:
      return user.parseCreateUser(cursor, start);
    case Keyword.account:
      return user.parseCreateAccount(cursor, start);
    case Keyword.dnode:
      return cluster.parseCreateDnode(cursor, start);
    default:
      return cursor.failAt(
        start,
        withObjectHint('create table, stable, view, database, topic, user, account or dnode', word),
      );
  }
}

/** alter ::= 'alter' (table | stable | rollup | source | database | topic | user | account | dnode | local | token) */
function parseAlter(cursor: Cursor): Statement {
  const start = cursor.start;
  cursor.next();
  if (cursor.optionalWord('tsma')) return parseAlterRollup(cursor, start);
  if (cursor.optionalWord('source')) return parseAlterSource(cursor, start);
  const { kind } = cursor;
  const isToken = cursor.atWord('token');
  cursor.next();
  if (isToken) return token.parseAlterToken(cursor, start);
  switch (kind) {
    case Keyword.table:
      return parseAlterTable(cursor, start, false);
    case Keyword.stable:
      return parseAlterTable(cursor, start, true);
    case Keyword.database:
      return database.parseAlterDatabase(cursor, start, false);
    case Keyword.topic:
      return database.parseAlterDatabase(cursor, start, true);
    case Keyword.user:
      return user.parseAlterUser(cursor, start);
    case Keyword.account:
      return user.parseAlterAccount(cursor, start);
    case Keyword.dnode:
      return cluster.parseAlterDnode(cursor, start);
    case Keyword.cluster:
      return cluster.parseAlterCluster(cursor, start);
    case Keyword.local:
      return cluster.parseAlterLocal(cursor, start);
    default:
      return cursor.failAt(
        start,
        'alter table, stable, database, topic, user, account, cluster, dnode or local',
      );
  }
}

/** drop ::= 'drop' (table | tables | stable | index | rollup | view | database | topic | consumer | stream | alert | source | pipe | user | account | dnode | vgroup | token) */
function parseDrop(cursor: Cursor): Statement {
  const start = cursor.start;
  cursor.next();
  if (cursor.optionalWord('tsma')) return parseDropRollup(cursor, start);
  if (cursor.optionalWord('inflow')) return parseDropInflow(cursor, start);
  if (cursor.optionalWord('index')) return parseDropIndex(cursor, start);
  const what = transfer.optionalTransferKind(cursor);
  if (what !== undefined) return transfer.parseDropTransfer(cursor, start, what);
  const { kind } = cursor;
  const isVgroup = cursor.atWord('vgroup');
  const isGroup = cursor.atWord('consumer');
  const isToken = cursor.atWord('token');
  const isAlert = cursor.atWord('alert');
  const word = cursor.text();
  cursor.next();
  if (isToken) return token.parseDropToken(cursor, start);
  if (isAlert) return parseDropAlert(cursor, start);
  if (isGroup) return feed.parseDropConsumerGroup(cursor, start);
  if (isVgroup) return cluster.parseDropVgroup(cursor, start);
  switch (kind) {
    case Keyword.table:
      return table.parseDropTable(cursor, start, false);
    case Keyword.tables:
      return parseDropTables(cursor, start);
    case Keyword.stable:
      return table.parseDropTable(cursor, start, true);
    case Keyword.view:
      return parseDropView(cursor, start);
    case Keyword.database:
      return database.parseDropDatabase(cursor, start);
    case Keyword.topic:
      return feed.parseDropTopic(cursor, start);
    case Keyword.stream:
      return feed.parseDropStream(cursor, start);
    case Keyword.user:
      return user.parseDropUser(cursor, start);
    case Keyword.account:
      return user.parseDropAccount(cursor, start);
    case Keyword.dnode:
      return cluster.parseDropDnode(cursor, start);
    default:
      return cursor.failAt(
        start,
        withObjectHint(
          'drop table, stable, view, database, topic, user, account, dnode or vgroup',
          word,
        ),
      );
  }
}

/** explain ::= 'explain' 'analyze'? union | 'explain' (delete | update | undo) | explainBalance | explainDrop */
function parseExplain(cursor: Cursor): Explain | ExplainBalance | ExplainChange | ExplainDrop {
  const start = cursor.start;
  cursor.next();
  if (cursor.atWord('balance')) return parseExplainBalance(cursor, start);
  if (cursor.atKeyword('drop')) return parseExplainDrop(cursor, start);
  if (cursor.atWord('delete') || cursor.atKeyword('update')) {
    const change = cursor.atWord('delete') ? parseDelete(cursor) : parseUpdate(cursor);
    return { kind: 'explainChange', change, start, end: change.end };
  }
  if (cursor.atWord('undo')) {
    const undoStart = cursor.start;
    cursor.next();
    const change = parseUndo(cursor, undoStart);
    return { kind: 'explainChange', change, start, end: change.end };
  }
  const analyze = cursor.atWord('analyze');
  if (analyze) cursor.next();
  const select = parseSelectStatement(cursor);
  return { kind: 'explain', analyze, select, start, end: cursor.previousEnd };
}

/** explainDrop ::= 'explain' 'drop' (table | tables | stable | view | database | user) */
function parseExplainDrop(cursor: Cursor, start: number): ExplainDrop | ExplainChange {
  const drop = parseDrop(cursor);
  if (drop.kind === 'dropTables')
    return { kind: 'explainChange', change: drop, start, end: drop.end };
  if (!isExplainableDrop(drop))
    return cursor.failAt(drop.start, 'drop table, stable, view, database or user');
  return { kind: 'explainDrop', drop, start, end: cursor.previousEnd };
}

/** Whether `explain` takes this drop. */
function isExplainableDrop(statement: Statement): statement is ExplainDrop['drop'] {
  return ['dropTable', 'dropView', 'dropDatabase', 'dropUser'].includes(statement.kind);
}

/** insertSelect ::= 'insert' rule 'into' tableName ('(' name (',' name)* ')')? union */
function parseInsertSelect(cursor: Cursor, hasColumns: boolean): InsertSelect {
  const start = cursor.start;
  cursor.next();
  const rule = parseDuplicateRule(cursor);
  cursor.expectKeyword('into');
  const name = parseTableName(cursor);
  const isListed = cursor.postgres
    ? cursor.kind === TokenKind.LEFT_PAREN && !atSubquery(cursor)
    : hasColumns;
  const columns = isListed
    ? cursor.listInParens((one) => parseName(one, 'a column name'))
    : undefined;
  const select = parseSelectStatement(cursor);
  return {
    kind: 'insertSelect',
    ...rule,
    table: name,
    columns,
    select,
    start,
    end: cursor.previousEnd,
  };
}
