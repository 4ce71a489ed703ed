/** The setting `search_path`, which selects the current database. */
import { PostgresError, SqlState } from '../wire/errors.ts';

/** The schemas that name no database of their own. */
const NEUTRAL = new Set(['', '$user', 'pg_catalog', 'pg_temp']);

/** A name as an item of the path. */
export function pathItem(name: string): string {
  return /^[a-z_][a-z\d_]*$/.test(name) ? name : `"${name.replaceAll('"', '""')}"`;
}

/**
 * The database that a path selects. A leading `public` is the one that the client connected to.
 * Throws PostgresError if tables would have to be looked up in several.
 */
export function databaseOfPath(path: string, connected: string | undefined): string | undefined {
  const names = Array.from(path.matchAll(/"((?:[^"]|"")*)"?|[^\s,"]+/g), ([item, quoted]) =>
    quoted === undefined ? item.toLowerCase() : quoted.replaceAll('""', '"'),
  ).filter((name) => !NEUTRAL.has(name));
  const [first = 'public'] = names;
  const database = first === 'public' ? connected : first;
  if (names.every((name) => name === database || name === 'public')) return database;
  throw new PostgresError(
    SqlState.invalidParameterValue,
    `invalid value for parameter "search_path": "${path}"; it must name only one database, before public`,
  );
}
