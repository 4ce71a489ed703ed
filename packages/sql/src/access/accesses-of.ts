import { ALL_DATABASES, type Access, type DuplicateRule } from '@tdnode/common';
import type { ShowWhat } from '../ast/admin.ts';
import type { TopicSource } from '../ast/feed.ts';
import type { TableName } from '../ast/name.ts';
import type { SelectStatement } from '../ast/query.ts';
import type { Statement } from '../ast/statement.ts';
import type { ChildTableEntry } from '../ast/table.ts';
import { tablesOf } from './tables-of.ts';

/** The lists that show the contents of one database. */
const LISTS_OF_DATABASE: ReadonlySet<ShowWhat> = new Set<ShowWhat>([
  'tables',
  'normal tables',
  'child tables',
  'stables',
  'alive',
  'comments',
  'indexes',
  'schema_locks',
  'table distributed',
  'tsmas',
  'ttls',
  'vgroups',
]);

type Named = Pick<TableName, 'db'>;

/**
 * The distinct databases of new tables and their supertables. One statement may create thousands of
 * tables.
 */
function databasesOf(entries: readonly ChildTableEntry[]): readonly Named[] {
  const databases = new Set<string | undefined>();
  for (const { table, stable: supertable } of entries) databases.add(table.db).add(supertable.db);
  return Array.from(databases, (db) => ({ db }));
}

/** The tables or the database that a topic reads. */
function tablesOfTopic(source: TopicSource): readonly Named[] {
  if (source.what === 'select') return tablesOf(source.select);
  return [source.what === 'stable' ? source.table : source];
}

/** The right that rows with this rule need. To replace stored values is more than to add some. */
export function rightToInsert(rule: DuplicateRule | undefined): 'insert' | 'write' {
  return rule === 'overwrite' ? 'write' : 'insert';
}

/** The same accesses, for what needs its rights on whole databases. */
function toWholeDatabases(accesses: readonly Access[]): Access[] {
  return accesses.map(({ db, right }) => ({ db, right }));
}

/* oxlint-disable max-lines-per-function -- one case for each statement */
/**
 * The database rights that a statement needs, which the caller checks before running it. `db` is
 * the database of unqualified names; a name without any database is rejected later.
 *
 * The switch is exhaustive, so a new kind of statement does not compile until its rights are
 * decided. An insert names its databases among its rows, and is checked through
 * `InsertContext.mayWrite`. An access may be `isPerTable` only if the statement looks its tables
 * up for its user, or if the mnode's `checkTables` has a rule for it.
 */
export function accessesOf(statement: Statement, db: string | undefined): readonly Access[] {
  const to = (right: Access['right'], ...tables: readonly Named[]): Access[] =>
    tables.flatMap((table) => {
      const name = table.db ?? db;
      return name === undefined ? [] : [{ db: name, right }];
    });
  const toEach: typeof to = (...need) =>
    to(...need).map((access) => ({ db: access.db, right: access.right, isPerTable: true }));
  // The rights of a table's `readers` are checked when it is looked up.
  const reads = (select: SelectStatement): Access[] =>
    toEach('read', ...tablesOf(select).filter(({ readers }) => readers === undefined));
  switch (statement.kind) {
    case 'select':
      return reads(statement);
    case 'explain':
      return reads(statement.select);
    case 'explainDrop':
      return toWholeDatabases(accessesOf(statement.drop, db));
    case 'explainChange':
      return accessesOf(statement.change, db);
    case 'delete':
    case 'update':
    case 'dropTables':
    case 'alterTable':
      return toEach('write', statement.table);
    case 'createStable':
    case 'createTable':
    case 'renameTable':
    case 'dropView':
    case 'createIndex':
      return to('write', statement.table);
    case 'dropIndex':
      return to('write', statement.index);
    case 'dropTable':
      return toEach(
        'write',
        ...Array.from(new Set(statement.entries.map(({ table }) => table.db)), (one) => ({
          db: one,
        })),
      );
    case 'showTags':
      return toEach(statement.items === undefined ? 'tags' : 'read', statement.table);
    case 'createChildTables':
      return toEach('insert', ...databasesOf(statement.entries));
    case 'flushDatabase':
    case 'compactDatabase':
      return to('write', { db: statement.name });
    case 'insertSelect':
      return [
        ...toEach(rightToInsert(statement.rule), statement.table),
        ...reads(statement.select),
      ];
    case 'createStream':
      return [...to('write', statement.table), ...toWholeDatabases(reads(statement.select))];
    case 'createView':
      return [...to('write', statement.table), ...reads(statement.select)];
    case 'createRollup':
      return [...to('read', statement.on), ...to('write', statement.on)];
    case 'alterRollup':
      if (statement.change.kind === 'keep') return to('write', statement.rollup);
      return [...to('read', statement.rollup), ...to('write', statement.rollup)];
    case 'dropRollup':
      return to('write', statement.rollup);
    case 'showCreateRollup':
      return toEach('any', statement.rollup);
    case 'createTopic': {
      const tables = tablesOfTopic(statement.source);
      return [...to('read', ...tables), ...to('write', ...tables)];
    }
    case 'subscribe': // a topic's database is checked at lookup
      return 'select' in statement.source ? reads(statement.source.select) : [];
    case 'showCreateView':
      return toEach('read', statement.table);
    case 'describe':
    case 'showCreateTable':
      return toEach('any', statement.table);
    case 'use':
    case 'showCreateDatabase':
      return toEach('any', { db: statement.name });
    case 'show':
      return LISTS_OF_DATABASE.has(statement.what) ? toEach('any', statement) : [];
    case 'createDatabase':
    case 'alterDatabase':
    case 'renameDatabase':
    case 'dropDatabase':
    case 'syncDatabase':
    case 'checkDatabase':
    case 'trimDatabase':
    case 'compactVnodes':
      return [{ db: ALL_DATABASES, right: 'write' }]; // managing databases needs write access to all of them
    case 'undrop':
    case 'purge': {
      const { object } = statement;
      const isTable = object !== undefined && object.what !== 'database';
      return to('write', isTable ? object : { db: ALL_DATABASES }); // the same right as for the drop
    }
    case 'explainBalance':
      return to('any', { db: statement.name ?? ALL_DATABASES });
    case 'undo':
    case 'purgeChange': // the change's database is checked at lookup
    case 'insert':
    case 'resetQueryCache':
      return [];
    // These check the user's privilege themselves: root may run them, and any user some of them for their own account.
    case 'alterAccount':
    case 'alterCluster':
    case 'alterDnode':
    case 'alterInflow':
    case 'alterLocal':
    case 'alterToken':
    case 'alterSource':
    case 'alterTransfer':
    case 'alterUser':
    case 'backup':
    case 'balanceDatabase':
    case 'checkPipe':
    case 'createAccount':
    case 'createAlert':
    case 'createDnode':
    case 'createPipe':
    case 'createSource':
    case 'createToken':
    case 'createUser':
    case 'dropAccount':
    case 'alterAlert':
    case 'dropAlert':
    case 'dropConsumerGroup':
    case 'dropDnode':
    case 'dropInflow':
    case 'dropStream':
    case 'dropToken':
    case 'dropTopic':
    case 'dropTransfer':
    case 'dropUser':
    case 'dropVgroup':
    case 'grant':
    case 'kill':
    case 'recalculate':
    case 'restore':
    case 'revoke':
    case 'showCreateUser':
    case 'splitVgroup':
    case 'verifyBackup':
      return [];
  }
}

/** The accesses that a continuous query needs at every run, given the database of its result table. */
export function accessesOfStream(
  select: SelectStatement,
  resultDb: string,
  sessionDb: string | undefined,
): Access[] {
  return [{ db: resultDb, right: 'write' }, ...toWholeDatabases(accessesOf(select, sessionDb))];
}
