import type { SqlDialect } from '@tdnode/common';
import type { Bindings } from '../ast/bound.ts';
import type { Statement } from '../ast/statement.ts';
import { parseStatement } from '../parser/statement.ts';
import { SelectTemplate } from './select-template.ts';
import { PlainLiterals } from './plain-literals.ts';
import { MAX_CACHED_LENGTH, plainSelectOf } from './shapes.ts';

/** The size of the direct-mapped cache, a power of two. On a collision the later select wins. */
const SLOTS = 1024;
/** The dialect changes the low 6 bits of a slot's number, and the bindings change those above. */
const BINDING_SHIFT = 6;

interface CacheOptions {
  readonly dialect: SqlDialect;
  readonly bindings?: Bindings | undefined;
}

/**
 * The parse cache. Dashboards repeat a few queries with different times and names. A select that
 * differs from a cached one only in plain literals of its where clause, or in the trailing digits
 * of its table's name, reuses that tree with the new values substituted.
 */
export class ParseCache {
  readonly #templates: (SelectTemplate | undefined)[] = Array.from({ length: SLOTS });
  /** The hash last seen in each slot. A select is cached on its second occurrence. */
  readonly #seen = new Int32Array(SLOTS);
  readonly #literals = new PlainLiterals();

  /**
   * Like `parseStatement`, except that on a cache hit the spans refer to the text of the cached
   * select. A text has another slot in each dialect.
   */
  parse(text: string, options: CacheOptions): Statement {
    const literals = this.#literals;
    if (text.length > MAX_CACHED_LENGTH || !mayBeSelect(text) || !literals.find(text))
      return parseStatement(text, options);
    const { dialect, bindings } = options;
    // Bound values and exact names give other trees than the same literals, and so get other slots.
    const binding = bindings === undefined ? 0 : 1 + bindings.exactTables.size;
    const hash = literals.hash ^ dialect ^ (binding << BINDING_SHIFT);
    const slot = hash & (SLOTS - 1);
    const tree = this.#templates[slot]?.instantiate(text, literals, bindings);
    if (tree !== undefined) return tree;
    const statement = parseStatement(text, options);
    const plain = this.#seen[slot] === hash ? plainSelectOf(statement) : undefined;
    const template = plain && new SelectTemplate(text, plain, literals, bindings);
    if (template !== undefined) this.#templates[slot] = template;
    this.#seen[slot] = hash;
    return template?.instantiate(text, literals, bindings) ?? statement;
  }
}

function mayBeSelect(text: string): boolean {
  let at = 0;
  while (text.charCodeAt(at) <= 0x20) at++;
  return (text.charCodeAt(at) | 0x20) === 0x73;
}
