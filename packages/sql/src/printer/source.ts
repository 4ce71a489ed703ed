/** MQTT sources as SQL. */
import type * as ast from '../ast/source.ts';
import { quoteEscaped } from '../lexer/quoted.ts';
import { printName, printTableName } from './name.ts';
import { printOrigin } from './origin.ts';

/** SQL of `create source`, without the clauses that have their default. */
export function printCreateSource(statement: ast.CreateSource): string {
  const { origin, ifNotExists, name, format, qos, ...rest } = statement;
  const clauses = printClauses({
    ...rest,
    ...(format !== 'json' && { format }),
    ...(qos !== 1 && { qos }),
  });
  return `${printOrigin(origin)}create source ${ifNotExists ? 'if not exists ' : ''}${printName(name)}${clauses}`;
}

/** SQL of `alter source`. */
export function printAlterSource({ name, change }: ast.AlterSource): string {
  const rest = typeof change === 'string' ? ` ${change} rejected` : printClauses(change);
  return `alter source ${printName(name)}${rest}`;
}

function printClauses(clauses: Partial<ast.SourceDefinition>): string {
  const { broker, topic, into, format, precision, rows, table, time, qos, client, rejectedKiB } =
    clauses;
  return [
    broker === undefined ? '' : ` from ${printName(broker)}`,
    topic === undefined ? '' : ` topic ${quoteEscaped(topic.map(printLevel).join('/'))}`,
    into === undefined ? '' : ` into ${printTableName(into)}`,
    format === undefined ? '' : ` format ${format}`,
    precision === undefined ? '' : ` precision ${precision}`,
    rows === undefined ? '' : ` rows ${printPath(rows)}`,
    table === undefined ? '' : ` table ${quoteEscaped(table)}`,
    printFields('tags', clauses.tags),
    printFields('columns', clauses.columns),
    time === undefined ? '' : ` time ${printPath(time.path)} as ${time.form}`,
    time?.zone === undefined ? '' : ` timezone ${quoteEscaped(time.zone)}`,
    qos === undefined ? '' : ` qos ${qos}`,
    client === undefined ? '' : ` client ${quoteEscaped(client)}`,
    rejectedKiB === undefined ? '' : ` keep rejected ${printSize(rejectedKiB)}`,
  ].join('');
}

function printSize(kiB: number): string {
  if (kiB % 1024 !== 0) return `${kiB} kb`;
  const miB = kiB / 1024;
  return miB % 1024 === 0 ? `${miB / 1024} gb` : `${miB} mb`;
}

function printLevel({ filter, name }: ast.TopicLevel): string {
  if (name === undefined) return filter;
  return filter === '#' ? `{${name}#}` : `{${name}}`;
}

function printFields(clause: string, fields: readonly ast.SourceField[] = []): string {
  const printed = fields.map(
    ({ path, alias }) => printPath(path) + (alias === undefined ? '' : ` as ${printName(alias)}`),
  );
  return fields.length === 0 ? '' : ` ${clause} (${printed.join(', ')})`;
}

function printPath(path: string): string {
  return /^(?:\*|[a-z_]\w*)$/i.test(path) ? path : quoteEscaped(path);
}
