import { requireAccess, silentLogger } from '@tdnode/common';
import type { RowWrite, RowsWritten, Session } from '@tdnode/contracts';
import { CatalogCache } from '../catalog/catalog-cache.ts';
import type { WriteContext } from '../data-service.ts';
import { Inserter } from './insert.ts';
import { ObservedStatement, codeOf } from '../sessions/observe.ts';
import type { PointOptions } from './points/point-catalog.ts';
import type { PointsWritten, ReadPoints } from './points/point-source.ts';
import { PointWriter, type PointCounts, type PointSettings } from './points/point-writer.ts';
import { Payloads } from './rows/payloads.ts';
import type { TagInput } from './tables/bind-columns.ts';
import { RowWriter } from './tables/row-writer.ts';
import type { CoordinatorOptions } from '../coordinator-options.ts';

/** What the slow query log shows for a write without SQL. */
const TYPED_WRITE = Buffer.from('insert (typed rows)');

const DEFAULT_POINTS: PointSettings = {
  createsDatabases: false,
  maxSeries: 1_000_000_000,
  logger: silentLogger,
};

/** The three kinds of write, over one catalog cache: INSERT, typed rows and schemaless points. */
export class Writes {
  readonly cache: CatalogCache;
  readonly inserter: Inserter;
  readonly rows: RowWriter;
  readonly #points: PointWriter;
  readonly #options: CoordinatorOptions;

  constructor(options: CoordinatorOptions) {
    this.#options = options;
    const { mnode, vnodes, clock } = options;
    this.cache = new CatalogCache(mnode, options.catalogBytes);
    const writing = {
      mnode,
      vnodes,
      clock,
      featureLevel: options.featureLevel,
      cache: this.cache,
      payloads: new Payloads(),
      pool: options.pool,
    };
    this.inserter = new Inserter(writing);
    this.rows = new RowWriter(writing);
    this.#points = new PointWriter({
      ...writing,
      cacheBytes: options.catalogBytes ?? Infinity,
      ...(options.points ?? DEFAULT_POINTS),
    });
  }

  /** The points written and refused since startup. */
  get pointCounts(): PointCounts {
    return this.#points.counts;
  }

  async writePoints(
    db: string,
    read: ReadPoints,
    context: WriteContext & PointOptions,
  ): Promise<PointsWritten> {
    const { mnode } = this.#options;
    const timezone = this.#options.zone().name;
    const session: Session = { user: context.user, db: undefined, timezone, dialect: 2 };
    const user = mnode.peekUser?.(session.user) ?? (await mnode.user(session.user));
    requireAccess(user, [{ db, right: 'write' }]);
    return await this.#points.write(db, read, session, context);
  }

  async writeRows(
    write: RowWrite<TagInput>,
    { user, signal, missingHistory }: WriteContext,
  ): Promise<RowsWritten> {
    const timezone = this.#options.zone().name;
    const observed = new ObservedStatement('insert', user, TYPED_WRITE, this.#options);
    try {
      const session: Session = { user, db: undefined, timezone, dialect: 2, missingHistory };
      const written = await this.rows.write(write, session, signal);
      observed.report(0, written.rows);
      return written;
    } catch (error) {
      observed.report(codeOf(error), 0);
      throw error;
    }
  }
}
