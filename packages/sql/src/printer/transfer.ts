import type * as ast from '../ast/transfer.ts';
import { quoteEscaped } from '../lexer/quoted.ts';
import { printName, printTableName } from './name.ts';
import { printOrigin } from './origin.ts';
import { printAlterSource, printCreateSource } from './source.ts';

const REPAIR_CLAUSES = { overwrite: '', mirror: ' with deletes', refill: ' from target' };

/** SQL of a statement on a source or a pipe. */
export function printTransferStatement(statement: ast.TransferStatement): string {
  const name = printName(statement.name);
  switch (statement.kind) {
    case 'createSource':
      return printCreateSource(statement);
    case 'alterSource':
      return printAlterSource(statement);
    case 'createPipe':
      return printCreatePipe(statement);
    case 'checkPipe':
      if (statement.repair === undefined) return `check pipe ${name}`;
      return `repair pipe ${name}${REPAIR_CLAUSES[statement.repair]}`;
    case 'alterTransfer':
      return `${statement.isPaused ? 'pause' : 'resume'} ${statement.what} ${name}`;
    case 'dropTransfer':
      return `drop ${statement.what} ${statement.ifExists ? 'if exists ' : ''}${name}${statement.keepsSession ? ' keep session' : ''}`;
  }
}

/** The clauses `tag` and `prefix`, each after a space. */
export function printPipeNaming({ tag, prefix }: Pick<ast.CreatePipe, 'tag' | 'prefix'>): string {
  return [
    tag === undefined ? '' : ` tag ${printName(tag.name)} ${quoteEscaped(tag.value)}`,
    prefix === undefined ? '' : ` prefix ${quoteEscaped(prefix)}`,
  ].join('');
}

function printCreatePipe(statement: ast.CreatePipe): string {
  const { ifNotExists, name, source, target, targetDb, rateKiB } = statement;
  const copied = source.what === 'stable' ? printTableName(source.table) : printName(source.db);
  return [
    printOrigin(statement.origin),
    `create pipe ${ifNotExists ? 'if not exists ' : ''}${printName(name)}`,
    ` from ${source.what} ${copied} to ${printName(target)}`,
    targetDb === undefined ? '' : `.${printName(targetDb)}`,
    printPipeNaming(statement),
    statement.withDeletes ? ' with deletes' : '',
    rateKiB === undefined ? '' : ` rate ${rateKiB}`,
  ].join('');
}
