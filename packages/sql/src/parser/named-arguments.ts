/**
 * PostgreSQL's named arguments. The parser moves each to its position, so the tree is that of a
 * call without names. Only the options of functions such as `time_bucket` keep their names, because
 * a position does not identify such an option.
 */
import { isPostgresDialect, syntaxError } from '@tdnode/common';
import type { Call, Expression } from '../ast/query.ts';
import type { Span } from '../ast/span.ts';
import { TokenKind } from '../lexer/token-kind.ts';
import type { Cursor } from './cursor.ts';
import { parseName } from './name.ts';

/** The names of a function's arguments, as PostgreSQL 18 and TimescaleDB have them. */
interface Signature {
  readonly required: readonly string[];
  /** These follow, and may be left out. */
  readonly optional?: readonly string[];
  /** What stands for an optional one that is left out before another. Without it, that is an error. */
  readonly filler?: 'zero' | 'null';
  /** These follow the required ones in any order, and keep their names in the tree. */
  readonly options?: readonly string[];
}

const BUCKET = ['bucket_width', 'ts'];
const SEARCH = ['string', 'pattern'];
const TIMESTAMP_FIELDS = ['year', 'month', 'mday', 'hour', 'min', 'sec'];
const INTERVAL_FIELDS = ['years', 'months', 'weeks', 'days', 'hours', 'mins', 'secs'];

const SIGNATURES: ReadonlyMap<string, Signature> = new Map(
  Object.entries<Signature>({
    interpolate: { required: ['value'], optional: ['prev', 'next'], filler: 'null' },
    locf: { required: ['value'], optional: ['prev', 'treat_null_as_missing'], filler: 'null' },
    make_date: { required: ['year', 'month', 'day'] },
    make_interval: { required: [], optional: INTERVAL_FIELDS, filler: 'zero' },
    make_time: { required: ['hour', 'min', 'sec'] },
    make_timestamp: { required: TIMESTAMP_FIELDS },
    make_timestamptz: { required: TIMESTAMP_FIELDS, optional: ['timezone'] },
    regexp_count: { required: SEARCH, optional: ['start', 'flags'] },
    regexp_like: { required: SEARCH, optional: ['flags'] },
    regexp_replace: { required: [...SEARCH, 'replacement'], optional: ['flags'] },
    regexp_substr: { required: SEARCH, optional: ['start', 'n', 'flags', 'subexpr'] },
    time_bucket: { required: BUCKET, options: ['timezone', 'origin', 'offset'] },
    time_bucket_gapfill: { required: BUCKET, options: ['timezone', 'start', 'finish'] },
  }),
);

const ARROW = /^(?:=>|:=)$/u;
const ARROW_LENGTH = 2;

/** Whether `name =>` or `name :=` is next. Stored statements have them too, in PostgreSQL's dialects. */
export function atNamedArgument(cursor: Cursor): boolean {
  if (cursor.postgres === undefined && !isPostgresDialect(cursor.dialect)) return false;
  if (!cursor.atAnyWord() && cursor.kind !== TokenKind.QUOTED_NAME) return false;
  const lexer = cursor.forkLexer();
  lexer.advance();
  return ARROW.test(cursor.slice(lexer.start, lexer.start + ARROW_LENGTH));
}

/** named ::= (name ('=>' | ':=') expression), … — returns them with the `positional` ones before them */
export function parseNamedArguments(
  cursor: Cursor,
  { name, args: positional }: Pick<Call, 'name' | 'args'>,
  parseValue: () => Expression,
): Pick<Call, 'args' | 'argumentNames'> {
  const { start, end } = cursor;
  const signature = SIGNATURES.get(name);
  if (signature === undefined)
    throw syntaxError(`${name} takes no named arguments: pass them by position`, start);
  const { required, optional = [], options = [] } = signature;
  const parameters = [...required, ...optional];
  const known = [...parameters, ...options];
  const named = new Map<string, Expression>();
  do {
    const at = cursor.start;
    if (!atNamedArgument(cursor)) cursor.fail('a name and =>, since a named argument precedes');
    const given = parseArgumentName(cursor);
    if (!known.includes(given))
      throw syntaxError(`${name} has no argument ${given}; it takes ${known.join(', ')}`, at);
    if (named.has(given) || parameters.slice(0, positional.length).includes(given))
      throw syntaxError(`the argument ${given} of ${name} is given twice`, at);
    named.set(given, parseValue());
  } while (cursor.optional(TokenKind.COMMA));

  const count = Math.max(required.length, parameters.findLastIndex((one) => named.has(one)) + 1);
  const args = [...positional];
  for (const parameter of parameters.slice(positional.length, count)) {
    const filler = required.includes(parameter) ? undefined : fillerOf(signature, { start, end });
    const value = named.get(parameter) ?? filler;
    if (value === undefined) throw syntaxError(`${name} lacks the argument ${parameter}`, start);
    args.push(value);
  }
  const kept = options.filter((one) => named.has(one));
  if (kept.length === 0) return { args };
  return {
    args: [...args, ...kept.map((one) => named.get(one)!)],
    argumentNames: [...args.map(() => undefined), ...kept],
  };
}

/** Consumes a name and its arrow. Case is ignored even in quotes, because PostgreSQL writes `"N"`. */
function parseArgumentName(cursor: Cursor): string {
  let name = cursor.text();
  if (cursor.kind === TokenKind.QUOTED_NAME) name = parseName(cursor, 'the name of an argument');
  else cursor.next();
  // The arrow is two tokens.
  cursor.next();
  cursor.next();
  return name.toLowerCase();
}

function fillerOf({ filler }: Signature, span: Span): Expression | undefined {
  if (filler === 'zero') return { kind: 'number', form: 'integer', text: '0', ...span };
  return filler === 'null' ? { kind: 'null', ...span } : undefined;
}
