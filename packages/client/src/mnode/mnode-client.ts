import type { TagValue } from '@tdnode/common';
import {
  NetworkError,
  catalogCalls,
  directoryCalls,
  feedCalls,
  implement,
  type AdminResult,
  type Call,
  type CatalogChange,
  type CatalogUpdate,
  type ChangePosition,
  type Confirmation,
  type DbMeta,
  type DirectoryService,
  type FeedService,
  type LoginClient,
  type LookedUp,
  type MnodeService,
  type ScramChallenge,
  type ScramLogin,
  type ScramProof,
  type SeriesRequest,
  type SeriesTable,
  type Session,
  type TableMeta,
  type TableUser,
  type TaggedSupertable,
  type UserMeta,
} from '@tdnode/contracts';
import type { VerifiedCredentials } from '@tdnode/rpc';
import { CatalogWatcher, type CatalogWatcherOptions } from './catalog-watcher.ts';
import { LeaderFinder, isLeaderChangeError, type LeaderFinderOptions } from './leader-finder.ts';
import { isRepeatable } from './repeatable.ts';
import { UserCache } from './user-cache.ts';

/**
 * The metadata service for coordinators that do not share a thread with the mnode leader. It calls
 * the leader, caches users, and follows catalog changes.
 *
 * Every statement and write looks up its user before it resolves names. That lookup enforces the
 * lease for the listeners' caches too: once it has ended, `user` first delivers the missed changes.
 */
export class MnodeClient implements MnodeService {
  readonly feed: FeedService = implement(
    feedCalls,
    (call) => (request) => this.#finder.call(call as Call<unknown, unknown>, request),
  );
  readonly directory: DirectoryService = implement(
    directoryCalls,
    (call) => (request) => this.#finder.call(call as Call<unknown, unknown>, request),
  );
  readonly #dnodeId: (() => number) | undefined;
  readonly #finder: LeaderFinder;
  readonly #changes: CatalogWatcher;
  readonly #users: UserCache;

  /** `verified` is a shared cache of verified passwords; by default the client has its own. */
  constructor(
    options: LeaderFinderOptions &
      CatalogWatcherOptions & { readonly verified?: VerifiedCredentials },
  ) {
    this.#dnodeId = options.dnodeId;
    this.#finder = new LeaderFinder(options);
    this.#users = new UserCache(options.clock, options.verified);
    this.#changes = new CatalogWatcher(this.#finder, options, {
      onChange: (change) => this.forgetUsers(change),
      onUpToDate: (leaseEnd) => this.#users.markFresh(leaseEnd),
      onClose: () => this.#users.markStale(),
    });
  }

  /** The endpoint that last responded as the leader, for heartbeats and the log. */
  get leader(): string | undefined {
    return this.#finder.leader;
  }

  /** For how much longer the caches may be used without news from the leader. */
  get leaseMs(): number {
    return this.#users.leaseMs;
  }

  async execute(sql: string, session: Session): Promise<AdminResult> {
    const call = isRepeatable(sql)
      ? { ...catalogCalls.execute, isIdempotent: true }
      : catalogCalls.execute;
    return this.#unwrap(
      await this.#finder.call(call, { sql, session, place: this.#changes.position }),
    );
  }

  async authenticate(user: string, password: string, client?: LoginClient): Promise<UserMeta> {
    const known = this.#users.verifiedUser(user, password);
    if (known !== undefined) return known;
    // The user is not cached, as after a leader change, but this password was verified before.
    // Fetching the user and comparing its `passwordId`, which changes with the password, is much
    // cheaper for the mnode than hashing the password.
    if (this.#users.wasVerified(user, password)) {
      const present = await this.user(user).catch((error: unknown) => {
        // If the leader is unreachable, the call below would search for it again and double the
        // wait.
        if (error instanceof NetworkError || isLeaderChangeError(error, true)) throw error;
        return undefined; // recurs below, as a failed login
      });
      if (present !== undefined && this.#users.isVerified(present, password)) return present;
    }
    const { generation } = this.#users;
    const request = { user, password, address: client?.address ?? '' };
    const found = await this.#finder.call(catalogCalls.authenticate, request);
    this.#users.remember(generation, found, password);
    return found;
  }

  scramChallenge(user: string): Promise<ScramChallenge> {
    return this.#finder.call(catalogCalls.scramChallenge, { user });
  }

  async authenticateScram(proof: ScramProof, { address }: LoginClient): Promise<ScramLogin> {
    const { generation } = this.#users;
    const login = await this.#finder.call(catalogCalls.authenticateScram, { proof, address });
    this.#users.remember(generation, login.user);
    return login;
  }

  peekUser(name: string, password?: string): UserMeta | undefined {
    return password === undefined
      ? this.#users.user(name)
      : this.#users.verifiedUser(name, password);
  }

  async user(name: string): Promise<UserMeta> {
    const known = this.#users.user(name);
    if (known !== undefined) return known;
    const { generation } = this.#users;
    const found = await this.#finder.call(catalogCalls.user, { name });
    this.#users.remember(generation, found);
    if (this.leaseMs === 0) await this.#changes.catchUp();
    return found;
  }

  database(name: string): Promise<DbMeta | undefined> {
    return this.#finder.call(catalogCalls.database, { name });
  }

  async tables(db: string, names: readonly string[]): Promise<(TableMeta | undefined)[]> {
    return [...(await this.#finder.call(catalogCalls.tables, { db, names }))];
  }

  lookUp(db: string, names: readonly string[], user?: TableUser): Promise<LookedUp | undefined> {
    return this.#finder.call(catalogCalls.lookUp, { db, names, ...(user && { user }) });
  }

  async ensureChildTables(
    db: string,
    supertable: TaggedSupertable,
    tables: readonly { readonly name: string; readonly tags: readonly TagValue[] }[],
    session: Session,
    rowsFollow = false,
  ): Promise<TableMeta[]> {
    const place = this.#changes.position;
    const request = { db, stable: supertable, tables, session, place, rowsFollow };
    return [...this.#unwrap(await this.#finder.call(catalogCalls.ensureChildTables, request))];
  }

  async ensureSeries(wanted: SeriesRequest, rowsFollow = false): Promise<readonly SeriesTable[]> {
    const request = { ...wanted, place: this.#changes.position, rowsFollow };
    return this.#unwrap(await this.#finder.call(catalogCalls.ensureSeries, request));
  }

  /** Delivers the catalog changes so far, and returns what else selects need to trust their caches. */
  async confirm(readPlace: ChangePosition): Promise<Confirmation> {
    const request = { place: this.#changes.position, readPlace, dnodeId: this.#dnodeId?.() ?? 0 };
    return this.#unwrap(await this.#finder.call(catalogCalls.confirm, request));
  }

  /**
   * A change of database `''` means that changes may have been missed, so listeners must invalidate
   * everything.
   */
  onChange(listener: (change: CatalogChange) => void): () => void {
    return this.#changes.listen(listener);
  }

  /**
   * Applies changes that were pushed instead of polled. Listeners have been notified when this
   * returns.
   */
  applyChanges(news: CatalogUpdate): void {
    this.#changes.apply(news);
  }

  /** Evicts the cached users that a change covers. */
  forgetUsers({ db, user }: CatalogChange): void {
    if (db === '') this.#users.forget(user);
  }

  /** Stops following changes. */
  close(): void {
    this.#changes.close();
  }

  /**
   * Applies the changes of a response first, so that caches are current when the caller sees the
   * result.
   */
  #unwrap<T>({ value, news }: { readonly value: T; readonly news: CatalogUpdate }): T {
    this.#changes.apply(news);
    return value;
  }
}
