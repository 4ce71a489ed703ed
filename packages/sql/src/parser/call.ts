/** Productions for function calls, with the standard forms that have words between their arguments. */
import type { Call, Expression } from '../ast/query.ts';
import { TokenKind } from '../lexer/token-kind.ts';
import type { Cursor } from './cursor.ts';
import { parseBy, parseOrderItem } from './keys.ts';
import { parseName } from './name.ts';
import { atNamedArgument, parseNamedArguments } from './named-arguments.ts';

type Parse = (cursor: Cursor) => Expression;

/** The productions of arguments; a comparison ends before `in`. */
export interface Operands {
  readonly expression: Parse;
  readonly comparison: Parse;
}

type Parts = Pick<Call, 'name' | 'args' | 'distinct' | 'aliases' | 'argumentNames'>;
type NextArgument = (form?: keyof Operands) => Expression;

/**
 * call ::= ID '(' ('*' | 'distinct'? expression, … named? | extract | position | substring | overlay |
 * trim | cols)? order? nulls? ')' nulls?
 */
export function parseCall(cursor: Cursor, name: string, start: number, operands: Operands): Call {
  cursor.expect(TokenKind.LEFT_PAREN, '(');
  let height = -1;
  const next: NextArgument = (form = 'expression') => {
    const argument = cursor.nested(operands[form]);
    height = Math.max(height, cursor.height);
    return argument;
  };
  const parts = parseParts(cursor, name, next);
  const within = cursor.optionalKeyword('order')
    ? parseBy(cursor, (at) => parseOrderItem(at, () => next()))
    : undefined;
  const isInside = parseNullTreatment(cursor);
  cursor.expect(TokenKind.RIGHT_PAREN, ')');
  const ignoresNulls = isInside ?? parseNullTreatment(cursor);
  cursor.setHeight(height + 1);
  const { args, distinct, aliases, argumentNames } = parts;
  let call: Call = { kind: 'call', name: parts.name, args, start, end: cursor.previousEnd };
  if (aliases !== undefined) call = { ...call, aliases };
  if (argumentNames !== undefined) call = { ...call, argumentNames };
  if (distinct) call = { ...call, distinct };
  if (within !== undefined) call = { ...call, within };
  return ignoresNulls === true ? { ...call, ignoresNulls } : call;
}

/** The functions whose last arguments may be written `from start for length`. */
const TAKES_RANGE: ReadonlySet<string> = new Set(['substring', 'substr', 'overlay']);

function parseParts(cursor: Cursor, name: string, next: NextArgument): Parts {
  const { start, end } = cursor;
  if (name === 'cols') return parseCols(cursor, next);
  if (name === 'extract') return parseExtract(cursor, next);
  if (cursor.optional(TokenKind.STAR))
    return { name, args: [{ kind: 'star', table: undefined, start, end }] };
  const distinct = cursor.optionalKeyword('distinct') ? { distinct: true as const } : undefined;
  if (cursor.kind === TokenKind.RIGHT_PAREN) return { name, args: [], ...distinct };
  const withNamed = (args: readonly Expression[]): Parts => ({
    name,
    ...parseNamedArguments(cursor, { name, args }, next),
    ...distinct,
  });
  if (atNamedArgument(cursor)) return withNamed([]);
  if (name === 'trim') return { ...parseTrim(cursor, next), ...distinct };
  const args = [next(name === 'position' ? 'comparison' : 'expression')];
  if (name === 'overlay' && cursor.optionalWord('placing')) args.push(next());
  if (name === 'position' && cursor.optionalKeyword('in')) args.push(next());
  else if (name === 'substring' && cursor.optionalKeyword('for'))
    args.push({ kind: 'number', form: 'integer', text: '1', start, end }, next());
  else if (TAKES_RANGE.has(name) && cursor.optionalKeyword('from')) {
    args.push(next());
    if (cursor.optionalKeyword('for')) args.push(next());
  } else
    while (cursor.optional(TokenKind.COMMA)) {
      if (atNamedArgument(cursor)) return withNamed(args);
      args.push(next());
    }
  return { name, args, ...distinct };
}

/** cols ::= expression (',' ('*' | expression ('as'? name)?))* */
function parseCols(cursor: Cursor, next: NextArgument): Parts {
  const args = [next()];
  const aliases: (string | undefined)[] = [undefined];
  while (cursor.optional(TokenKind.COMMA)) {
    const { start, end } = cursor;
    const isStar = cursor.optional(TokenKind.STAR);
    args.push(isStar ? { kind: 'star', table: undefined, start, end } : next());
    const hasAlias = !isStar && (cursor.optionalKeyword('as') || cursor.atName());
    aliases.push(hasAlias ? parseName(cursor, 'an alias') : undefined);
  }
  return { name: 'cols', args, aliases };
}

/** extract ::= word 'from' expression */
function parseExtract(cursor: Cursor, next: NextArgument): Parts {
  const field = next('comparison');
  cursor.expectKeyword('from');
  const { start, end } = field;
  const unit: Expression =
    field.kind === 'column' ? { kind: 'string', value: field.name, start, end } : field;
  return { name: cursor.postgres ? 'extract' : 'date_part', args: [unit, next()] };
}

const TRIMS = { both: 'trim', leading: 'ltrim', trailing: 'rtrim' } as const;

/** trim ::= ('both' | 'leading' | 'trailing')? expression? 'from' expression | expression, … */
function parseTrim(cursor: Cursor, next: NextArgument): Parts {
  const word = (['both', 'leading', 'trailing'] as const).find((one) => cursor.atWord(one));
  const following: number[] = [TokenKind.RIGHT_PAREN, TokenKind.COMMA];
  const side = following.includes(cursor.peek().kind) ? undefined : word;
  if (side !== undefined) cursor.next();
  const name = TRIMS[side ?? 'both'];
  const args = cursor.atKeyword('from') ? [] : [next()];
  if (cursor.optionalKeyword('from')) return { name, args: [next(), ...args] };
  while (cursor.optional(TokenKind.COMMA)) args.push(next());
  return { name, args };
}

/** nulls ::= ('ignore' | 'respect') 'nulls' — whether they are ignored; undefined if there is no such clause */
function parseNullTreatment(cursor: Cursor): boolean | undefined {
  const isIgnored = cursor.atKeyword('ignore');
  if (!(isIgnored || cursor.atWord('respect')) || cursor.peek().word !== 'nulls') return undefined;
  cursor.next();
  cursor.next();
  return isIgnored;
}
