/** Schemaless writes: points whose database, supertables, columns and child tables are created as they are needed. */
import {
  Account,
  TDENGINE_2,
  newOwner,
  updateOf,
  type Clock,
  type Logger,
  type ResourcePool,
} from '@tdnode/common';
import type { DbMeta, MnodeService, Session, VnodeService } from '@tdnode/contracts';
import { CacheInvalidator } from '../../catalog/cache-invalidator.ts';
import type { Payloads } from '../rows/payloads.ts';
import { runWrite } from '../run-write.ts';
import { PointCatalog, type PointEnvironment, type PointOptions } from './point-catalog.ts';
import { PointDatabase } from './point-database.ts';
import { PointSource, type PointsWritten, type ReadPoints } from './point-source.ts';
import type { RequestPart } from './request-part.ts';
import type { PointNaming } from './stored-names.ts';
import { writeInParts } from './write-in-parts.ts';

/** The settings of schemaless writes. */
export interface PointSettings {
  /** smlAutoCreateDB: a write creates the database that it names. */
  readonly createsDatabases: boolean;
  /** smlMaxSeries: child tables that a database may have before new series are refused. */
  readonly maxSeries: number;
  /** Returns the same object until it changes. Default: that of `compatibleWith 2`. */
  readonly naming?: () => PointNaming;
  readonly logger: Logger;
}

/** The dependencies and settings of a `PointWriter`. */
export interface PointWriterOptions extends PointSettings {
  readonly mnode: MnodeService;
  readonly vnodes: VnodeService;
  readonly clock: Clock;
  /** The memory for the series of all databases. */
  readonly cacheBytes: number;
  /** Whether the buffers of a request are kept for the next. */
  readonly keepsBatches: boolean;
  readonly counts: PointCounter;
  readonly payloads: Payloads;
  readonly pool: ResourcePool | undefined;
}

/** Totals since startup, for `/metrics`. */
export interface PointCounts {
  readonly points: number;
  readonly refusedPoints: number;
  readonly refusedSeries: number;
}

/** The totals, as writers add to them. */
export type PointCounter = { -readonly [Name in keyof PointCounts]: number };

/**
 * How often the log warns that points are written to a database with `update 0`, which ignores a
 * second value of a field with the same timestamp.
 */
const WARNING_INTERVAL_MS = 3_600_000;

/**
 * The cache may hold this many series beyond twice `maxSeries`, because that setting does not limit
 * the tables that SQL creates.
 */
const SPARE_SERIES = 1_000_000;

/** Writes points, and keeps each database's series cache up to date with the mnode. */
export class PointWriter {
  readonly #options: PointWriterOptions;
  readonly #environment: PointEnvironment;
  readonly #databases = new Map<string, PointDatabase>();
  readonly #warnedAt = new WeakMap<PointDatabase, number>();

  constructor(options: PointWriterOptions) {
    this.#options = options;
    const invalidator = new CacheInvalidator(options.mnode, ({ db, table }) => {
      for (const database of db === '' ? this.#databases.values() : [this.#databases.get(db)]) {
        if (database === undefined) continue;
        if (table === undefined) database.meta = undefined;
        database.known.invalidate(table);
      }
    });
    this.#environment = { ...options, invalidator };
  }

  /** Stops listening to the mnode. */
  close(): void {
    this.#environment.invalidator.close();
  }

  /** Stores the valid points and reports the others. Throws TaosError if the request as a whole fails. */
  write(
    db: string,
    read: ReadPoints,
    session: Session,
    options: PointOptions = {},
  ): Promise<PointsWritten> {
    return writeInParts((part) => this.#writePart(db, readerOf(part, read), session, options));
  }

  async #writePart(
    db: string,
    read: ReadPoints,
    session: Session,
    options: PointOptions,
  ): Promise<PointsWritten> {
    const { vnodes, clock, payloads, pool, counts, keepsBatches } = this.#options;
    let database = this.#databases.get(db);
    const naming = this.#options.naming?.() ?? TDENGINE_2;
    // The cached series belong to the supertables of one naming.
    if (database?.naming !== naming)
      this.#databases.set(
        db,
        (database = new PointDatabase(this.#databases, naming, keepsBatches)),
      );
    const catalog = new PointCatalog(this.#environment, db, session, options);
    const account = new Account(pool, newOwner(session.user));
    const source = new PointSource(database, catalog, payloads, read, clock.now(), account);
    const cachedBytes = database.known.byteSize;
    try {
      const written = await runWrite(source, vnodes, clock);
      if (catalog.isDryRun) return written;
      counts.points += written.rows;
      counts.refusedPoints += written.refusals.length;
      counts.refusedSeries += catalog.seriesOverLimit;
      if (written.rows > 0 && database.meta !== undefined && updateOf(database.meta.options) === 0)
        this.#warn(database, database.meta);
      return written;
    } catch (error) {
      // Forget the entry of a name that is no database, so that it takes no memory. One with cached
      // series stays, so that an outage of the mnode does not empty the cache.
      if (database.meta === undefined && database.known.byteSize === 0) this.#databases.delete(db);
      throw error;
    } finally {
      source.end();
      account.close();
      if (database.known.byteSize > cachedBytes) this.#evictIfFull(database);
    }
  }

  #evictIfFull(grown: PointDatabase): void {
    if (grown.known.isMostlyStale) grown.evict();
    // Far more series than tables are mostly refused or dropped ones, which deserve no more memory.
    const { size } = grown.known.series;
    if (size > this.#options.maxSeries * 2 + SPARE_SERIES) grown.evict();
    let bytes = 0;
    for (const { known } of this.#databases.values()) bytes += known.byteSize;
    if (bytes <= this.#options.cacheBytes) return;
    // Every database evicts, so that those which are dropped or idle shrink to nothing over time.
    for (const database of this.#databases.values()) database.evict();
  }

  #warn(database: PointDatabase, { name }: DbMeta): void {
    const { clock, logger } = this.#options;
    const now = clock.monotonic();
    if (now < (this.#warnedAt.get(database) ?? -Infinity) + WARNING_INTERVAL_MS) return;
    this.#warnedAt.set(database, now);
    logger.warn(
      'DND',
      `points are written to database ${name}, which has update 0: a field is ignored if its series already has a value for it at that timestamp. To let the later value count, run: alter database ${name} update 2`,
    );
  }
}

function readerOf(part: RequestPart, read: ReadPoints): ReadPoints {
  return (batch) => {
    part.rewind();
    batch.part = part;
    read(batch);
  };
}
