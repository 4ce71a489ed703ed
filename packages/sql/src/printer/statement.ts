/**
 * The inverse of the parser: prints a tree as SQL that parses to the same tree, apart from spans.
 */
import type { InsertStatement, Statement } from '../ast/statement.ts';
import { printAdminStatement, printDatabaseStatement } from './admin.ts';
import { printAlertStatement } from './alert.ts';
import { printExpression, printSelect } from './expression.ts';
import { printFeedStatement } from './feed.ts';
import { printName, printTableName } from './name.ts';
import { printOperation } from './operations.ts';
import { printRollupStatement } from './rollup.ts';
import { printTableStatement } from './table.ts';
import { printIndexStatement } from './tag-index.ts';
import { printInflowStatement } from './inflow.ts';
import { printTransferStatement } from './transfer.ts';
import { printViewStatement } from './view.ts';

/* oxlint-disable max-lines-per-function -- one case for each statement */
/** A statement as SQL; `insert` cannot be printed, because its tree does not hold its rows. */
export function printStatement(statement: Exclude<Statement, InsertStatement>): string {
  switch (statement.kind) {
    case 'select':
      return printSelect(statement);
    case 'explain':
      return `explain ${statement.analyze ? 'analyze ' : ''}${printSelect(statement.select)}`;
    case 'explainDrop':
      return `explain ${printStatement(statement.drop)}`;
    case 'explainChange':
      return `explain ${printStatement(statement.change)}`;
    case 'insertSelect': {
      const { rule, table, columns, select } = statement;
      const or = rule === undefined ? '' : ` or ${rule === 'ignore' ? 'ignore' : 'replace'}`;
      const list = columns === undefined ? '' : ` (${columns.map(printName).join(', ')})`;
      return `insert${or} into ${printTableName(table)}${list} ${printSelect(select)}`;
    }
    case 'delete':
      return `delete from ${printTableName(statement.table)} where ${printExpression(statement.where)}`;
    case 'dropTables':
      return `drop tables from ${printTableName(statement.table)} where ${printExpression(statement.where)}`;
    case 'update': {
      const { table, assignments, where } = statement;
      const list = assignments.map(
        ({ name, expression }) => `${printName(name)} = ${printExpression(expression)}`,
      );
      return `update ${printTableName(table)} set ${list.join(', ')} where ${printExpression(where)}`;
    }
    case 'createStable':
    case 'createTable':
    case 'createChildTables':
    case 'createStream':
    case 'dropTable':
    case 'alterTable':
    case 'showTags':
    case 'describe':
      return printTableStatement(statement);
    case 'createDatabase':
    case 'alterDatabase':
    case 'dropDatabase':
    case 'use':
    case 'syncDatabase':
    case 'flushDatabase':
    case 'compactDatabase':
    case 'checkDatabase':
      return printDatabaseStatement(statement);
    case 'renameDatabase':
    case 'renameTable':
    case 'undrop':
    case 'undo':
    case 'purge':
    case 'purgeChange':
    case 'backup':
    case 'verifyBackup':
    case 'restore':
    case 'splitVgroup':
    case 'balanceDatabase':
    case 'explainBalance':
    case 'trimDatabase':
      return printOperation(statement);
    case 'createIndex':
    case 'dropIndex':
      return printIndexStatement(statement);
    case 'createTopic':
    case 'dropTopic':
    case 'dropConsumerGroup':
    case 'dropStream':
    case 'recalculate':
    case 'subscribe':
      return printFeedStatement(statement);
    case 'createView':
    case 'dropView':
    case 'showCreateView':
      return printViewStatement(statement);
    case 'createRollup':
    case 'alterRollup':
    case 'dropRollup':
    case 'showCreateRollup':
      return printRollupStatement(statement);
    case 'createAlert':
    case 'alterAlert':
    case 'dropAlert':
      return printAlertStatement(statement);
    case 'createSource':
    case 'createPipe':
    case 'alterSource':
    case 'alterTransfer':
    case 'dropTransfer':
    case 'checkPipe':
      return printTransferStatement(statement);
    case 'alterInflow':
    case 'dropInflow':
      return printInflowStatement(statement);
    case 'alterAccount':
    case 'alterCluster':
    case 'alterDnode':
    case 'alterLocal':
    case 'alterToken':
    case 'alterUser':
    case 'compactVnodes':
    case 'createAccount':
    case 'createDnode':
    case 'createToken':
    case 'createUser':
    case 'dropAccount':
    case 'dropDnode':
    case 'dropToken':
    case 'dropUser':
    case 'dropVgroup':
    case 'grant':
    case 'kill':
    case 'resetQueryCache':
    case 'revoke':
    case 'show':
    case 'showCreateDatabase':
    case 'showCreateTable':
    case 'showCreateUser':
      return printAdminStatement(statement);
  }
}
