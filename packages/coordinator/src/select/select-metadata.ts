/** Reads the metadata that a SELECT is planned with. Nothing is cached here, so none is stale. */
import {
  ErrorCode,
  TaosError,
  invalidOperation,
  yieldToEventLoop,
  tableKey,
  ticksPerSecond,
  type Precision,
} from '@tdnode/common';
import {
  Level,
  type DbMeta,
  type LookedUp,
  type MnodeService,
  type Session,
  type ViewDefinition,
} from '@tdnode/contracts';
import type { Listing, PlanEnvironment, PlanTable } from '@tdnode/query';
import { expandViews, tablesOf, type SelectStatement } from '@tdnode/sql';
import { namedTables } from '../catalog/named-tables.ts';
import { requireRights } from '../access/rights.ts';

/** The databases and tables that one SELECT names. */
export interface SelectMetadata {
  readonly databases: readonly DbMeta[];
  readonly precision: Precision;
  readonly table: PlanEnvironment['table'];
  readonly listing: NonNullable<PlanEnvironment['listing']>;
  readonly vgroups: PlanEnvironment['vgroups'];
}

/** Where metadata comes from. */
export interface MetadataSource {
  readonly mnode: MnodeService;
  /** A view that is planned only for its columns. It hides what is stored under its name. */
  readonly described?: PlacedView;
}

/** What decides whether a select may read databases of different precision. */
interface PrecisionRules {
  readonly featureLevel: () => number;
  /** Set if the select finds the rows that a statement changes. */
  readonly change?: object;
}

/** A view and its database. */
export interface PlacedView extends Omit<ViewDefinition, 'user' | 'created'> {
  readonly db: string;
  /** It is checked before it is stored. */
  readonly isNew?: boolean;
}

/** A select whose names have been looked up. */
export interface LookedUpSelect {
  /** With subqueries in place of views. */
  readonly statement: SelectStatement;
  readonly views: readonly PlacedView[];
  /** `found` is undefined for a database that the mnode does not have. */
  readonly byDatabase: readonly {
    readonly db: string;
    readonly names: readonly string[];
    readonly found: LookedUp | undefined;
  }[];
}

const noListing = (): undefined => undefined;

/** The metadata of a select from one table, if the mnode is on this thread and need not wait. */
export function peekMetadata(
  statement: SelectStatement,
  sessionDb: string | undefined,
  mnode: MnodeService,
): SelectMetadata | undefined {
  const from = statement.shape && statement.branches[0]!.from[0]!;
  if (from?.kind !== 'table') return undefined;
  const database = mnode.peekDatabase?.(from.db ?? sessionDb ?? '');
  const table = database && mnode.peekTable?.(database.name, from.name);
  if (database === undefined || table === undefined) return undefined;
  if (database.vgroups.length > 1 && namedTables(statement) !== undefined) return undefined;
  return {
    databases: [database],
    precision: database.options.precision,
    table: () => table,
    listing: noListing,
    vgroups: () => vgIdsOf(database),
  };
}

/**
 * Looks up the names in a select, and expands its views, one level in each round. The caller checks
 * the rights for the select as it is written, and this function those for what its views read.
 */
export async function lookUpSelect(
  written: SelectStatement,
  session: Session,
  source: MetadataSource,
): Promise<LookedUpSelect> {
  const views = source.described === undefined ? [] : [source.described];
  for (let statement = written; ;) {
    const known = views.length;
    if (known > 0) {
      if (statement !== written) await yieldToEventLoop();
      const byName = new Map(views.map((view) => [tableKey(view.db, view.name), view]));
      statement = expandViews(written, session.db, (db, name) => byName.get(tableKey(db, name)));
      await requireRights(statement, session, source.mnode);
    }
    const byDatabase: LookedUpSelect['byDatabase'][number][] = [];
    for (const [db, names] of namesByDatabase(statement, session.db)) {
      const found = await source.mnode.lookUp(db, names);
      byDatabase.push({ db, names, found });
      for (const view of found?.views ?? []) views.push({ ...view, db });
    }
    if (views.length === known) return { statement, views, byDatabase };
  }
}

/** The metadata of any select. `readListing` returns the rows of a system table. */
export async function readMetadata(
  { statement, byDatabase }: LookedUpSelect,
  sessionDb: string | undefined,
  source: MetadataSource & PrecisionRules,
  readListing: (db: string, name: string) => Promise<Listing | undefined>,
): Promise<SelectMetadata> {
  const databases = byDatabase.flatMap(({ found }) => found?.database ?? []);
  const precision =
    databases.length === 0 ? (statement.precision ?? 'ms') : finestPrecision(databases, source);
  const tables = new Map<string, PlanTable | undefined>();
  const listings = new Map<string, Listing | undefined>();
  for (const { db, names, found } of byDatabase) {
    if (found === undefined)
      for (const name of names) listings.set(tableKey(db, name), await readListing(db, name));
    else {
      for (const [i, name] of names.entries()) {
        const table = found.tables[i];
        tables.set(tableKey(db, name), table && plannedTable(table, found.database, precision));
      }
    }
  }
  const [first] = databases;
  const children = first && first.vgroups.length > 1 ? namedTables(statement) : undefined;
  const named = children && vgroupsOf(await source.mnode.tables(first!.name, children), first!);
  return {
    databases,
    precision,
    table: (db, name) => tables.get(tableKey(db ?? sessionDb ?? '', name)),
    listing: (db, name) => listings.get(tableKey(db ?? sessionDb ?? '', name)),
    vgroups: (db) => named ?? vgIdsOf(databases.find(({ name }) => name === db)),
  };
}

/** The table with what a statement of this precision needs to know of its database. */
function plannedTable(
  table: PlanTable,
  { options, rollups = [] }: DbMeta,
  precision: Precision,
): PlanTable {
  const schemaUid = table.schemaUid ?? table.uid;
  return {
    ...table,
    ...(options.precision !== precision && { coarserPrecision: options.precision }),
    ...(rollups.some(({ sourceUid }) => sourceUid === schemaUid) && { hasRollups: true }),
  };
}

function namesByDatabase(
  statement: SelectStatement,
  sessionDb: string | undefined,
): ReadonlyMap<string, readonly string[]> {
  const byDb = new Map<string, string[]>();
  for (const { db = sessionDb, name } of tablesOf(statement)) {
    if (db === undefined)
      throw new TaosError(ErrorCode.TSC_DB_NOT_SELECTED, undefined, {
        detail: `no database is selected for ${name}: run use <database>, or write db.${name}`,
      });
    if (byDb.get(db)?.push(name) === undefined) byDb.set(db, [name]);
  }
  return byDb;
}

function vgIdsOf(database: DbMeta | undefined): readonly number[] {
  return database?.vgroups.map(({ vgId }) => vgId) ?? [];
}

/** The vgroups of these child tables. Undefined means that all vgroups must be queried. */
function vgroupsOf(
  tables: readonly (PlanTable | undefined)[],
  db: DbMeta,
): readonly number[] | undefined {
  const vgIds = new Set<number>();
  for (const table of tables) if (table !== undefined && table.vgId !== 0) vgIds.add(table.vgId);
  // A vgroup that `db` does not list may come from a split after `db` was read. The query must see
  // the vgroups as they were before that split, so it goes to all of those.
  const isKnown = [...vgIds].every((id) => db.vgroups.some(({ vgId }) => vgId === id));
  return vgIds.size === 0 || !isKnown ? undefined : [...vgIds].toSorted((a, b) => a - b);
}

/** Returns the precision to which the times of all these databases are converted. Throws if they cannot be. */
function finestPrecision(databases: readonly DbMeta[], rules: PrecisionRules): Precision {
  const perSecond = ({ options }: DbMeta): number => ticksPerSecond(options.precision);
  const finest = databases.reduce((best, one) => (perSecond(one) > perSecond(best) ? one : best));
  const { precision } = finest.options;
  const other = databases.find(({ options }) => options.precision !== precision);
  if (other === undefined) return precision;
  const refusal = (remedy: string): TaosError =>
    invalidOperation(
      'tables of different precision',
      `${other.name} has precision ${other.options.precision}, ${finest.name} has ${precision}: ${remedy}`,
    );
  // The times that the select returns must be those by which the rows are stored.
  if (rules.change !== undefined) throw refusal('update and delete read only one precision');
  if (rules.featureLevel() < Level.mixedPrecisions)
    throw refusal(
      `query them separately until the cluster has feature level ${Level.mixedPrecisions}`,
    );
  return precision;
}
