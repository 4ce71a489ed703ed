/** Databases and measurements by name or pattern. */
import type { DbMeta, TableMeta } from '@tdnode/contracts';
import { printName } from '@tdnode/sql';
import { firstColumnStrings } from '@tdnode/coordinator';
import { InfluxQueryError } from './query-error.ts';
import type { QuerySession } from './session.ts';
import type { Source } from './syntax.ts';

/** A source that is a measurement, or several. */
export type NamedSource = Exclude<Source, { kind: 'query' }>;

/** A measurement that a statement reads. */
export interface Measurement {
  readonly table: TableMeta;
  readonly database: DbMeta;
  readonly policy: string | undefined;
}

/** The database of that name, or else the session's. Throws TaosError and InfluxQueryError. */
export function requireDatabase(
  name: string | undefined,
  { data, context, db }: QuerySession,
): Promise<DbMeta> {
  const chosen = name ?? db;
  if (chosen === undefined || chosen === '') throw new InfluxQueryError('database name required');
  return data.catalog(context.user).requireDatabase(chosen);
}

const ALL: NamedSource = { kind: 'matching', db: undefined, policy: undefined, pattern: '' };

/**
 * The distinct measurements of the sources, or all if there is no source. Names that do not exist
 * are omitted.
 */
export async function measurementsOf(
  sources: readonly NamedSource[],
  session: QuerySession,
): Promise<readonly Measurement[]> {
  const { data, context } = session;
  const found = new Map<string, Measurement>();
  for (const source of sources.length === 0 ? [ALL] : sources) {
    const database = await requireDatabase(source.db, session);
    const policy = source.policy ?? session.policy;
    const names =
      source.kind === 'measurement'
        ? [source.name]
        : (
            await firstColumnStrings(
              await data.query(`show ${printName(database.name)}.stables`, context),
            )
          )
            .filter((name) => session.patterns.get(source.pattern).test(name))
            .sort();
    for (const table of await data.catalog(context.user).tables(database.name, names))
      found.set(JSON.stringify([table.uid, policy]), { table, database, policy });
  }
  return [...found.values()];
}
