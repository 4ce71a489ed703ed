import { silentLogger } from '@tdnode/common';
import type { VnodeService } from '@tdnode/contracts';
import type { UserMnode } from '../access/user-tables.ts';
import { CatalogCache } from '../catalog/catalog-cache.ts';
import type { CoordinatorOptions } from '../coordinator-options.ts';
import { Inserter, type InsertEnvironment } from './insert.ts';
import { PointWriter, type PointCounter, type PointSettings } from './points/point-writer.ts';
import type { Payloads } from './rows/payloads.ts';
import { RowWriter } from './tables/row-writer.ts';

const DEFAULT_POINTS: PointSettings = {
  createsDatabases: false,
  maxSeries: 1_000_000_000,
  logger: silentLogger,
};

/** What one set of writers has of its own, and what it shares with the others. */
export interface WritersParts {
  readonly mnode: UserMnode;
  readonly vnodes: VnodeService;
  /** The memory for each of its two caches. */
  readonly cacheBytes: number;
  /**
   * Whether the set serves only one user. There may be many such sets, so they keep no buffers
   * between writes.
   */
  readonly isOfOneUser: boolean;
  readonly payloads: Payloads;
  readonly counts: PointCounter;
}

/** The three kinds of write, over one view of the catalog: INSERT, typed rows and schemaless points. */
export class Writers {
  readonly mnode: UserMnode;
  readonly cache: CatalogCache;
  readonly rows: RowWriter;
  readonly points: PointWriter;
  readonly isOfOneUser: boolean;
  readonly #environment: InsertEnvironment;
  readonly #inserter: Inserter | undefined;

  constructor(options: CoordinatorOptions, parts: WritersParts) {
    const { clock, pool, points = DEFAULT_POINTS } = options;
    const { mnode, vnodes, cacheBytes, isOfOneUser, payloads, counts } = parts;
    this.mnode = mnode;
    this.isOfOneUser = isOfOneUser;
    this.cache = new CatalogCache(mnode, cacheBytes);
    const writing = { mnode, vnodes, clock, cache: this.cache, payloads, pool };
    this.#environment = writing;
    this.#inserter = isOfOneUser ? undefined : new Inserter(writing);
    this.rows = new RowWriter(writing);
    const keepsBatches = !isOfOneUser;
    this.points = new PointWriter({ ...writing, ...points, cacheBytes, keepsBatches, counts });
  }

  get inserter(): Inserter {
    return this.#inserter ?? new Inserter(this.#environment);
  }

  /** Stops following the catalog. Running writes go on. */
  close(): void {
    this.cache.close();
    this.points.close();
  }
}
