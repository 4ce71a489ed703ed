/**
 * Rewrites that must not change a result. A text for TDnode marks each place that has two spellings,
 * so that it holds the query both as generated and as rewritten.
 */
import { list, type Dice, type Maker, type Sql } from './sql.ts';

const MARKED = /«([^¦]*)¦([^»]*)»/g;

export function original(text: string): string {
  return text.replaceAll(MARKED, '$1');
}

export function rewritten(text: string): string {
  return text.replaceAll(MARKED, '$2');
}

/** `text`, which the rewritten query spells as `other`. */
export function respelled<T extends Sql>(text: T, other: string): T {
  return { ...text, td: `«${original(text.td)}¦${rewritten(other)}»` };
}

/** Conditions joined by `and`, which the rewritten query has in another order. */
export function conjunction(dice: Dice, conditions: readonly Sql[]): Sql {
  const text = list(conditions, ' and ');
  return conditions.length < 2
    ? text
    : respelled(text, list(dice.shuffled(conditions), ' and ').td);
}

/** A literal that the rewritten query may get from a scalar subquery. `nb` always has rows. */
export function viaSubquery<T extends Sql>({ dice }: Maker, literal: T, typedText = literal.td): T {
  if (!dice.chance(0.15)) return literal;
  return respelled(literal, `(select ${typedText}${dice.chance(0.5) ? '' : ' from nb limit 1'})`);
}

/** The name of a table, which the rewritten query may read through a subquery or a common table expression. */
export function wrapped(maker: Maker, table: string, columns: readonly string[]): string {
  const { dice, dialect, wrappers } = maker;
  // Dialect 2 treats tags and the groups of a supertable in ways of its own.
  if (dialect === 2 || !dice.chance(0.3)) return table;
  let other = `(select ${columns.join(', ')} from ${table})`;
  if (dice.chance(0.5)) {
    const name = maker.name('v');
    wrappers.push(`${name} as ${other}`);
    other = name;
  }
  return respelled({ td: table, duck: table }, other).td;
}
