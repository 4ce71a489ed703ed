/** Prints statements on tables and supertables. */
import type { TableName } from '../ast/name.ts';
import type * as ast from '../ast/table.ts';
import type { TableStatement } from '../ast/statement.ts';
import {
  printColumns,
  printDefined,
  printHints,
  printLiteral,
  printName,
  printTableName,
} from './name.ts';
import { printOrigin } from './origin.ts';
import { printSelect } from './expression.ts';

interface NewTable {
  readonly ifNotExists?: boolean;
  readonly table: Pick<TableName, 'db' | 'name'>;
}

/** SQL of a statement about tables. */
export function printTableStatement(statement: TableStatement): string {
  switch (statement.kind) {
    case 'createStable': {
      const { columns, tags } = statement;
      return `create stable ${printNew(statement)} (${printColumns(columns)}) tags (${printColumns(tags)})${printTableOptions(statement)}`;
    }
    case 'createTable':
      return `create table ${printNew(statement)} (${printColumns(statement.columns)})${printTableOptions(statement)}`;
    case 'createChildTables':
      return `create table ${statement.entries.map(printEntry).join(' ')}`;
    case 'createStream':
      return `${printStreamHead(statement)} as ${printSelect(statement.select)}`;
    case 'dropTable': {
      const entries = statement.entries.map(
        ({ ifExists, table }) => `${ifExists ? 'if exists ' : ''}${printTableName(table)}`,
      );
      return `drop ${tableOrSupertable(statement)} ${entries.join(', ')}`;
    }
    case 'alterTable': {
      const action = printAction(statement.action);
      return `alter ${tableOrSupertable(statement)} ${printTableName(statement.table)} ${action}`;
    }
    case 'showTags': {
      const { table, items } = statement;
      const list = items?.map(
        ({ name, alias }) =>
          ` ${printName(name)}${alias === undefined ? '' : ` as ${printName(alias)}`}`,
      );
      return `show ${list === undefined ? 'tags' : `table tags${list.join(',')}`} from ${printTableName(table)}`;
    }
    case 'describe':
      return `describe ${printTableName(statement.table)}`;
  }
}

function tableOrSupertable({
  isSupertable: supertable,
}: {
  readonly isSupertable: boolean;
}): string {
  return supertable ? 'stable' : 'table';
}

function printNew({ ifNotExists, table }: NewTable): string {
  return `${ifNotExists ? 'if not exists ' : ''}${printTableName(table)}`;
}

/** Each option with a leading space. */
function printTableOptions({ keep, ttl, schemaLock, comment, sma }: ast.TableOptions): string {
  return [
    keep === undefined ? '' : ` keep ${keep}`,
    ttl === undefined ? '' : ` ttl ${ttl}`,
    schemaLock === undefined ? '' : ` schema_lock ${Number(schemaLock)}`,
    comment === undefined ? '' : ` comment ${printLiteral({ form: 'string', text: comment })}`,
    sma === undefined ? '' : ` sma(${sma.map(printName).join(', ')})`,
  ].join('');
}

function printEntry(entry: ast.ChildTableEntry): string {
  const names =
    entry.tagNames === undefined ? '' : ` (${entry.tagNames.map(printName).join(', ')})`;
  const values = entry.tagValues.map(printLiteral).join(', ');
  return `${printNew(entry)} using ${printTableName(entry.stable)}${names} tags (${values})${printTableOptions(entry)}`;
}

function printAction(action: ast.AlterTableAction): string {
  switch (action.kind) {
    case 'addColumn':
      return `add column ${printColumns(action.columns)}`;
    case 'addTag':
      return `add tag ${printColumns(action.columns)}`;
    case 'modifyColumn':
      return `modify column ${printColumns(action.columns)}`;
    case 'modifyTag':
      return `modify tag ${printColumns(action.columns)}`;
    case 'dropColumn':
      return `drop column ${printName(action.name)}`;
    case 'dropTag':
      return `drop tag ${printName(action.name)}`;
    case 'renameColumn':
      return `rename column ${printName(action.name)} to ${printDefined(action.newName, action.quoted)}`;
    case 'renameTag':
      return `change tag ${printName(action.name)} ${printDefined(action.newName, action.quoted)}`;
    case 'hintColumn':
      return `modify column ${printName(action.name)}${printHints(action.hints)}`;
    case 'setOptions':
      return printTableOptions(action).trimStart();
    case 'setTag':
      return `set tag ${action.values.map(({ name, value }) => `${printName(name)} = ${printLiteral(value)}`).join(', ')}`;
  }
}

/** A continuous query up to its `as`. */
export function printStreamHead(
  statement: Partial<Omit<ast.CreateStream, 'table'>> & NewTable,
): string {
  const { columns, tags, options, ifNotExists, table } = statement;
  const create = `${printOrigin(statement.origin)}create`;
  const list = columns === undefined ? '' : ` (${printColumns(columns)})`;
  const tagged = tags === undefined ? '' : ` tags (${printColumns(tags)})`;
  if (options === undefined) return `${create} table ${printNew(statement)}${list}${tagged}`;
  const { name, fillsHistory, watermarkMs, maxDelayMs } = options;
  const trigger = maxDelayMs === undefined ? '' : ` ${printTrigger(maxDelayMs)}`;
  const watermark = watermarkMs === undefined ? '' : ` watermark ${watermarkMs}a`;
  const head = `${create} stream ${ifNotExists ? 'if not exists ' : ''}${printName(name)}`;
  const target = printNew({ ifNotExists: false, table });
  const into = `${head}${trigger}${watermark} fill_history ${Number(fillsHistory)} into ${target}`;
  if (columns !== undefined) return `${into}${printMapping(options, '')}${list}${tagged}`;
  return `${into}${printMapping(options, tagged)}`;
}

/** The `trigger` of a stream that writes open windows. */
export function printTrigger(maxDelayMs: number): string {
  return maxDelayMs === 0 ? 'trigger at_once' : `trigger max_delay ${maxDelayMs}a`;
}

/** `typedTags` takes the place of the tags' names, unless it is empty. */
function printMapping({ columns, tags, subtable }: ast.StreamClauses, typedTags: string): string {
  const listOf = (names: readonly string[]): string => `(${names.map(printName).join(', ')})`;
  const columnNames = columns === undefined ? '' : ` ${listOf(columns)}`;
  const tagNames = tags === undefined ? '' : ` tags ${listOf(tags)}`;
  const naming = subtable === undefined ? '' : ` subtable(${subtable})`;
  return `${columnNames}${typedTags === '' ? tagNames : typedTags}${naming}`;
}
