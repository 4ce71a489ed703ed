/** Rename, undrop, undo, backup, restore, split and balance as SQL. */
import type * as ast from '../ast/operations.ts';
import { printLiteral, printName, printTableName } from './name.ts';

/** SQL of one of these statements. */
export function printOperation(statement: ast.OperationStatement): string {
  switch (statement.kind) {
    case 'renameTable': {
      const { isSupertable, table, newName } = statement;
      return `alter ${isSupertable ? 'stable' : 'table'} ${printTableName(table)} rename to ${printTableName(newName)}`;
    }
    case 'renameDatabase':
      return `alter database ${printName(statement.name)} rename to ${printName(statement.newName)}`;
    case 'trimDatabase':
      return `trim database ${printName(statement.name)}`;
    case 'undrop': {
      const { object, newName } = statement;
      return `undrop ${printObject(object)}${newName === undefined ? '' : ` as ${printName(newName)}`}`;
    }
    case 'undo': {
      const { id, into, newName } = statement;
      if (into !== undefined) return `undo ${id} into ${printTableName(into)}`;
      return newName === undefined ? `undo ${id}` : `undo ${id} as ${printName(newName)}`;
    }
    case 'purgeChange':
      return `purge change ${statement.id}`;
    case 'purge':
      return `purge ${statement.object === undefined ? 'dropped' : printObject(statement.object)}`;
    case 'explainBalance':
      return `explain balance${statement.name === undefined ? '' : ` database ${printName(statement.name)}`}`;
    case 'backup':
    case 'balanceDatabase':
    case 'restore':
    case 'splitVgroup':
    case 'verifyBackup':
      return `${printJob(statement)}${statement.isAsync ? ' async' : ''}`;
  }
}

function printJob(statement: ast.JobStatement): string {
  switch (statement.kind) {
    case 'backup':
      return `backup ${statement.db === undefined ? 'cluster' : `database ${printName(statement.db)}`}`;
    case 'verifyBackup':
      return `verify backup${printBackupId('', statement)}`;
    case 'restore': {
      const { object, newName, until, keep } = statement;
      const renamed = newName === undefined ? '' : ` as ${printTableName(newName)}`;
      const time = until === undefined ? '' : ` until ${printLiteral(until)}`;
      const grants = statement.withGrants ? ' with grants' : '';
      return `restore ${printRestored(object)}${renamed}${printBackupId(' from', statement)}${time}${keep === undefined ? '' : ` keep ${keep}`}${grants}`;
    }
    case 'splitVgroup':
      return `split vgroup ${statement.vgId}`;
    case 'balanceDatabase':
      return `balance database ${printName(statement.name)}`;
  }
}

function printRestored(object: ast.Restore['object']): string {
  if (object === undefined) return 'cluster';
  if (object.what === 'users') return 'users';
  return object.what === 'vgroup' ? `vgroup ${object.vgId}` : printObject(object);
}

function printObject(object: ast.DataObject): string {
  return `${object.what} ${object.what === 'database' ? printName(object.name) : printTableName(object)}`;
}

function printBackupId(prefix: string, { backupId: text }: ast.Restore | ast.VerifyBackup): string {
  if (text === undefined) return '';
  return `${prefix} ${printLiteral({ form: 'string', text })}`;
}
