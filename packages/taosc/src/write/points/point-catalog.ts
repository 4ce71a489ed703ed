/** The lookups and DDL for a write of points: its database, supertables and child tables. */
import { ErrorCode, TaosError, errorMessageOf, type Logger } from '@tdnode/common';
import {
  taggedSupertable,
  type DbMeta,
  type MnodeService,
  type Session,
  type TableMeta,
} from '@tdnode/contracts';
import { printName } from '@tdnode/sql';
import type { CacheInvalidator } from '../../catalog/cache-invalidator.ts';
import { isPermanent } from '../write-errors.ts';
import type { KnownSeries } from './known-series.ts';
import type { PointDatabase } from './point-database.ts';
import type { NewSeries } from './schema-growth.ts';
import { childTableName } from './series-key.ts';
import type { SeriesLimit } from './series-limit.ts';
import { isTableName, supertableOf, type Supertable } from './supertable.ts';

/**
 * The options, other than `keep`, of a database that a protocol creates. As senders of these
 * protocols expect, timestamps keep their full precision, future timestamps are accepted, and
 * fields that are sent separately are merged.
 */
export const POINT_DATABASE_OPTIONS = "precision 'ns' update 2 future 36500";
/** The `keep` of such a database unless its creator chooses one, in days. */
export const POINT_DATABASE_KEEP = 36_500;

/** The dependencies of a `PointCatalog`. */
export interface PointEnvironment {
  readonly mnode: MnodeService;
  readonly invalidator: CacheInvalidator;
  readonly logger: Logger;
  readonly limit: SeriesLimit;
  /** Whether a write creates the database that it names. */
  readonly createsDatabases: boolean;
}

/** What a write of points may change. By default, all that the settings allow. */
export interface PointOptions {
  /** Fails instead of creating the database. */
  readonly needsDatabase?: boolean;
  /** Changes nothing, and reports the points that the schema or the database's options refuse. */
  readonly isDryRun?: boolean;
}

/** The maximum number of names in one call to the mnode. */
const TABLES_PER_CALL = 5000;

/** Does the catalog work of one request, with its user's rights, and remembers what failed. */
export class PointCatalog {
  /** Statements that the mnode refused, with the reason. Another request may have made the same change first. */
  readonly failedStatements = new Map<string, string>();
  /** The number of series that the series limit has refused. */
  seriesOverLimit = 0;
  readonly isDryRun: boolean;
  readonly #createsDatabase: boolean;
  /** Why a series cannot have a table, by measurement and table name. */
  readonly #refusedTables = new Map<string, string>();
  readonly #environment: PointEnvironment;
  readonly #db: string;
  readonly #session: Session;

  constructor(environment: PointEnvironment, db: string, session: Session, options: PointOptions) {
    this.isDryRun = options.isDryRun === true;
    this.#createsDatabase =
      environment.createsDatabases && !this.isDryRun && options.needsDatabase !== true;
    this.#environment = environment;
    this.#db = db;
    this.#session = session;
  }

  /** Looks the database up, and creates it if that is allowed; throws TaosError. */
  async openDatabase(database: PointDatabase): Promise<void> {
    const { mnode, invalidator, logger } = this.#environment;
    const db = this.#db;
    if (!isTableName(db))
      throw new TaosError(ErrorCode.MND_INVALID_DB, undefined, {
        detail: `invalid database name "${db}"`,
      });
    const load = (): Promise<DbMeta | undefined> =>
      invalidator.fill(
        db,
        () => mnode.database(db),
        (found) => (database.meta = found),
      );
    let meta = await load();
    if (meta === undefined && this.#createsDatabase) {
      const statement = `create database if not exists ${printName(db)} keep ${POINT_DATABASE_KEEP} ${POINT_DATABASE_OPTIONS}`;
      await mnode.execute(statement, this.#session);
      logger.info('DND', `user ${this.#session.user}, by writing points: ${statement}`);
      meta = await load();
    }
    if (meta !== undefined) return;
    throw new TaosError(ErrorCode.MND_DB_NOT_SELECTED, undefined, {
      detail: `database not found: "${db}"`,
    });
  }

  /** Looks up and caches the supertables of measurements. */
  async lookUp(measurements: readonly string[], known: KnownSeries): Promise<void> {
    const { mnode, invalidator } = this.#environment;
    const asked: string[] = [];
    for (const name of measurements) {
      const table = mnode.peekTable?.(this.#db, name);
      if (table === undefined && isTableName(name)) asked.push(name);
      else known.setSupertable(name, supertableOf(name, table));
    }
    for (let from = 0; from < asked.length; from += TABLES_PER_CALL) {
      const names = asked.slice(from, from + TABLES_PER_CALL);
      await invalidator.fill(
        this.#db,
        () => mnode.tables(this.#db, names),
        (tables) =>
          names.forEach((name, i) => known.setSupertable(name, supertableOf(name, tables[i]))),
      );
    }
  }

  /**
   * Runs DDL. A statement that the mnode refuses permanently is recorded in `failedStatements`;
   * other errors are thrown.
   */
  async runDdl(statements: readonly string[]): Promise<void> {
    for (const statement of statements) {
      try {
        await this.#environment.mnode.execute(statement, this.#session);
      } catch (error) {
        if (!(error instanceof TaosError) || !isPermanent(error)) throw error;
        const hasDetail = error.detail !== undefined && error.detail !== error.message;
        this.failedStatements.set(
          statement,
          `${statement}: ${hasDetail ? `${error.message}: ` : ''}${errorMessageOf(error)}`,
        );
      }
    }
  }

  /**
   * Finds or creates the child tables of series, and records them in `known`. For a series that
   * cannot have a table, `refusalOf` then returns the reason.
   */
  async createTables(
    name: string,
    supertable: Supertable,
    series: readonly NewSeries[],
    known: KnownSeries,
  ): Promise<void> {
    const tagged = taggedSupertable(name, supertable.schemaUid, supertable.schema);
    for (let from = 0; from < series.length; from += TABLES_PER_CALL) {
      const wanted = series
        .slice(from, from + TABLES_PER_CALL)
        .map((one) => ({ ...one, name: childTableName(one.key) }));
      let tables = await this.#withinLimit(wanted);
      const ensure = (): Promise<TableMeta[]> =>
        this.#environment.mnode.ensureChildTables(this.#db, tagged, tables, this.#session, true);
      const metas = await ensure().catch(async (error: unknown) => {
        if (!(error instanceof TaosError) || error.code !== ErrorCode.MND_INVALID_TABLE_TYPE)
          throw error;
        tables = await this.#withoutViews(name, tables);
        return ensure();
      });
      tables.forEach((table, i) => {
        const meta = metas[i]!;
        if (meta.kind === 'child' && meta.schemaUid === supertable.schemaUid)
          known.series.resolve(table.series, meta);
        else
          this.#refusedTables.set(
            tableKeyOf(name, table.name),
            `table "${table.name}" exists, and is not a child table of "${name}"`,
          );
      });
    }
  }

  /** Refuses the series whose table names belong to views, and returns the others. */
  async #withoutViews<T extends { readonly name: string }>(
    measurement: string,
    tables: readonly T[],
  ): Promise<T[]> {
    const names = tables.map(({ name }) => name);
    const found = await this.#environment.mnode.lookUp(this.#db, names);
    const views = new Set(found?.views?.map(({ name }) => name));
    for (const name of views)
      this.#refusedTables.set(tableKeyOf(measurement, name), `"${name}" is a view`);
    return tables.filter(({ name }) => !views.has(name));
  }

  /** Selects the tables that already exist, and as many new ones as the series limit allows. */
  async #withinLimit<T extends NewSeries & { readonly name: string }>(
    wanted: readonly T[],
  ): Promise<readonly T[]> {
    const { limit, mnode } = this.#environment;
    let room = await limit.take(this.#db, wanted.length, this.#session);
    if (room >= wanted.length) return wanted;
    const existing = await mnode.tables(
      this.#db,
      wanted.map(({ name }) => name),
    );
    const reason = `too many series: database "${this.#db}" may have ${limit.max} tables (smlMaxSeries)`;
    return wanted.filter(({ name, key }, i) => {
      if (existing[i] !== undefined || room-- > 0) return true;
      this.#refusedTables.set(tableKeyOf(key.measurement, name), reason);
      this.seriesOverLimit++;
      return false;
    });
  }

  /** The reason why a series cannot have a table, if one is known. */
  refusalOf(key: NewSeries['key']): string | undefined {
    if (key.table !== undefined && !isTableName(key.table))
      return `"${key.table}" is too long for the name of a table`;
    if (this.#refusedTables.size === 0) return undefined;
    return this.#refusedTables.get(tableKeyOf(key.measurement, childTableName(key)));
  }
}

function tableKeyOf(measurement: string, table: string): string {
  return JSON.stringify([measurement, table]);
}
