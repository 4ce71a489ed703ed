/** The InfluxQL lexer. */
import { BoundedError } from '@tdnode/common';

/** A token and its zero-based character offset. */
export interface Token {
  readonly kind:
    | 'word'
    | 'name'
    | 'string'
    | 'number'
    | 'duration'
    | 'pattern'
    | 'parameter'
    | 'sign'
    | 'end';
  /** Without quotes; a word keeps its case. */
  readonly text: string;
  readonly at: number;
}

/** A syntax error, with InfluxDB's message. */
export class InfluxSyntaxError extends BoundedError {
  override readonly name = 'InfluxSyntaxError';

  constructor(reason: string) {
    super(`error parsing query: ${reason}`);
  }
}

/** Whether an error of `parseInfluxQl` is the fault of its text. */
export function isSyntaxError(error: unknown): error is InfluxSyntaxError {
  return error instanceof InfluxSyntaxError;
}

/** The error for an unexpected token. */
export function unexpected(found: string, expected: string, at: number): InfluxSyntaxError {
  return new InfluxSyntaxError(`found ${found}, expected ${expected} at line 1, char ${at + 1}`);
}

const FORMS =
  /(?<blank>\s+|--[^\n]*)|(?<duration>(?:\d+(?:ns|[uµm]s?|[shdw]))+)\b|(?<number>\d+(?:\.\d+)?|\.\d+)|(?<word>[\p{L}_][\p{L}\p{N}_]*)|"(?<name>(?:[^"\\\n]|\\.)*)"|'(?<string>(?:[^'\\\n]|\\.)*)'|\$(?:(?<parameter>[\p{L}\p{N}_]+)|"(?<quotedParameter>[^"\\\n]*)")|(?<sign>::|=~|!~|<>|!=|<=|>=|==|[-+*/%&|^=<>(),;.])/uy;
const PATTERN = /\/((?:[^/\\\n]|\\.)*)\//uy;

/** All tokens of a text; throws InfluxSyntaxError. */
export function tokensOf(text: string): Token[] {
  const tokens: Token[] = [];
  for (let at = 0; at < text.length;) {
    const isPattern = text[at] === '/' && mayBeginPattern(tokens.at(-1));
    const form = isPattern ? PATTERN : FORMS;
    form.lastIndex = at;
    const match = form.exec(text);
    if (match === null) throw unexpected(text[at]!, 'a name, a value or an operator', at);
    const token = isPattern ? patternToken(match[1]!, at) : tokenOf(match.groups!, at);
    if (token !== undefined) tokens.push(token);
    at = form.lastIndex;
  }
  tokens.push({ kind: 'end', text: 'EOF', at: text.length });
  return tokens;
}

/** After a value, a slash is a division. */
function mayBeginPattern(before: Token | undefined): boolean {
  if (before === undefined || before.kind === 'sign')
    return before !== undefined && before.text !== ')' && before.text !== '*';
  return before.kind === 'word' && /^(select|from|by|key)$/iu.test(before.text);
}

function patternToken(text: string, at: number): Token {
  return { kind: 'pattern', text: text.replaceAll('\\/', '/'), at };
}

function tokenOf(groups: Record<string, string | undefined>, at: number): Token | undefined {
  const parameter = groups['parameter'] ?? groups['quotedParameter'];
  if (parameter !== undefined) return { kind: 'parameter', text: parameter, at };
  for (const kind of ['word', 'number', 'duration', 'sign'] as const) {
    const text = groups[kind];
    if (text !== undefined) return { kind, text: text === '==' ? '=' : text, at }; // Grafana writes both
  }
  for (const kind of ['name', 'string'] as const) {
    const text = groups[kind];
    if (text !== undefined) return { kind, text: text.replaceAll(/\\(.)/gu, escapeOf), at };
  }
  return undefined;
}

function escapeOf(_whole: string, letter: string): string {
  return letter === 'n' ? '\n' : letter;
}

const NANOSECONDS: Readonly<Record<string, bigint>> = {
  ns: 1n,
  u: 1000n,
  µ: 1000n,
  us: 1000n,
  µs: 1000n,
  ms: 1_000_000n,
  s: 1_000_000_000n,
  m: 60_000_000_000n,
  h: 3_600_000_000_000n,
  d: 86_400_000_000_000n,
  w: 604_800_000_000_000n,
};

/** Parses a duration such as `1h30m` to nanoseconds. */
export function durationOf(text: string): bigint {
  let sum = 0n;
  for (const [, amount, unit] of text.matchAll(/(\d+)(\D+)/guy)) {
    if (!Number.isFinite(Number(amount))) throw new InfluxSyntaxError(`${text} is too large`);
    sum += BigInt(amount!) * NANOSECONDS[unit!]!;
  }
  return sum;
}
