/** MQTT sources as SQL. */
import type * as ast from '../ast/source.ts';
import { quoteEscaped } from '../lexer/quoted.ts';
import { printName, printTableName } from './name.ts';
import { printOrigin } from './origin.ts';

/** SQL of `create source`, without the clauses that have their default. */
export function printCreateSource(statement: ast.CreateSource): string {
  const { ifNotExists, name, broker, topic, into, format, precision, table, time } = statement;
  return [
    printOrigin(statement.origin),
    `create source ${ifNotExists ? 'if not exists ' : ''}${printName(name)}`,
    ` from ${printName(broker)} topic ${quoteEscaped(topic.map(printLevel).join('/'))}`,
    ` into ${printTableName(into)}`,
    format === 'json' ? '' : ` format ${format}`,
    precision === undefined ? '' : ` precision ${precision}`,
    table === undefined ? '' : ` table ${quoteEscaped(table)}`,
    printFields('tags', statement.tags),
    printFields('columns', statement.columns),
    time === undefined ? '' : ` time ${printPath(time.path)} as ${time.form}`,
    time?.zone === undefined ? '' : ` timezone ${quoteEscaped(time.zone)}`,
    statement.qos === 1 ? '' : ' qos 0',
  ].join('');
}

function printLevel({ filter, name }: ast.TopicLevel): string {
  if (name === undefined) return filter;
  return filter === '#' ? `{${name}#}` : `{${name}}`;
}

function printFields(clause: string, fields: readonly ast.SourceField[]): string {
  const printed = fields.map(
    ({ path, alias }) => printPath(path) + (alias === undefined ? '' : ` as ${printName(alias)}`),
  );
  return fields.length === 0 ? '' : ` ${clause} (${printed.join(', ')})`;
}

function printPath(path: string): string {
  return /^(?:\*|[a-z_]\w*)$/i.test(path) ? path : quoteEscaped(path);
}
