import { SqlType, typeName, type Precision } from '@tdnode/common';
import type { Expression, Update } from '@tdnode/sql';
import type { WriteTarget } from '@tdnode/coordinator';
import { constantOfText } from '../insert/input-forms.ts';
import { castTo } from '../translate/nodes.ts';
import { PostgresError, SqlState } from '../wire/errors.ts';

/** Reads the strings that an `update` assigns as `insert` does, such as `'f'` for a BOOL. Pure. */
export function withInputForms(statement: Update, { schema, options }: WriteTarget): Update {
  const { columns, tags } = schema;
  const types = new Map([...columns, ...tags].map(({ name, type }) => [name, type]));
  const assignments = statement.assignments.map(({ name, expression }) => {
    const type = types.get(name);
    // The coordinator refuses an unknown name.
    if (type === undefined) return { name, expression };
    const value = inputValue(expression, type, options.precision);
    // The cast chooses as PostgreSQL does between the instants of a local time that occurs twice.
    const isTime = type === SqlType.TIMESTAMP && value.kind === 'string';
    return { name, expression: isTime ? castTo('timestamptz', value) : value };
  });
  return { ...statement, assignments };
}

function inputValue(expression: Expression, type: SqlType, precision: Precision): Expression {
  if (expression.kind !== 'string') return expression;
  const { value, start, end } = expression;
  const constant = constantOfText(value, type, precision);
  if (constant === undefined)
    throw new PostgresError(
      SqlState.invalidTextRepresentation,
      `'${value}' is no valid ${typeName(type)}`,
    );
  const { form, text } = constant;
  if (form === 'null') return { kind: 'null', start, end };
  if (form === 'integer') return { kind: 'number', form, text, start, end };
  return { ...expression, value: text };
}
