import { literalNode, type Bindings } from '../ast/bound.ts';
import { mapParameters } from '../ast/map-parts.ts';
import type {
  Expression,
  FromTable,
  NumberLiteral,
  ParameterReference,
  SelectBranch,
  SelectStatement,
  StringLiteral,
} from '../ast/query.ts';
import { isDigit } from '../lexer/characters.ts';
import type { PlainLiterals } from './plain-literals.ts';
import { namesItsTable, withParameters, type PlainSelect } from './shapes.ts';

/**
 * A parsed select that serves as a template for others, which differ only in literals of the where
 * clause and in the trailing digits of the table's name.
 */
export class SelectTemplate {
  readonly #select: SelectStatement;
  readonly #branch: SelectBranch;
  readonly #from: FromTable;
  readonly #count: number;
  /** A bound value may mean something else than a literal, so the same tokens must be bound. */
  readonly #boundTokens: string | undefined;
  /**
   * The indexes of the plain literals that may vary, and their positions in the template's text.
   */
  readonly #variableLiterals: readonly number[];
  readonly #starts: readonly number[];
  readonly #ends: readonly number[];
  readonly #areNumbers: readonly boolean[];
  /** The text before each variable literal, and after the last. */
  readonly #between: readonly string[];

  constructor(
    text: string,
    { select, branch, from }: PlainSelect,
    literals: PlainLiterals,
    bindings: Bindings | undefined,
  ) {
    this.#boundTokens = bindings?.tokens;
    this.#select = { ...select, shape: this };
    this.#from = from;
    this.#count = literals.count;
    const { starts, ends, count } = literals;
    const inWhere = new Set<number>();
    const indexOf = ({ start }: Expression): number => {
      const index = starts.subarray(0, count).indexOf(start);
      inWhere.add(index);
      return index;
    };
    this.#branch = { ...branch, where: branch.where && withParameters(branch.where, indexOf) };
    const tableEnd = from.alias === undefined && !namesItsTable(branch) ? from.end : 0;
    this.#variableLiterals = Array.from({ length: count }, (_, i) => i).filter(
      (i) => inWhere.has(i) || (ends[i] === tableEnd && isDigit(text.charCodeAt(starts[i]!))),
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
  instantiate(
    text: string,
    literals: PlainLiterals,
    bindings: Bindings | undefined,
  ): SelectStatement | undefined {
    if (bindings?.tokens !== this.#boundTokens || !this.#matches(text, literals)) return undefined;
    if (this.#variableLiterals.length === 0) return this.#select;
    const { where } = this.#branch;
    const filled =
      where && mapParameters(where, (parameter) => literalAt(parameter, text, literals, bindings));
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
}

/** A parameter's index is that of its plain literal. */
function literalAt(
  { index, start, end }: ParameterReference,
  text: string,
  { starts, ends }: PlainLiterals,
  bindings: Bindings | undefined,
): Expression {
  const from = starts[index]!;
  const to = ends[index]!;
  const literal: NumberLiteral | StringLiteral = isDigit(text.charCodeAt(from))
    ? { kind: 'number', form: 'integer', text: text.slice(from, to), start, end }
    : { kind: 'string', value: text.slice(from + 1, to - 1), start, end };
  return literalNode(literal, text, from, bindings);
}
