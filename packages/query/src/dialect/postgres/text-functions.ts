/** Binds PostgreSQL's string functions. */
import { SqlType } from '@tdnode/common';
import { textConstant } from '../../bind/comparison.ts';
import type { BindContext } from '../../bind/context.ts';
import type { Expr } from '../../logical/expr.ts';
import { badArgument } from '../../scalar/literals.ts';
import type { ValueType } from '../../scalar/scalar-function.ts';
import { NCHAR_WIDTH } from '../../scalar/texts.ts';
import { BIGINT, INT } from '../../scalar/value-types.ts';
import { regexSubstring } from './regex-functions.ts';
import { bytea, either, form, integer, text, type Form, type Parameter } from './signatures.ts';
import { constantText } from './time-arguments.ts';
import { grownText, textOfBytes } from './text-results.ts';

/** Calls a scalar function with the converted arguments. Without `result`, it decides its type. */
function calling(
  name: string,
  parameters: readonly Parameter[],
  result?: (first: Expr) => ValueType,
  optional = 0,
): Form {
  return form(
    parameters,
    ({ exprs }, ...args) => exprs.call(name, args, result?.(args[0]!)),
    optional,
  );
}

const toInt = (): ValueType => INT;
const asInput = (input: Expr): ValueType => input;
const textOrBytea: Parameter = (value, context) => text(value, context) ?? bytea(value, context);

const charLength = calling('char_length', [text], toInt);
const octetLength = calling('pg octet_length', [textOrBytea], toInt);
const substr = calling('pg substr', [text, integer, integer], asInput, 1);

/** The second argument is a set of characters. */
function trim(name: string, ...sides: readonly string[]): Form {
  return either(
    calling(name, [text]),
    form([text, text], ({ exprs }, value, set) =>
      sides.reduce((rest, side) => exprs.call(side, [rest, set], value), value),
    ),
  );
}

/** `name` is that of the scalar function for one side. */
export function pad(
  context: BindContext,
  name: string,
  value: Expr,
  width: Expr,
  fill?: Expr,
): Expr {
  const most = width.kind === 'constant' ? Number(width.value) * NCHAR_WIDTH : Infinity;
  const args = [value, width, fill ?? textConstant(' ', context)];
  return context.exprs.call(name, args, grownText(value, most));
}

function padding(name: string): Form {
  return form(
    [text, integer, text],
    (context, value, width, fill) => pad(context, name, value, width, fill),
    1,
  );
}

function overlay({ exprs }: BindContext, value: Expr, part: Expr, at: Expr, count?: Expr): Expr {
  const one = exprs.constant(1, INT);
  const replaced = count ?? exprs.call('char_length', [part]);
  return exprs.call('concat', [
    exprs.call('pg substr', [value, one, exprs.call('pg -', [at, one], BIGINT)], value),
    part,
    exprs.call('pg substr', [value, exprs.call('pg +', [at, replaced], BIGINT)], value),
  ]);
}

function encode(context: BindContext, bytes: Expr, format: Expr): Expr {
  const { exprs } = context;
  const name = constantText(format, 'the format of encode', context);
  const type = textOfBytes('encode', 2 * bytes.bytes);
  if (name === undefined) return exprs.constant(null, type);
  if (name.toLowerCase() !== 'hex') throw badArgument(`encode has the format 'hex', not '${name}'`);
  return exprs.call('pg hex', [bytes], type);
}

/** PostgreSQL would read the second string as a pattern of `similar to`. */
function refuseSimilar(): never {
  throw badArgument(
    'substring does not take three strings: cast its positions to int, or use substr',
  );
}

export const TEXT_FUNCTIONS: Readonly<Record<string, Form>> = {
  ascii: calling('pg ascii', [text], toInt),
  bit_length: form([textOrBytea], ({ exprs }, value) =>
    exprs.call('pg *', [exprs.call('pg octet_length', [value], INT), exprs.constant(8, INT)], INT),
  ),
  btrim: trim('trim', 'pg ltrim', 'pg rtrim'),
  char_length: charLength,
  character_length: charLength,
  chr: calling('pg chr', [integer], () => textOfBytes('chr', NCHAR_WIDTH)),
  encode: form([bytea, text], encode),
  initcap: calling('pg initcap', [text], asInput),
  left: calling('left', [text, integer]),
  length: either(charLength, octetLength),
  lower: calling('lower', [text]),
  lpad: padding('pg lpad'),
  ltrim: trim('ltrim', 'pg ltrim'),
  md5: calling('pg md5', [textOrBytea], () => textOfBytes('md5', 32)),
  octet_length: octetLength,
  overlay: form([text, text, integer, integer], overlay, 1),
  position: calling('position', [text, text], toInt),
  repeat: calling('repeat', [text, integer]),
  replace: calling('replace', [text, text, text]),
  reverse: calling('pg reverse', [text], asInput),
  right: calling('right', [text, integer]),
  rpad: padding('pg rpad'),
  rtrim: trim('rtrim', 'pg rtrim'),
  split_part: calling('pg split_part', [text, text, integer], asInput),
  starts_with: calling('starts_with', [text, text]),
  strpos: calling('strpos', [text, text], toInt),
  substr,
  substring: either(regexSubstring, form([text, text, text], refuseSimilar), substr),
  to_hex: calling('pg to_hex', [integer], () => textOfBytes('to_hex', 16)),
  translate: calling('pg translate', [text, text, text], ({ bytes }) => ({
    type: SqlType.NCHAR,
    bytes,
  })),
  trim: trim('trim', 'pg ltrim', 'pg rtrim'),
  upper: calling('upper', [text]),
};
