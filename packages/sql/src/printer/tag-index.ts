import type { IndexStatement } from '../ast/tag-index.ts';
import { printName, printTableName } from './name.ts';

/** SQL of `create index` or `drop index`. */
export function printIndexStatement(statement: IndexStatement): string {
  if (statement.kind === 'dropIndex')
    return `drop index ${statement.ifExists ? 'if exists ' : ''}${printTableName(statement.index)}`;
  const { ifNotExists, name, table, tag } = statement;
  const target = `${printTableName(table)} (${printName(tag)})`;
  return `create index ${ifNotExists ? 'if not exists ' : ''}${printName(name)} on ${target}`;
}
