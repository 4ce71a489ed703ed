import type { Statement } from '../ast/statement.ts';
import type { ParseOptions } from '../parser/cursor.ts';
import { parseStatement } from '../parser/statement.ts';
import { KnownSelect } from './known-select.ts';
import { PlainLiterals } from './plain-literals.ts';

/** Longer statements are not cached. */
const LONGEST = 2048;
/** The size of the direct-mapped cache, a power of two. On a collision the later select wins. */
const PLACES = 1024;

/**
 * The parse cache. Dashboards repeat a few queries with different times and names. A select that
 * differs from a cached one only in plain literals of its where clause, or in the trailing digits
 * of its table's name, reuses that tree with the new values substituted.
 */
export class KnownSelects {
  readonly #known: (KnownSelect | undefined)[] = Array.from({ length: PLACES });
  /** The hash last seen in each slot. A select is cached on its second occurrence. */
  readonly #seen = new Int32Array(PLACES);
  readonly #literals = new PlainLiterals();

  /**
   * Like `parseStatement`, except that on a cache hit the spans refer to the text of the cached
   * select. Both dialects share the cache, since only escapes are parsed differently and a text
   * with escapes is never cached.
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
