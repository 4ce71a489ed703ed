import { expressionsOf, mapParts, someExpression } from '../ast/map-parts.ts';
import type { Expression, FromTable, SelectBranch, SelectStatement } from '../ast/query.ts';
import type { Statement } from '../ast/statement.ts';
import { isDigit } from '../lexer/characters.ts';
import type { PlainLiterals } from './plain-literals.ts';

/**
 * A parsed select that serves as a template for others, which differ only in literals of the where
 * clause and in the trailing digits of the table's name.
 */
export class SelectTemplate {
  readonly #select: SelectStatement;
  readonly #branch: SelectBranch;
  readonly #from: FromTable;
  readonly #count: number;
  /**
   * The indexes of the plain literals that may vary, and their positions in the template's text.
   */
  readonly #variableLiterals: readonly number[];
  readonly #starts: readonly number[];
  readonly #ends: readonly number[];
  readonly #areNumbers: readonly boolean[];
  /** The text before each variable literal, and after the last. */
  readonly #between: readonly string[];

  /**
   * Creates a template. Undefined unless the statement is a single select of one table, without
   * subqueries.
   */
  static of(
    text: string,
    statement: Statement,
    literals: PlainLiterals,
  ): SelectTemplate | undefined {
    if (statement.kind !== 'select') return undefined;
    const [branch, ...others] = statement.branches;
    const [from, ...more] = branch?.from ?? [];
    if (branch === undefined || from?.kind !== 'table' || others.length + more.length > 0)
      return undefined;
    const hasSubquery = (part: Expression): boolean =>
      someExpression(part, (one) => 'select' in one);
    if (statement.tail !== undefined || expressionsOf(branch).some(hasSubquery)) return undefined;
    return new SelectTemplate(text, { select: statement, branch, from }, literals);
  }

  private constructor(
    text: string,
    { select, branch, from }: TemplateTree,
    literals: PlainLiterals,
  ) {
    this.#select = { ...select, shape: this };
    this.#branch = branch;
    this.#from = from;
    this.#count = literals.count;
    const { starts, ends, count } = literals;
    const { starts: written, hasQualifiers } = partsOf(branch);
    const tableEnd = from.alias === undefined && !hasQualifiers ? from.end : 0;
    this.#variableLiterals = Array.from({ length: count }, (_, i) => i).filter(
      (i) =>
        written.has(starts[i]!) || (ends[i] === tableEnd && isDigit(text.charCodeAt(starts[i]!))),
    );
    this.#starts = this.#variableLiterals.map((i) => starts[i]!);
    this.#areNumbers = this.#starts.map((start) => isDigit(text.charCodeAt(start)));
    this.#ends = this.#variableLiterals.map((i) => ends[i]!);
    this.#between = [0, ...this.#ends].map((from, i) => text.slice(from, this.#starts[i]));
  }

  /**
   * The tree for another text, or undefined if that differs in more than the variable literals. Its
   * spans refer to the template's text.
   */
  instantiate(text: string, literals: PlainLiterals): SelectStatement | undefined {
    if (!this.#matches(text, literals)) return undefined;
    if (this.#variableLiterals.length === 0) return this.#select;
    const { where } = this.#branch;
    const filled = where && this.#fill(where, text, literals);
    const branch = { ...this.#branch, from: [this.#fromOf(text, literals)], where: filled };
    return { ...this.#select, branches: [branch] };
  }

  /** The table, whose name may end with other digits. */
  #fromOf(text: string, { starts, ends }: PlainLiterals): FromTable {
    const from = this.#from;
    const at = this.#ends.indexOf(from.end);
    if (at < 0) return from;
    const literal = this.#variableLiterals[at]!;
    const digits = text.slice(starts[literal], ends[literal]);
    const letters = from.name.slice(0, from.name.length - (from.end - this.#starts[at]!));
    return { ...from, name: letters + digits };
  }

  #matches(text: string, { starts, ends, count }: PlainLiterals): boolean {
    if (count !== this.#count) return false;
    let at = 0;
    for (let i = 0; i < this.#variableLiterals.length; i++) {
      const between = this.#between[i]!;
      const start = starts[this.#variableLiterals[i]!]!;
      if (at + between.length !== start || !text.startsWith(between, at)) return false;
      if (isDigit(text.charCodeAt(start)) !== this.#areNumbers[i]) return false;
      at = ends[this.#variableLiterals[i]!]!;
    }
    const rest = this.#between.at(-1)!;
    return at + rest.length === text.length && text.endsWith(rest);
  }

  #fill(expression: Expression, text: string, literals: PlainLiterals): Expression {
    if (expression.kind !== 'number' && expression.kind !== 'string')
      return mapParts(expression, (part) => this.#fill(part, text, literals));
    const { start, end } = expression;
    const literal = this.#variableLiterals[this.#starts.indexOf(start)];
    if (literal === undefined) return expression;
    const from = literals.starts[literal]!;
    const to = literals.ends[literal]!;
    return expression.kind === 'number'
      ? { kind: 'number', form: expression.form, text: text.slice(from, to), start, end }
      : { kind: 'string', value: text.slice(from + 1, to - 1), start, end };
  }
}

interface TemplateTree {
  readonly select: SelectStatement;
  readonly branch: SelectBranch;
  readonly from: FromTable;
}

/** The start positions of the literals in the where clause, and whether any column is qualified. */
function partsOf(branch: SelectBranch): {
  readonly starts: ReadonlySet<number>;
  readonly hasQualifiers: boolean;
} {
  const starts = new Set<number>();
  let hasQualifiers = false;
  const visit = (part: Expression): Expression => {
    if (part.kind === 'number' || part.kind === 'string') starts.add(part.start);
    if (part.kind === 'column' || part.kind === 'star') hasQualifiers ||= part.table !== undefined;
    return mapParts(part, visit);
  };
  for (const expression of expressionsOf(branch)) visit(expression);
  starts.clear(); // that pass was only for qualifiers
  if (branch.where !== undefined) visit(branch.where);
  return { starts, hasQualifiers };
}
