/** Names a new child table. The name must not change between releases: it also chooses among tables with equal tags. */
import { fnv1a64 } from '../read/names.ts';

const MAX_READABLE = 80;

/** A readable part and a 64-bit hash, such as `meters_pump_1_0f3a9c5e7b21d864`. `tags` are those that are not NULL. */
export function childTableName(
  supertable: string,
  tags: readonly (readonly [name: string, literal: string])[],
): string {
  const sorted = tags.toSorted(([a], [b]) => (a < b ? -1 : 1));
  const readable = [supertable, ...sorted.map(([, literal]) => literal)]
    .join('_')
    .toLowerCase()
    .replaceAll(/[^a-z0-9]+/g, '_')
    .slice(0, MAX_READABLE)
    .replaceAll(/^_|_$/g, '');
  const prefix = /^[a-z]/.test(readable) ? readable : `t${readable}`;
  const hashed = sorted.map(([name, literal]) => [name, hashedForm(literal)]);
  return `${prefix}_${fnv1a64(JSON.stringify([supertable, hashed]))}`;
}

/** In the hash, a quote within a string follows a backslash instead of being doubled. */
function hashedForm(literal: string): string {
  if (!literal.startsWith("'")) return literal;
  return `'${literal.slice(1, -1).replaceAll("''", "\\'")}'`;
}
