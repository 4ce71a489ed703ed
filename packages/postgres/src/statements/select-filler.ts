/** Binds new values into a translated select, so that a prepared statement need not be parsed again. */
import {
  mapParts,
  partsOf,
  type Expression,
  type Parameter,
  type SelectStatement,
} from '@tdnode/sql';

/** The select for other parameters; undefined if they need a translation of their own. */
export type SelectFiller = (parameters: readonly Parameter[]) => SelectStatement | undefined;

/** The operators whose translation does not depend on the values of their operands. */
const PLAIN_OPERATORS: ReadonlySet<string> = new Set([
  'and',
  'or',
  '=',
  '<>',
  '<',
  '<=',
  '>',
  '>=',
]);
const PLAIN_NUMBERS = { integer: /^\d{1,19}$/, float: /^\d{1,19}\.\d{1,19}$/ };

/**
 * `select` is the translation of `text` for `parameters`. Undefined unless it has a shape, and each
 * parameter is a literal that its where clause compares.
 */
export function fillerOf(
  select: SelectStatement,
  text: string,
  parameters: readonly Parameter[],
): SelectFiller | undefined {
  const branch = select.branches[0]!;
  const { where } = branch;
  if (select.shape === undefined) return undefined;
  const slots = new Map<Expression, number>();
  const find = (node: Expression, isCast: boolean): void => {
    if (node.kind === 'string' || node.kind === 'number') {
      const index = Number(/^\$(\d+)$/.exec(text.slice(node.start, node.end))?.[1]) - 1;
      const parameter = parameters[index];
      const isOwn = parameter !== undefined && isCast === (parameter.type === 'timestamp');
      if (isOwn && plainText(parameter) === (node.kind === 'string' ? node.value : node.text))
        slots.set(node, index);
    } else if (node.kind === 'cast' && node.end === node.operand.end) find(node.operand, true);
    else if (isPlain(node)) for (const part of partsOf(node)) find(part, false);
  };
  if (where !== undefined) find(where, false);
  const uses = text.match(/\$\d/g)?.length ?? 0;
  if (slots.size !== uses || new Set(Array.from(slots.keys(), ({ start }) => start)).size !== uses)
    return undefined;
  const types = parameters.map(({ type }) => type);
  return (others) => {
    const texts = others.map((one, i) => (one.type === types[i] ? plainText(one) : undefined));
    if (texts.includes(undefined)) return undefined;
    const fill = (node: Expression): Expression => {
      const index = slots.get(node);
      if (index === undefined) return mapParts(node, fill);
      return node.kind === 'string'
        ? { ...node, value: texts[index]! }
        : ({ ...node, text: texts[index]! } as Expression);
    };
    return { ...select, branches: [{ ...branch, where: where && fill(where) }] };
  };
}

function isPlain(node: Expression): boolean {
  return node.kind === 'binary'
    ? PLAIN_OPERATORS.has(node.op)
    : node.kind === 'between' || node.kind === 'in';
}

/** A long value must be counted by the translation, and must not stay in memory. */
const MAX_VALUE_LENGTH = 256;

function plainText(parameter: Parameter): string | undefined {
  if (!('text' in parameter) || parameter.text.length > MAX_VALUE_LENGTH) return undefined;
  const { type, text } = parameter;
  if (type === 'integer' || type === 'float')
    return PLAIN_NUMBERS[type].test(text) ? text : undefined;
  return type === 'unknown' || type === 'text' || type === 'timestamp' ? text : undefined;
}
