/**
 * Selects that are not parsed again. Dashboards ask the same few questions over and over, with other times and names in them: one
 * that differs from a known one in plain literals of its where clause alone gets the tree of that one with these put in.
 */
import type { Statement } from '../ast/statement.ts';
import type { ParseOptions } from '../parser/cursor.ts';
import { parseStatement } from '../parser/statement.ts';
import { KnownSelect } from './known-select.ts';
import { PlainLiterals } from './plain-literals.ts';

/** Longer ones are not remembered. */
const LONGEST = 2048;
/** Places for selects, found by hash: of two that share one the later stays. A power of two. */
const PLACES = 1024;

/** See the head of this file. */
export class KnownSelects {
  readonly #known: (KnownSelect | undefined)[] = Array.from({ length: PLACES });
  /** Hashes of what was asked once: what comes twice is remembered. */
  readonly #seen = new Int32Array(PLACES);
  readonly #literals = new PlainLiterals();

  /**
   * As `parseStatement`, but for places (`Span`): those of a known select are where they were in the first one's text. Both dialects
   * share the cache, since only escapes are parsed differently and a text with escapes is never cached.
   */
  parse(text: string, options?: Pick<ParseOptions, 'dialect'>): Statement {
    const literals = this.#literals;
    if (text.length > LONGEST || !mayBeSelect(text) || !literals.find(text))
      return parseStatement(text, options);
    const { hash } = literals;
    const place = hash & (PLACES - 1);
    const tree = this.#known[place]?.treeOf(text, literals);
    if (tree !== undefined) return tree;
    const statement = parseStatement(text, options);
    const known =
      this.#seen[place] === hash ? KnownSelect.of(text, statement, literals) : undefined;
    if (known !== undefined) this.#known[place] = known;
    this.#seen[place] = hash;
    return statement;
  }
}

function mayBeSelect(text: string): boolean {
  return (text.charCodeAt(0) | 0x20) === 0x73;
}
