/** Topics, consumer groups, `drop stream`, `recalculate` and `subscribe` as SQL. */
import type * as ast from '../ast/feed.ts';
import { printExpression, printSelect } from './expression.ts';
import { printLiteral, printName, printTableName } from './name.ts';
import { printOrigin } from './origin.ts';

/** SQL of one of these statements. */
export function printFeedStatement(statement: ast.FeedStatement): string {
  switch (statement.kind) {
    case 'createTopic': {
      const { ifNotExists, name, source } = statement;
      return `${printOrigin(statement.origin)}create topic ${ifNotExists ? 'if not exists ' : ''}${printName(name)} as ${printSource(source)}`;
    }
    case 'dropTopic':
      return `drop topic ${printConditions(statement)}${printName(statement.name)}`;
    case 'dropConsumerGroup': {
      const group = printLiteral({ form: 'string', text: statement.group });
      return `drop consumer group ${printConditions(statement)}${group} on ${printName(statement.topic)}`;
    }
    case 'dropStream':
      return `drop stream ${printConditions(statement)}${printName(statement.name)}`;
    case 'recalculate': {
      const { what, target, from, to } = statement;
      const end = to === undefined ? '' : ` to ${printExpression(to)}`;
      return `recalculate ${what} ${printTableName(target)} from ${printExpression(from)}${end}`;
    }
    case 'subscribe': {
      const { source, from } = statement;
      if ('select' in source) return `subscribe ${printSelect(source.select)}`;
      return `subscribe topic ${printName(source.topic)} from ${from}`;
    }
  }
}

function printSource(source: ast.TopicSource): string {
  if (source.what === 'select') return printSelect(source.select);
  if (source.what === 'database') return `database ${printName(source.db)}`;
  const where = source.where === undefined ? '' : ` where ${printExpression(source.where)}`;
  return `stable ${printTableName(source.table)}${where}`;
}

function printConditions(drop: {
  readonly ifExists: boolean;
  readonly isForced?: boolean;
}): string {
  return `${drop.ifExists ? 'if exists ' : ''}${drop.isForced === true ? 'force ' : ''}`;
}
