import { boundTokensOf } from './parameters.ts';
import type { Delete, Expression, Fill, InfluxStatement, Select, Show, Source } from './syntax.ts';
import { InfluxSyntaxError, durationOf, unexpected, type Token } from './tokens.ts';

/**
 * Parses the semicolon-separated statements of a request's `q`. `parameters` is the JSON object
 * with the values of `$name`. Throws InfluxSyntaxError.
 */
export function parseInfluxQl(text: string, parameters?: string): InfluxStatement[] {
  const parser = new Parser(text, boundTokensOf(text, parameters));
  const statements: InfluxStatement[] = [];
  for (;;) {
    while (parser.takeSign(';'));
    if (parser.isAtEnd) return statements;
    statements.push(parser.statement());
    if (!parser.isAtEnd && !parser.takeSign(';')) parser.fail('; or EOF');
  }
}

/** Operators from the lowest precedence to the highest. */
const LEVELS: readonly ReadonlySet<string>[] = [
  new Set(['or']),
  new Set(['and']),
  new Set(['=', '!=', '<>', '<', '<=', '>', '>=', '=~', '!~']),
  new Set(['+', '-', '|', '^']),
  new Set(['*', '/', '%', '&']),
];

/**
 * Limits on nested parentheses, calls and subqueries, and on chained operators, since trees are
 * walked recursively.
 */
const MAX_NESTING = 128;
const MAX_OPERATORS = 4096;
/** For operators other than `and` and `or`, whose compilation takes more stack. */
const MAX_ARITHMETIC_OPERATORS = 1024;

const COUNTED: readonly (readonly [readonly string[], Show['what']])[] = [
  [['series'], 'series'],
  [['measurement'], 'measurements'],
  [['tag', 'key'], 'tag keys'],
  [['tag', 'values'], 'tag values'],
  [['field', 'key'], 'field keys'],
];

function negated(operand: Expression): Expression {
  if (operand.kind === 'duration') return { ...operand, nanoseconds: -operand.nanoseconds };
  if (operand.kind === 'number' && !operand.text.startsWith('-'))
    return { ...operand, value: -operand.value, text: `-${operand.text}` };
  const zero: Expression = { kind: 'number', value: 0, text: '0' };
  return { kind: 'binary', operator: '-', left: zero, right: operand };
}

class Parser {
  readonly #text: string;
  readonly #tokens: readonly Token[];
  #next = 0;
  #nesting = 0;
  /** The most operators on a path from the expression parsed last to one of its operands. */
  #height = 0;

  constructor(text: string, tokens: readonly Token[]) {
    this.#text = text;
    this.#tokens = tokens;
  }

  get #token(): Token {
    return this.#tokens[this.#next]!;
  }

  get isAtEnd(): boolean {
    return this.#token.kind === 'end';
  }

  fail(expected: string): never {
    throw unexpected(this.#token.text, expected, this.#token.at);
  }

  takeSign(sign: string): boolean {
    if (this.#token.kind !== 'sign' || this.#token.text !== sign) return false;
    this.#next++;
    return true;
  }

  statement(): InfluxStatement {
    const start = this.#token.at;
    if (this.#take('select')) return this.#select();
    if (this.#take('show')) return this.#show();
    if (this.#take('delete')) return this.#delete('delete', start);
    if (this.#take('drop', 'series')) return this.#delete('dropSeries', start);
    const kind = this.#take('create') ? 'create' : this.#take('drop') ? 'drop' : undefined;
    if (kind === undefined) this.fail('SELECT, DELETE, SHOW, CREATE, DROP');
    if (kind === 'drop' && this.#take('measurement'))
      return { kind: 'dropMeasurement', name: this.#name() };
    this.#expect('database');
    const name = this.#name();
    if (kind === 'drop') return { kind: 'dropDatabase', name };
    return {
      kind: 'createDatabase',
      name,
      duration: this.#take('with') ? this.#policyDuration() : undefined,
    };
  }

  #delete(kind: Delete['kind'], start: number): Delete {
    const sources = this.#take('from') ? this.#sources() : [];
    const where = this.#take('where') ? this.#expression(0) : undefined;
    if (sources.length === 0 && where === undefined) this.fail('FROM, WHERE');
    return { kind, text: this.#text.slice(start, this.#token.at), sources, where };
  }

  #nested<T>(parse: () => T): T {
    if (++this.#nesting > MAX_NESTING) this.fail(`at most ${MAX_NESTING} levels of nesting`);
    const parsed = parse();
    this.#nesting--;
    return parsed;
  }

  /** The options of a new database's policy. Only its duration has a counterpart here. */
  #policyDuration(): bigint | undefined {
    let duration: bigint | undefined;
    while (!this.isAtEnd && this.#token.text !== ';') {
      if (this.#take('shard', 'duration') || this.#take('name') || !this.#take('duration')) {
        if (!this.isAtEnd) this.#next++;
      } else if (this.#token.text === '-') this.fail('duration');
      else duration = this.#take('inf') ? 0n : this.#duration();
    }
    return duration;
  }

  #take(...words: string[]): boolean {
    const matches = words.every((word, i) => {
      const token = this.#tokens[this.#next + i];
      return token?.kind === 'word' && token.text.toLowerCase() === word;
    });
    if (matches) this.#next += words.length;
    return matches;
  }

  #expect(word: string): void {
    if (!this.#take(word)) this.fail(word.toUpperCase());
  }

  #expectSign(sign: string): void {
    if (!this.takeSign(sign)) this.fail(sign);
  }

  #name(): string {
    const { kind, text } = this.#token;
    if (kind !== 'name' && kind !== 'word') this.fail('identifier');
    this.#next++;
    return text;
  }

  #integer(): number {
    const { kind, text } = this.#token;
    if (kind !== 'number' || !/^\d+$/u.test(text)) this.fail('integer');
    this.#next++;
    return Number(text);
  }

  #select(): Select {
    const items: Select['items'][number][] = [];
    do {
      const expression = this.#expression(3);
      const alias = this.#take('as') ? this.#name() : undefined;
      items.push({ expression, alias });
    } while (this.takeSign(','));
    this.#expect('from');
    const sources = this.#sources();
    const where = this.#take('where') ? this.#expression(0) : undefined;
    const groups = this.#take('group', 'by') ? this.#groups() : { window: undefined, tags: [] };
    const fill = this.#take('fill') ? this.#fill() : undefined;
    let isDescending = false;
    if (this.#take('order', 'by')) {
      const hasDirection = /^(asc|desc)$/iu.test(this.#token.text);
      if (!hasDirection && this.#name().toLowerCase() !== 'time') this.fail('time');
      isDescending = this.#take('desc');
      if (!isDescending) this.#take('asc');
    }
    const limit = this.#take('limit') ? this.#integer() : undefined;
    const offset = this.#take('offset') ? this.#integer() : 0;
    const seriesLimit = this.#take('slimit') ? this.#integer() : undefined;
    const seriesOffset = this.#take('soffset') ? this.#integer() : 0;
    const zone = this.#take('tz') ? this.#zone() : undefined;
    const more = { fill, isDescending, limit, offset, seriesLimit, seriesOffset, zone };
    return { kind: 'select', items, sources, where, ...groups, ...more };
  }

  #sources(): Source[] {
    const sources = [this.#source()];
    while (this.takeSign(',')) sources.push(this.#source());
    return sources;
  }

  /** `m`, `rp.m`, `db.rp.m`, `db..m` */
  #source(): Source {
    if (this.takeSign('(')) {
      this.#expect('select');
      const select = this.#nested(() => this.#select());
      this.#expectSign(')');
      return { kind: 'query', select };
    }
    const names: string[] = [];
    let pattern = this.#pattern();
    while (pattern === undefined) {
      names.push(this.#token.text === '.' ? '' : this.#name());
      if (!this.takeSign('.')) break;
      pattern = this.#pattern();
    }
    const name = pattern === undefined ? names.pop()! : '';
    const qualifiers = {
      db: names.length > 1 ? names[0] : undefined,
      policy: names.at(-1) || undefined,
    };
    return pattern === undefined
      ? { kind: 'measurement', name, ...qualifiers }
      : { kind: 'matching', pattern, ...qualifiers };
  }

  #pattern(): string | undefined {
    const { kind, text } = this.#token;
    if (kind !== 'pattern') return undefined;
    this.#next++;
    return text;
  }

  #nameOrPattern(): string | { readonly pattern: string } {
    const pattern = this.#pattern();
    return pattern === undefined ? this.#name() : { pattern };
  }

  #groups(): Pick<Select, 'window' | 'tags'> {
    let window: Select['window'];
    let hasStar = false;
    const tags: (string | { readonly pattern: string })[] = [];
    do {
      if (this.takeSign('*')) hasStar = true;
      else if (this.#take('time')) {
        this.#expectSign('(');
        const every = this.#duration();
        const offset = this.takeSign(',') ? this.#duration() : 0n;
        this.#expectSign(')');
        window = { every, offset };
      } else {
        tags.push(this.#nameOrPattern());
        this.#cast();
      }
    } while (this.takeSign(','));
    return { window, tags: hasStar ? '*' : tags };
  }

  #duration(): bigint {
    const isNegative = this.takeSign('-');
    const { kind, text } = this.#token;
    if (kind !== 'duration') this.fail('duration');
    this.#next++;
    return isNegative ? -durationOf(text) : durationOf(text);
  }

  #fill(): Fill {
    this.#expectSign('(');
    const isNegative = this.takeSign('-');
    const { kind, text } = this.#token;
    const word = text.toLowerCase();
    if (kind !== 'number' && !['null', 'none', 'previous', 'linear'].includes(word))
      this.fail('null, none, previous, linear or a number');
    this.#next++;
    this.#expectSign(')');
    if (kind !== 'number') return word as Fill;
    return isNegative ? -Number(text) : Number(text);
  }

  #zone(): string {
    this.#expectSign('(');
    const { kind, text } = this.#token;
    if (kind !== 'string') this.fail('a time zone in quotes');
    this.#next++;
    this.#expectSign(')');
    return text;
  }

  /** `"host"::tag`, `"load"::integer` */
  #cast(): string | undefined {
    return this.takeSign('::') ? this.#name().toLowerCase() : undefined;
  }

  #expression(level: number): Expression {
    const operators = LEVELS[level];
    if (operators === undefined) return this.#nested(() => this.#operand());
    let left = this.#expression(level + 1);
    for (let count = 0; ; count++) {
      const { kind, text } = this.#token;
      const operator = text.toLowerCase();
      if ((kind !== 'sign' && kind !== 'word') || !operators.has(operator)) return left;
      const height = this.#height;
      const max = level < 2 ? MAX_OPERATORS : MAX_ARITHMETIC_OPERATORS;
      if (count === max || height >= max + MAX_NESTING)
        this.fail(`at most ${max} operators in a row`);
      this.#next++;
      left = { kind: 'binary', operator, left, right: this.#expression(level + 1) };
      this.#height = Math.max(height, this.#height) + 1;
    }
  }

  #operand(): Expression {
    this.#height = 0;
    const { kind, text } = this.#token;
    if (this.takeSign('(')) {
      const inner = this.#expression(0);
      this.#expectSign(')');
      return inner;
    }
    if (this.takeSign('*')) return { kind: 'star', cast: this.#cast() };
    if (this.takeSign('+')) return this.#expression(LEVELS.length);
    if (this.takeSign('-')) return negated(this.#expression(LEVELS.length));
    if (kind === 'sign' || kind === 'end') this.fail('identifier, string, number, bool');
    this.#next++;
    switch (kind) {
      case 'string':
      case 'pattern':
        return { kind, text };
      case 'number':
        if (!Number.isFinite(Number(text))) throw new InfluxSyntaxError(`${text} is too large`);
        return { kind, value: Number(text), text };
      case 'duration':
        return { kind, nanoseconds: durationOf(text) };
      default:
    }
    if (kind === 'word' && this.takeSign('(')) return this.#call(text.toLowerCase());
    const word = kind === 'word' ? text.toLowerCase() : '';
    if (word === 'true' || word === 'false') return { kind: 'boolean', value: word === 'true' };
    if (word === 'distinct' && this.#isAtName())
      return { kind: 'call', name: word, args: [this.#expression(LEVELS.length)] };
    return { kind: 'reference', name: text, cast: this.#cast() };
  }

  #isAtName(): boolean {
    const { kind, text } = this.#token;
    return kind === 'name' || (kind === 'word' && !/^(from|as|and|or)$/iu.test(text));
  }

  #call(name: string): Expression {
    const args: Expression[] = [];
    if (this.takeSign(')')) return { kind: 'call', name, args };
    let height = 0;
    do {
      args.push(this.#expression(3));
      height = Math.max(height, this.#height);
    } while (this.takeSign(','));
    this.#height = height;
    this.#expectSign(')');
    return { kind: 'call', name, args };
  }

  #show(): Show {
    const { what, cardinality } = this.#counted() ?? {
      what: this.#shown(),
      cardinality: undefined,
    };
    const db = this.#take('on') ? this.#name() : undefined;
    let sources = this.#take('from') ? this.#sources() : [];
    let keys: Show['keys'] = [];
    if (this.#take('with')) {
      if (this.#take('measurement')) {
        if (!this.takeSign('=~')) this.#expectSign('=');
        sources = [this.#source()];
      } else keys = this.#keys();
    }
    const where = this.#take('where') ? this.#expression(0) : undefined;
    const limit = this.#take('limit') ? this.#integer() : undefined;
    const offset = this.#take('offset') ? this.#integer() : 0;
    return { kind: 'show', what, cardinality, db, sources, keys, where, limit, offset };
  }

  /** `series cardinality`, `tag key exact cardinality` and so on. */
  #counted(): Pick<Show, 'what' | 'cardinality'> | undefined {
    for (const [words, what] of COUNTED) {
      if (this.#take(...words, 'cardinality')) return { what, cardinality: 'total' };
      if (this.#take(...words, 'exact', 'cardinality')) return { what, cardinality: 'exact' };
    }
    return undefined;
  }

  #shown(): Show['what'] {
    const all = [
      'databases',
      'measurements',
      'retention policies',
      'tag keys',
      'field keys',
      'tag values',
      'series',
    ] as const;
    const found = all.find((what) => this.#take(...what.split(' ')));
    return found ?? this.fail('DATABASES, FIELD, MEASUREMENTS, RETENTION, SERIES, TAG');
  }

  /** `key = "a"`, `key =~ /a/`, `key in ("a", "b")` */
  #keys(): Show['keys'] {
    this.#expect('key');
    if (!this.#take('in')) {
      if (!this.takeSign('=~')) this.#expectSign('=');
      return [this.#nameOrPattern()];
    }
    this.#expectSign('(');
    const keys = [this.#name()];
    while (this.takeSign(',')) keys.push(this.#name());
    this.#expectSign(')');
    return keys;
  }
}
