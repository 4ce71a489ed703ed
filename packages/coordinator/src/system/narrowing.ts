/**
 * Extracts constraints on names from a condition, to narrow a system table's scan. It only saves
 * work: the query still tests every row. Pure.
 */
import { matchesLike } from '@tdnode/common';
import { conjunctsOf, printLiteral, type Expression } from '@tdnode/sql';

const NAME_COLUMNS: ReadonlySet<string> = new Set([
  'db_name',
  'stable_name',
  'table_name',
  'table_schema',
  'tag_name',
]);

/** The databases, supertables and tables that a scan must return. */
export class Narrowing {
  readonly #values = new Map<string, ReadonlySet<string>>();
  #tablePattern: string | undefined;
  /** The column of each part of the condition that `allows` decides exactly; undefined for any other part. */
  readonly #decided: (string | undefined)[] = [];

  /** Without a condition, everything is allowed. */
  constructor(condition: Expression | undefined) {
    for (const part of conjunctsOf(condition)) {
      this.#decided.push(this.#restrictBy(part));
      if (part.kind !== 'binary') continue;
      const { op, left, right } = part;
      if (
        op === 'like' &&
        part.escape === undefined &&
        nameOf(left) === 'table_name' &&
        right.kind === 'string'
      )
        this.#tablePattern = right.value;
    }
  }

  /** Whether a row with this value in `column` could satisfy the condition. */
  allows(column: string, value: unknown): boolean {
    return this.#values.get(column)?.has(String(value)) ?? true;
  }

  /** Whether each row that `allows` accepts in all these columns satisfies the whole condition. */
  isExactFor(columns: readonly string[]): boolean {
    return this.#decided.every((column) => column !== undefined && columns.includes(column));
  }

  /** The values that `column` may have. Undefined if it may have any. */
  valuesOf(column: string): string[] | undefined {
    const values = this.#values.get(column);
    return values && [...values];
  }

  /** A pattern of `show … like` that matches at least the wanted tables, if the condition gives one. */
  get tablePattern(): string | undefined {
    const pattern = this.#widePattern;
    return pattern === '' ? undefined : pattern;
  }

  /** Whether the condition requires this value in `column`. */
  allowsOnly(column: string, value: string): boolean {
    const values = this.#values.get(column);
    return values?.size === 1 && values.has(value);
  }

  /**
   * A `like` clause for `show tables` and `show stables` that matches at least the wanted tables.
   * Empty if the condition gives no usable pattern.
   */
  get tablesLike(): string {
    const text = this.#widePattern;
    return text === '' ? '' : ` like ${printLiteral({ form: 'string', text })}`;
  }

  /** Like `allows` for `table_name`, but also tests the pattern. */
  allowsTable(name: string): boolean {
    if (!this.allows('table_name', name)) return false;
    const pattern = this.#widePattern;
    const bytes = Buffer.from(name);
    return (
      pattern === '' ||
      matchesLike(Buffer.from(pattern), { bytes, from: 0, to: bytes.length }, true)
    );
  }

  get #widePattern(): string {
    const [name, other] = this.#values.get('table_name') ?? [];
    // In a condition `_` may match one byte, but in `show` it matches one character, so widen it to
    // `%`.
    const pattern = other === undefined ? (name ?? this.#tablePattern?.replaceAll('_', '%')) : '';
    return pattern === undefined || pattern.includes('\\') ? '' : pattern;
  }

  /** A copy for tables in which `table_schema` names the database. */
  bySchema(): Narrowing {
    const copy = new Narrowing(undefined);
    copy.#tablePattern = this.#tablePattern;
    for (const [from, to] of [
      ['table_schema', 'db_name'],
      ['table_name', 'table_name'],
    ] as const) {
      const values = this.#values.get(from);
      if (values !== undefined) copy.#values.set(to, values);
    }
    return copy;
  }

  /** Returns the column, if `allows` can decide this part of the condition. */
  #restrictBy(part: Expression): string | undefined {
    if (part.kind === 'in') return this.#restrict(part.operand, part.items);
    if (part.kind === 'binary' && part.op === '=') return this.#restrict(part.left, [part.right]);
    return undefined;
  }

  #restrict(operand: Expression, items: readonly Expression[]): string | undefined {
    const column = nameOf(operand);
    const values = items.flatMap((item) => (item.kind === 'string' ? [item.value] : []));
    if (!NAME_COLUMNS.has(column) || values.length < items.length) return undefined;
    this.#values.set(column, new Set(values.filter((value) => this.allows(column, value))));
    // `allows` compares text, so it accepts a NULL cell for the string 'null', which the condition
    // does not. Its decision is then not exact.
    return values.includes('null') ? undefined : column;
  }
}

function nameOf(expression: Expression): string {
  return expression.kind === 'column' ? expression.name : '';
}
