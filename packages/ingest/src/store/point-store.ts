/**
 * Stores the points of one request: looks up, makes and changes what they need, and sends one payload to each vgroup.
 *
 * A request is read again after a stable had to be looked up or changed (as an INSERT is, in `taosc`), since fields are read
 * as what its columns hold; rows that waited for nothing but new tables are kept. A vnode that does not know a table, or
 * knows a newer schema, makes the store forget what it knew and try once more, and so does an mnode that has the database or the
 * stable no more; rows that a vgroup has accepted are not sent again.
 */
import {
  ErrorCode,
  TaosError,
  sentenceOf,
  type Clock,
  type Logger,
  type VgId,
} from '@tdnode/common';
import {
  taggedStable,
  type DbMeta,
  type MnodeService,
  type Session,
  type TableMeta,
  type VnodeService,
} from '@tdnode/rpc';
import { printName } from '@tdnode/sql';
import { Submission, isStale, requireWriteTo } from '@tdnode/taosc';
import type { MeasurementRows } from '../points/measurement-rows.ts';
import { KnownSeries } from '../points/known-series.ts';
import type { SeriesCache } from '../points/series-cache.ts';
import { PointBatch, type NewSeries, type Refusal } from '../points/point-batch.ts';
import { outcomeOf } from '../door/outcome.ts';
import { storedFields } from '../points/stored-fields.ts';
import { childTableName, tagValues } from './child-table.ts';
import { rowsOutside } from './retention.ts';
import { RowOrder } from './row-order.ts';
import { Outgoing } from './send.ts';
import { SeriesLimit } from './series-limit.ts';
import { NEW_DATABASE, areTagsFitting, isFitting, schemaChanges } from './schema-changes.ts';

/** What the store works with. */
export interface PointStoreOptions {
  readonly mnode: MnodeService;
  readonly vnodes: VnodeService;
  readonly clock: Clock;
  readonly logger: Logger;
  /** Whether a database that is written to is made when there is none. */
  readonly createsDatabases: boolean;
  /** Child tables that a database may have before new series are refused. */
  readonly maxSeries: number;
}

/** What came by all doors since the start. */
export interface DoorCounts {
  readonly points: number;
  readonly refusedPoints: number;
  readonly refusedSeries: number;
}

/** What became of a request. */
export interface StoredPoints {
  readonly rows: number;
  readonly refusals: readonly Refusal[];
}

/** Reads the request into the batch; called again when a stable was missing or changed, and must then give the same points. */
export type ReadPoints = (batch: PointBatch) => void;

/** Readings of one request. */
const MAX_ROUNDS = 12;
/** Batches that are kept for requests to come: about as many as wait for new tables at a time. */
const MAX_FREE = 16;
/** Rows of a batch whose memory is worth keeping beside another one's. */
const SMALL_ROWS = 5000;
/** Child tables made at once. */
const TABLES_A_CALL = 5000;

/** What is known of one database. */
interface Database {
  /** undefined: something changed, it is to be asked for. */
  meta: DbMeta | undefined;
  known: KnownSeries;
  /** For the next requests: while some wait for their tables, others are read. */
  free: PointBatch[];
  /** By measurement; those that changed are missing. */
  readonly stables: Map<string, TableMeta>;
  /** uid of each measurement's stable as known last: another one has other child tables. */
  readonly uids: Map<string, number>;
}

/** What must be done before rows can be stored. */
interface Work {
  /** Whether it makes tables and changes no stable: the rows that were read stay as they are. */
  readonly keepsRows: boolean;
  run(): Promise<void>;
}

/** What one request has found out. */
interface Attempt {
  readonly session: Session;
  /** Statements that failed. One that is still needed when the schema has been read again cannot be done. */
  readonly failed: Map<string, string>;
  /** By measurement: rows that cannot be stored, and why. */
  readonly dropped: Map<MeasurementRows, ReadonlyMap<number, string>>;
  /** Series that the database has no room for. */
  readonly beyondLimit: Set<number>;
}

/** Writes points into databases; see the head of this file. */
export class PointStore {
  readonly #options: PointStoreOptions;
  readonly #databases = new Map<string, Database>();
  readonly #limit: SeriesLimit;
  /** Memory of the request that is being sent: it has left before another one is read. */
  readonly #order = new RowOrder();
  readonly #outgoing = new Outgoing();
  #counts: DoorCounts = { points: 0, refusedPoints: 0, refusedSeries: 0 };
  readonly #stop: () => void;

  constructor(options: PointStoreOptions) {
    this.#options = options;
    this.#limit = new SeriesLimit(options.maxSeries, options.mnode);
    this.#stop = options.mnode.onChange(({ db, table, user }) => {
      if (user !== undefined) return;
      const known = this.#databases.get(db);
      if (db === '') this.#databases.clear();
      if (known === undefined) return;
      if (table === undefined) {
        known.meta = undefined;
        known.stables.clear();
      } else known.stables.delete(table);
      // Fields read as what columns were are refused, and then nobody would look the columns up.
      known.known.unlearn(table);
    });
  }

  /** For `/metrics`. */
  get counts(): DoorCounts {
    return this.#counts;
  }

  /** Stops listening to the mnode. */
  close(): void {
    this.#stop();
  }

  /** Stores what `read` puts into the batch; throws TaosError when nothing could be tried. */
  async write(db: string, read: ReadPoints, session: Session): Promise<StoredPoints> {
    const { mnode, vnodes } = this.#options;
    await requireWriteTo([db], session, mnode);
    const attempt: Attempt = {
      session,
      failed: new Map(),
      dropped: new Map(),
      beyondLimit: new Set(),
    };
    const submission = new Submission(vnodes);
    let isRetry = false;
    let kept: PointBatch | undefined;
    for (let round = 0; round < MAX_ROUNDS; round++) {
      const database = this.#databases.get(db) ?? this.#add(db);
      const meta = database.meta ?? (await this.#open(db, database, session));
      if (meta !== database.meta) continue;
      const batch = kept?.isCurrent(database.known) === true ? kept : readAnew(database, read);
      kept = undefined;
      attempt.dropped.clear();
      const work = this.#workOf(database, batch, meta, attempt);
      if (work !== undefined) {
        if (work.keepsRows) kept = batch;
        else release(database, batch);
        try {
          await work.run();
        } catch (error) {
          if (isRetry || !isGone(error)) throw error;
          isRetry = true;
          kept = undefined;
          this.#databases.delete(db);
        }
        continue;
      }
      const sending = this.#send(batch, meta, attempt.dropped, submission);
      release(database, batch);
      const failure = await sending;
      if (failure.error === undefined) {
        this.#count(failure.stored, attempt.beyondLimit.size);
        return failure.stored;
      }
      if (isRetry || !isStale(failure.error)) throw failure.error;
      isRetry = true;
      this.#databases.delete(db);
    }
    throw new TaosError(ErrorCode.TSC_ACTION_IN_PROGRESS, undefined, {
      detail: `the tables of ${db} keep changing; try again`,
    });
  }

  #count({ rows, refusals }: StoredPoints, refusedSeries: number): void {
    const before = this.#counts;
    this.#counts = {
      points: before.points + rows,
      refusedPoints: before.refusedPoints + refusals.length,
      refusedSeries: before.refusedSeries + refusedSeries,
    };
  }

  #add(db: string): Database {
    const database: Database = {
      meta: undefined,
      known: new KnownSeries(),
      free: [],
      stables: new Map<string, TableMeta>(),
      uids: new Map<string, number>(),
    };
    this.#databases.set(db, database);
    return database;
  }

  async #open(db: string, database: Database, session: Session): Promise<DbMeta> {
    const { mnode, createsDatabases, logger } = this.#options;
    let meta = await mnode.database(db);
    if (meta === undefined && createsDatabases) {
      const statement = `create database if not exists ${printName(db)} ${NEW_DATABASE}`;
      await mnode.execute(statement, session);
      logger.info('DND', `user ${session.user}, by writing points: ${statement}`);
      meta = await mnode.database(db);
    }
    if (meta === undefined) {
      this.#databases.delete(db);
      throw new TaosError(ErrorCode.MND_DB_NOT_SELECTED, undefined, {
        detail: `database not found: "${db}"`,
      });
    }
    database.meta = meta;
    return meta;
  }

  /** What must be done before the batch can be stored; undefined: nothing. Rows that cannot be stored go to `dropped`. */
  #workOf(database: Database, batch: PointBatch, meta: DbMeta, attempt: Attempt): Work | undefined {
    const { session, failed, dropped, beyondLimit } = attempt;
    const { stables } = database;
    const now = this.#options.clock.now();
    const isReady = (rows: MeasurementRows): boolean =>
      rows.stored !== undefined &&
      isFitting(rows) &&
      rowsOutside(rows, meta.options, now).size === 0;
    for (const rows of batch.used) rows.complete();
    if (batch.newSeries.length === 0 && batch.used.every(isReady)) return undefined;
    const used = batch.used.filter(({ rows }) => rows > 0);
    const unknown = used
      .filter(({ name, stored }) => stored === undefined || !stables.has(name))
      .map(({ name }) => name);
    if (unknown.length > 0) {
      const missing = unknown.filter((name) => !this.#learn(database, meta, name));
      // What the stored columns hold is known then, and the fields are read as that.
      return { keepsRows: false, run: () => this.#lookUp(database, meta, missing) };
    }
    const newSeries = seriesByMeasurement(batch);
    const changed = new Map<string, readonly string[]>();
    const grown = new Map<TableMeta, readonly NewSeries[]>();
    for (const rows of used) {
      const stable = stables.get(rows.name)!;
      const schema = stable.uid === 0 ? undefined : stable.schema;
      const outside = rowsOutside(rows, meta.options, now);
      const own = newSeries.get(batch.series.measurements[rows.series[0]!]!) ?? [];
      if (outside.size === 0 && isFitting(rows)) {
        if (own.length === 0) continue;
        if (schema !== undefined && beyondLimit.size === 0 && areTagsFitting(own, schema)) {
          grown.set(stable, own);
          continue;
        }
      }
      const series = own.filter((one) => !beyondLimit.has(one.series));
      const table = `${printName(meta.name)}.${printName(rows.name)}`;
      const changes = schemaChanges(table, rows, series, schema, failed);
      let refused = changes.dropped;
      if (outside.size > 0 || beyondLimit.size > 0)
        refused = new Map([
          ...refused,
          ...outside,
          ...this.#rowsBeyondLimit(rows, beyondLimit, meta.name),
        ]);
      dropped.set(rows, refused);
      if (refused.size === rows.rows) continue;
      if (changes.statements.length > 0) changed.set(rows.name, changes.statements);
      else if (series.length > 0) {
        const wanted = withRows(series, rows, refused);
        if (wanted.length > 0) grown.set(stable, wanted);
      }
    }
    if (changed.size === 0 && grown.size === 0) return undefined;
    // All at once: a first request of Prometheus has hundreds of metrics, and the mnode writes what comes together together.
    const run = async (): Promise<void> => {
      await Promise.all([
        ...Array.from(changed, ([name, statements]) =>
          this.#change(database, name, statements, { session, failed }),
        ),
        ...Array.from(grown, ([stable, series]) =>
          this.#makeTables(meta.name, batch.series, stable, series, attempt),
        ),
      ]);
    };
    return { keepsRows: changed.size === 0, run };
  }

  #rowsBeyondLimit(
    { rows, series }: MeasurementRows,
    beyondLimit: ReadonlySet<number>,
    db: string,
  ): ReadonlyMap<number, string> {
    const refused = new Map<number, string>();
    const reason = `too many series: database "${db}" may have ${this.#limit.max} tables (smlMaxSeries)`;
    for (let row = 0; row < rows; row++)
      if (beyondLimit.has(series[row]!)) refused.set(row, reason);
    return refused;
  }

  /** Learns a stable at once where the mnode is in this process. */
  #learn(database: Database, meta: DbMeta, name: string): boolean {
    const table = this.#options.mnode.peekTable?.(meta.name, name);
    if (table === undefined) return false;
    keepStable(database, name, table);
    return true;
  }

  async #lookUp(database: Database, meta: DbMeta, names: readonly string[]): Promise<void> {
    if (names.length === 0) return;
    const found = await this.#options.mnode.tables(meta.name, names);
    names.forEach((name, i) =>
      keepStable(database, name, found[i] ?? missingStable(meta.name, name)),
    );
  }

  async #change(
    database: Database,
    name: string,
    statements: readonly string[],
    { session, failed }: Pick<Attempt, 'session' | 'failed'>,
  ): Promise<void> {
    for (const statement of statements) {
      try {
        await this.#options.mnode.execute(statement, session);
      } catch (error) {
        // Somebody else may have made the same change; what may do later is thrown.
        if (!(error instanceof TaosError) || outcomeOf(error) !== 'refused') throw error;
        failed.set(statement, sentenceOf(error));
      }
    }
    database.stables.delete(name);
  }

  async #makeTables(
    db: string,
    cache: SeriesCache,
    stable: TableMeta,
    series: readonly NewSeries[],
    { session, beyondLimit }: Attempt,
  ): Promise<void> {
    const { mnode } = this.#options;
    for (let from = 0; from < series.length; from += TABLES_A_CALL) {
      const wanted = series.slice(from, from + TABLES_A_CALL);
      const some = await this.#admitted(db, wanted, session);
      if (some.length < wanted.length) {
        const admitted = new Set(some);
        for (const one of wanted) if (!admitted.has(one)) beyondLimit.add(one.series);
      }
      // Two keys may name one series; the mnode makes its table once.
      const tables = some.map(({ key }) => ({
        name: childTableName(key),
        tags: tagValues(key, stable.schema.tags),
      }));
      const tagged = taggedStable(stable.name, stable.uid, stable.schema);
      const made = await mnode.ensureChildTables(db, tagged, tables, session, true);
      some.forEach((one, i) => cache.resolve(one.series, made[i]!));
    }
  }

  /** Series whose table is there, though this dnode does not know it yet, and as many others as there is room for. */
  async #admitted(
    db: string,
    series: readonly NewSeries[],
    session: Session,
  ): Promise<readonly NewSeries[]> {
    let room = await this.#limit.take(db, series.length, session);
    if (room >= series.length) return series;
    const names = series.map(({ key }) => childTableName(key));
    const known = await this.#options.mnode.tables(db, names);
    return series.filter((_, i) => known[i] !== undefined || room-- > 0);
  }

  /** Sends all payloads; nothing else may read into the batch before this has begun to wait. */
  async #send(
    batch: PointBatch,
    { options }: DbMeta,
    dropped: ReadonlyMap<MeasurementRows, ReadonlyMap<number, string>>,
    submission: Submission,
  ): Promise<{ readonly error: TaosError | undefined; readonly stored: StoredPoints }> {
    const refusals = [...batch.refusals];
    let stored = 0;
    for (const rows of batch.used) {
      if (rows.rows === 0) continue;
      const bad = dropped.get(rows) ?? NONE;
      for (const [row, reason] of bad) refusals.push({ line: rows.lines[row]!, reason });
      stored += rows.rows - bad.size;
      this.#order.arrange(rows, batch.series, options.precision, bad, submission.storedTables);
      this.#outgoing.add(rows, this.#order);
    }
    const sent = this.#outgoing.send(submission);
    refusals.sort((a, b) => a.line - b.line);
    return { error: await sent, stored: { rows: stored, refusals } };
  }
}

const NONE: ReadonlyMap<number, string> = new Map();

/** Whether the mnode has a database or stable no more that this dnode, which has not heard of it yet, counts on. */
function isGone(error: unknown): boolean {
  if (!(error instanceof TaosError)) return false;
  return (
    error.code === ErrorCode.MND_DB_NOT_SELECTED || error.code === ErrorCode.MND_INVALID_TABLE_NAME
  );
}

/** Reads the request into a free batch, or a new one. */
function readAnew(database: Database, read: ReadPoints): PointBatch {
  if (database.known.series.isFull) {
    database.known = new KnownSeries();
    database.free = [];
  }
  const batch = database.free.pop() ?? new PointBatch(database.known);
  batch.begin();
  read(batch);
  return batch;
}

/** The rows have left: their memory is for another request. Of large ones one is kept. */
function release({ free, known }: Database, batch: PointBatch): void {
  if (batch.series !== known.series) return;
  const rows = batch.used.reduce((sum, one) => sum + one.rows, 0);
  if (free.length === 0 || (free.length < MAX_FREE && rows <= SMALL_ROWS)) free.push(batch);
}

/** Remembers a stable, or that there is none (uid 0), and what its columns hold. */
function keepStable({ known, stables, uids }: Database, name: string, table: TableMeta): void {
  if (uids.get(name) !== table.uid) known.forget(name);
  uids.set(name, table.uid);
  if (table.kind !== 'stable')
    throw new TaosError(ErrorCode.TSC_INVALID_OPERATION, undefined, {
      detail: `"${name}" is a normal table, not a supertable: it cannot hold series`,
    });
  known.learn(name, storedFields(table));
  stables.set(name, table);
}

/** Stands for a stable that is to be made. */
function missingStable(db: string, name: string): TableMeta {
  return {
    uid: 0,
    db,
    name,
    kind: 'stable',
    vgId: 0 as VgId,
    schemaUid: 0,
    stableName: undefined,
    schema: { version: 0, columns: [], tags: [] },
  };
}

/** Series that have a row which is not refused: the others get no table. */
function withRows(
  series: readonly NewSeries[],
  { rows, series: seriesOfRow }: MeasurementRows,
  refused: ReadonlyMap<number, string>,
): readonly NewSeries[] {
  if (refused.size === 0) return series;
  const used = new Set<number>();
  for (let row = 0; row < rows; row++) if (!refused.has(row)) used.add(seriesOfRow[row]!);
  return series.filter((one) => used.has(one.series));
}

/** New series that have a row, by number of the measurement; those of refused lines get no table. */
function seriesByMeasurement(batch: PointBatch): Map<number, NewSeries[]> {
  const { newSeries, used, refusals } = batch;
  const groups = new Map<number, NewSeries[]>();
  if (newSeries.length === 0) return groups;
  let withRows: Set<number> | undefined;
  if (refusals.length > 0) {
    withRows = new Set();
    for (const { rows, series } of used)
      for (let row = 0; row < rows; row++) withRows.add(series[row]!);
  }
  for (const one of newSeries) {
    if (withRows?.has(one.series) === false) continue;
    const measurement = batch.series.measurements[one.series]!;
    const group = groups.get(measurement);
    if (group === undefined) groups.set(measurement, [one]);
    else group.push(one);
  }
  return groups;
}
