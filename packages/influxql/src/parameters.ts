/**
 * Bound parameters: each `$name` becomes the token of its value in `params`, so a value is never
 * read as InfluxQL. Pure.
 */
import { replaceJsonNumbers } from '@tdnode/common';
import { InfluxSyntaxError, tokensOf, type Token } from './tokens.ts';

/** A JSON number with all its digits. */
class Digits {
  readonly text: string;

  constructor(text: string) {
    this.text = text;
  }
}

const NUMBER = /^-?\d+(?:\.\d+)?(?:e[-+]?\d+)?$/iu;
const DURATION = /^-?(?:\d+(?:ns|[uµm]s?|[shdw]))+$/u;

/** Characters of a query with its parameters written out, and of `params`. SQL has the same limit. */
const MAX_LENGTH = 1_048_576;

function requireLength(length: number): void {
  if (length > MAX_LENGTH)
    throw new InfluxSyntaxError(
      `a query with its parameters is limited to ${MAX_LENGTH} characters`,
    );
}

/** The tokens of `query` with the values of `json`, an object, in place of parameters; throws InfluxSyntaxError. */
export function boundTokensOf(query: string, json = ''): Token[] {
  let { length } = query;
  requireLength(Math.max(length, json.length));
  const values = json === '' ? new Map<string, unknown>() : valuesOf(json);
  return tokensOf(query).flatMap((token): Token[] => {
    if (token.kind !== 'parameter') return [token];
    const { text: name, at } = token;
    if (!values.has(name)) throw new InfluxSyntaxError(`missing parameter: ${name}`);
    const bound = tokenOf(values.get(name));
    if (bound === undefined) throw new InfluxSyntaxError(`unable to bind parameter ${name}`);
    const { kind, text } = bound;
    requireLength((length += text.length));
    if ((kind !== 'number' && kind !== 'duration') || !text.startsWith('-'))
      return [{ kind, text, at }];
    return [
      { kind: 'sign', text: '-', at },
      { kind, text: text.slice(1), at },
    ];
  });
}

function valuesOf(json: string): Map<string, unknown> {
  // JSON.parse would round a time in nanoseconds, so numbers pass through it as arrays of one string.
  const wrapped = replaceJsonNumbers(json, (number) => `["${number}"]`);
  const revive = (_: string, value: unknown): unknown =>
    Array.isArray(value) && value.length === 1 && typeof value[0] === 'string'
      ? new Digits(value[0])
      : value;
  let parsed: unknown;
  try {
    parsed = JSON.parse(wrapped, revive);
  } catch {
    throw new InfluxSyntaxError('the parameter "params" is not valid JSON');
  }
  if (typeof parsed !== 'object' || parsed instanceof Digits || Array.isArray(parsed))
    throw new InfluxSyntaxError('the parameter "params" must be a JSON object');
  return new Map(Object.entries(parsed ?? {}));
}

/** A plain value, or one with its type, such as `{"identifier": "cpu"}`. */
function tokenOf(value: unknown): Pick<Token, 'kind' | 'text'> | undefined {
  if (typeof value === 'string') return { kind: 'string', text: value };
  if (typeof value === 'boolean') return { kind: 'word', text: String(value) };
  if (value instanceof Digits)
    return NUMBER.test(value.text) ? { kind: 'number', text: value.text } : undefined;
  const [entry, other] = Object.entries(value ?? {}) as [string, unknown][];
  if (entry === undefined || other !== undefined) return undefined;
  const [type, given] = entry;
  if (['float', 'number', 'int', 'integer'].includes(type))
    return given instanceof Digits ? tokenOf(given) : undefined;
  const text = given instanceof Digits && type === 'duration' ? `${given.text}ns` : given;
  if (typeof text !== 'string') return undefined;
  if (type === 'duration') return DURATION.test(text) ? { kind: 'duration', text } : undefined;
  if (type === 'regex') return { kind: 'pattern', text };
  if (type === 'ident' || type === 'identifier') return { kind: 'name', text };
  return type === 'string' ? { kind: 'string', text } : undefined;
}
