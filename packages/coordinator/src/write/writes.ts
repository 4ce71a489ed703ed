import { allows, isStateTableName, mayAccess, type Right, type StopSignal } from '@tdnode/common';
import type { RowSet, RowWrite, RowsWritten, Session, UserMeta } from '@tdnode/contracts';
import { rightToInsert, ruleOfInsert } from '@tdnode/sql';
import { mayWriteAll, writeCheckOf } from '../access/rights.ts';
import { forWholeDatabases } from '../access/user-tables.ts';
import type { CoordinatorOptions } from '../coordinator-options.ts';
import type { WriteContext } from '../data-service.ts';
import { ObservedStatement, codeOf } from '../sessions/observe.ts';
import type { WriteCounts } from '../sessions/write-counts.ts';
import type { InsertSession } from './insert.ts';
import type { Inserted } from './inserted.ts';
import type { PointOptions } from './points/point-catalog.ts';
import type { PointsWritten, ReadPoints } from './points/point-source.ts';
import type { PointCounts } from './points/point-writer.ts';
import { Payloads } from './rows/payloads.ts';
import type { TagInput } from './tables/bind-columns.ts';
import type { RowWriter } from './tables/row-writer.ts';
import { WriteGuard } from './write-guard.ts';
import { Writers } from './writers.ts';
import type { CatalogCache } from '../catalog/catalog-cache.ts';

/** What the slow query log shows for a write without SQL. */
const TYPED_WRITE = Buffer.from('insert (typed rows)');

/** The most sets of writers for single users. Beyond it, the least recently used set is closed. */
const OWN_WRITERS_MAX = 2048;
/**
 * The cache limit of each such set, as a share of `catalogBytes`. It can be generous: such users
 * seldom have tables in common, so few of them reach it.
 */
const OWN_CACHE_SHARE = 1 / 4;

type WriteRight = Exclude<Right, 'read'>;

/**
 * Checks the rights for each write, and hands it to the right writers. Users who write by grants on
 * tables have their own, whose caches have only those tables. All others share one set.
 */
export class Writes {
  readonly #options: CoordinatorOptions;
  readonly #common = {
    payloads: new Payloads(),
    counts: { points: 0, refusedPoints: 0, refusedSeries: 0 },
  };
  readonly #shared: Writers;
  readonly #byUser: WriteCounts;
  /** By right and login, the least recently used first. */
  readonly #own = new Map<string, { readonly rightsId: string; readonly writers: Writers }>();

  constructor(options: CoordinatorOptions, byUser: WriteCounts) {
    const { vnodes, catalogBytes: cacheBytes = Infinity } = options;
    const mnode = forWholeDatabases(options.mnode);
    this.#options = options;
    this.#byUser = byUser;
    const parts = { ...this.#common, mnode, vnodes, cacheBytes, isOfOneUser: false };
    this.#shared = new Writers(options, parts);
  }

  /** The tables that are cached for all users. */
  get cache(): CatalogCache {
    return this.#shared.cache;
  }

  /** The points written and refused since startup. */
  get pointCounts(): PointCounts {
    return { ...this.#common.counts };
  }

  /** The writers for a user's current rights. */
  writersFor(user: UserMeta, right: WriteRight): Writers {
    const { name, tableGrants, rightsId = '' } = user;
    if (tableGrants?.some((grant) => allows(grant, right)) !== true) return this.#shared;
    const key = `${right} ${name}`;
    let own = this.#own.get(key);
    this.#own.delete(key);
    if (own?.rightsId !== rightsId) {
      own?.writers.close();
      own = { rightsId, writers: this.#newWriters(name, right) };
    }
    this.#own.set(key, own);
    if (this.#own.size > OWN_WRITERS_MAX) {
      const [oldest, { writers }] = this.#own.entries().next().value!;
      this.#own.delete(oldest);
      writers.close();
    }
    return own.writers;
  }

  #newWriters(login: string, right: WriteRight): Writers {
    const { mnode, vnodes } = new WriteGuard(this.#options, login, right);
    const cacheBytes = (this.#options.catalogBytes ?? Infinity) * OWN_CACHE_SHARE;
    const parts = { ...this.#common, mnode, vnodes, cacheBytes, isOfOneUser: true };
    return new Writers(this.#options, parts);
  }

  /** Throws MND_NO_RIGHTS unless the user has the right in each database. */
  #checkedWriters(user: UserMeta, right: WriteRight, databases: Iterable<string>): Writers {
    if (mayWriteAll(user)) return this.#shared;
    const writers = this.writersFor(user, right);
    const mayWrite = writeCheckOf(user, { right, isPerTable: writers.isOfOneUser });
    for (const db of databases) mayWrite(db);
    return writers;
  }

  /** Runs an INSERT with values. Throws TaosError. */
  insert(sql: Uint8Array, session: InsertSession, user: UserMeta): Promise<Inserted> {
    if (mayWriteAll(user)) return this.#shared.inserter.execute(sql, session);
    const right = rightToInsert(ruleOfInsert(sql));
    const { inserter, isOfOneUser } = this.writersFor(user, right);
    return inserter.execute(sql, session, writeCheckOf(user, { right, isPerTable: isOfOneUser }));
  }

  /** Like `insert`, but only parses it; see `Inserter.check`. */
  checkInsert(sql: Uint8Array, session: InsertSession, user: UserMeta): void {
    const right = rightToInsert(ruleOfInsert(sql));
    const { inserter, isOfOneUser } = this.writersFor(user, right);
    inserter.check(sql, session, writeCheckOf(user, { right, isPerTable: isOfOneUser }));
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
    // Only a user without the right `write` needs `isSchemaless`.
    const marked = mayAccess(user, { db, right: 'write' })
      ? session
      : { ...session, isSchemaless: true };
    const counts = context.isDryRun === true ? undefined : this.#byUser;
    try {
      const { points } = this.#checkedWriters(user, 'insert', [db]);
      const written = await points.write(db, read, marked, context);
      counts?.add(session.user, written.rows, written.refusals.length);
      return written;
    } catch (error) {
      counts?.addFailure(session.user);
      throw error;
    }
  }

  /** Writes typed rows for a statement. The observer gets that statement, and not these writes. */
  readonly rows: Pick<RowWriter, 'write'> = {
    write: (write, session, signal) => this.#writeRows(write, session, signal),
  };

  async writeRows(
    write: RowWrite<TagInput>,
    { user, signal, missingHistory }: WriteContext,
  ): Promise<RowsWritten> {
    const timezone = this.#options.zone().name;
    const observed = new ObservedStatement('insert', user, TYPED_WRITE, this.#options);
    try {
      const session: Session = { user, db: undefined, timezone, dialect: 2, missingHistory };
      const written = await this.#writeRows(write, session, signal);
      observed.report(0, written.rows);
      return written;
    } catch (error) {
      observed.report(codeOf(error), 0);
      throw error;
    }
  }

  async #writeRows(
    write: RowWrite<TagInput>,
    session: Session,
    signal: StopSignal | undefined,
  ): Promise<RowsWritten> {
    const { mnode } = this.#options;
    const user = mnode.peekUser?.(session.user) ?? (await mnode.user(session.user));
    const databases = new Set(write.sets.map(({ db }) => db));
    try {
      const { rows } = this.#checkedWriters(user, rightToWrite(write), databases);
      const written = await rows.write(write, session, signal);
      this.#byUser.add(session.user, written.rows, written.refused + written.expired);
      return written;
    } catch (error) {
      this.#byUser.addFailure(session.user);
      throw error;
    }
  }
}

/**
 * The right that a typed write needs. Writing a rollup's states needs `write`, not just `insert`:
 * they stand for stored rows, so a new state can change what queries return for those rows.
 */
function rightToWrite({ sets, rule, mode = 'insert' }: RowWrite<TagInput>): WriteRight {
  if (mode !== 'insert' || sets.some(hasStates)) return 'write';
  return rightToInsert(rule);
}

function hasStates({ supertable = '', tables }: RowSet<TagInput>): boolean {
  return isStateTableName(supertable) || tables.some(({ name }) => isStateTableName(name));
}
