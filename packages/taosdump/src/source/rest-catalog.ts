/**
 * The catalog over REST. `show` cannot be paged and is silently truncated at `restfulRowLimit`, so
 * each list is checked against a count that the server reports elsewhere, and a truncated list is
 * fetched again in parts, by name patterns.
 */
import { printName } from '@tdnode/sql';
import {
  catalogRows,
  type CatalogReader,
  type CatalogRow,
  type TableListing,
} from '../catalog/catalog-reader.ts';
import { DumpError } from '../dump-error.ts';
import type { RestClient, RestResult } from './rest-client.ts';
import { textOf } from './rest-json.ts';

/** The characters of TDengine's names, except `_`, which a pattern cannot spell. */
const NAME_CHARACTERS = 'abcdefghijklmnopqrstuvwxyz0123456789';
/** TDengine 2.1 takes patterns of 20 characters. */
const MAX_PREFIX_LENGTH = 19;
const MAX_PREFIXES = 2000;

/** The error for a list that cannot be fetched completely. */
export function truncatedListError(what: string, found: number): DumpError {
  return new DumpError(
    `the server lists only ${found} ${what}; raise restfulRowLimit in its taos.cfg`,
  );
}

/**
 * Calls `fetch` with ever narrower `like` patterns until `isDone`, or until it gives up. `fetch`
 * returns the number of rows, and a result with `limit` rows counts as truncated.
 */
export async function searchByName(
  fetch: (pattern: string) => Promise<number>,
  limit: number,
  isDone: () => boolean,
): Promise<void> {
  const cut = [''];
  const wildcards: string[] = [];
  const visit = async (prefix: string): Promise<void> => {
    const isTruncated = !isDone() && (await fetch(`${prefix}%`)) >= limit;
    if (isTruncated && prefix.length < MAX_PREFIX_LENGTH) cut.push(prefix);
  };
  for (let i = 0; i < MAX_PREFIXES && !isDone() && cut.length + wildcards.length > 0; i++) {
    const prefix = cut.pop();
    // `_` matches any character and so repeats work: it is tried last.
    if (prefix === undefined) {
      await visit(wildcards.shift()!);
      continue;
    }
    if (prefix !== '') await fetch(prefix);
    for (const character of NAME_CHARACTERS) await visit(prefix + character);
    wildcards.push(`${prefix}_`);
  }
}

/** The catalog of a server that is reached over REST. */
export class RestCatalog implements CatalogReader {
  readonly #client: RestClient;

  constructor(client: RestClient) {
    this.#client = client;
  }

  get isTdnode(): boolean {
    return this.#client.isTdnode;
  }

  async rows(sql: string): Promise<readonly CatalogRow[]> {
    const result = await this.#client.query(sql);
    if (result.isTruncated) throw truncatedListError(`rows of "${sql}"`, result.rows.length);
    return rowsOf(result);
  }

  async listTables(
    database: CatalogRow,
    named: readonly string[] | undefined,
  ): Promise<TableListing> {
    const name = String(database['name']);
    const db = printName(name);
    const supertables = await this.rows(`show ${db}.stables`);
    const tables = new Map<string, CatalogRow>();
    const hasNoSupertable = (row: CatalogRow): boolean => (row['stable_name'] ?? '') === '';
    let normal = 0;
    const fetch = async (pattern?: string): Promise<number> => {
      const like = pattern === undefined ? '' : ` like '${pattern}'`;
      const rows = rowsOf(await this.#client.query(`show ${db}.tables${like}`));
      for (const row of rows) {
        const table = String(row['table_name']);
        if (!tables.has(table) && hasNoSupertable(row)) normal++;
        tables.set(table, row);
      }
      return rows.length;
    };
    // Counted after the child tables, so that new ones cannot hide a normal table.
    const databases = await this.rows('show databases');
    const total = Number((databases.find((row) => row['name'] === name) ?? database)['ntables']);
    const children = supertables.reduce((sum, row) => sum + Number(row['tables']), 0);
    const supertableNames = new Set(supertables.map((row) => String(row['name'])));
    const isDone = (): boolean =>
      tables.size >= total ||
      (named?.every((table) => tables.has(table) || supertableNames.has(table)) ??
        normal >= total - children);
    const limit = await fetch();
    const isTruncated = limit > 0 && limit < total;
    if (isTruncated && supertables.length === limit)
      throw truncatedListError(`supertables of ${name}`, limit);
    if (isTruncated && databases.length === limit) throw truncatedListError('databases', limit);
    await searchByName(fetch, Math.max(limit, 1), isDone);
    if (!isDone()) throw truncatedListError(`of the ${total} tables of ${name}`, tables.size);
    return { supertables, tables: [...tables.values()] };
  }
}

/** The rows of a result by their column names. */
export function rowsOf({ names, rows }: Pick<RestResult, 'names' | 'rows'>): CatalogRow[] {
  const values = rows.map((row) =>
    row.map((value) => {
      if (typeof value === 'string') return Number(value);
      if (typeof value === 'boolean') return Number(value);
      return value === null ? null : textOf(value);
    }),
  );
  return catalogRows(names, values);
}
