import type { TagValue } from '@tdnode/common';
import {
  catalogCalls,
  feedCalls,
  implement,
  type AdminResult,
  type Call,
  type CatalogChange,
  type ChangeNews,
  type DbMeta,
  type FeedService,
  type LoginClient,
  type MnodeService,
  type Session,
  type TableMeta,
  type TaggedStable,
  type UserMeta,
} from '@tdnode/contracts';
import type { VerifiedCredentials } from '@tdnode/rpc';
import { ChangeFollower } from './change-follower.ts';
import { MasterFinder, type MasterFinderOptions } from './master-finder.ts';
import { isRepeatable } from './repeatable.ts';
import { UserCache } from './user-cache.ts';

/**
 * The metadata service for coordinators that do not share a thread with the mnode leader. It calls
 * the leader, caches users, and follows catalog changes.
 */
export class MnodeClient implements MnodeService {
  readonly feed: FeedService = implement(
    feedCalls,
    (call) => (request) => this.#finder.call(call as Call<unknown, unknown>, request),
  );
  readonly #finder: MasterFinder;
  readonly #changes: ChangeFollower;
  readonly #users: UserCache;

  /** `verified` is a shared cache of verified passwords; by default the client has its own. */
  constructor(options: MasterFinderOptions & { readonly verified?: VerifiedCredentials }) {
    this.#finder = new MasterFinder(options);
    this.#users = new UserCache(options.clock, options.verified);
    this.#changes = new ChangeFollower(this.#finder, options, {
      onChange: ({ db, user }) => {
        if (db === '') this.#users.forget(user);
      },
      onHeard: () => this.#users.heard(),
      onClose: () => this.#users.deafen(),
    });
  }

  /** The endpoint that last responded as the leader, for heartbeats and the log. */
  get master(): string | undefined {
    return this.#finder.master;
  }

  async execute(sql: string, session: Session): Promise<AdminResult> {
    const call = isRepeatable(sql)
      ? { ...catalogCalls.execute, isIdempotent: true }
      : catalogCalls.execute;
    return this.#heard(await this.#finder.call(call, { sql, session, place: this.#changes.place }));
  }

  async authenticate(user: string, password: string, client?: LoginClient): Promise<UserMeta> {
    const known = this.#users.verified(user, password);
    if (known !== undefined) return known;
    // After a cache reset, as on a leader change, comparing `passwordId` is much cheaper for the
    // mnode than hashing the password.
    if (this.#users.wasRight(user, password)) {
      const present = await this.user(user).catch(() => undefined); // a failure recurs below
      if (present !== undefined && this.#users.isRight(present, password)) return present;
    }
    const { generation } = this.#users;
    const request = { user, password, address: client?.address ?? '' };
    const found = await this.#finder.call(catalogCalls.authenticate, request);
    this.#users.remember(generation, found, password);
    return found;
  }

  peekUser(name: string, password?: string): UserMeta | undefined {
    return password === undefined ? this.#users.user(name) : this.#users.verified(name, password);
  }

  async user(name: string): Promise<UserMeta> {
    const known = this.#users.user(name);
    if (known !== undefined) return known;
    const { generation } = this.#users;
    const found = await this.#finder.call(catalogCalls.user, { name });
    this.#users.remember(generation, found);
    return found;
  }

  database(name: string): Promise<DbMeta | undefined> {
    return this.#finder.call(catalogCalls.database, { name });
  }

  async tables(db: string, names: readonly string[]): Promise<(TableMeta | undefined)[]> {
    return [...(await this.#finder.call(catalogCalls.tables, { db, names }))];
  }

  async ensureChildTables(
    db: string,
    stable: TaggedStable,
    tables: readonly { readonly name: string; readonly tags: readonly TagValue[] }[],
    session: Session,
  ): Promise<TableMeta[]> {
    const request = { db, stable, tables, session, place: this.#changes.place };
    return [...this.#heard(await this.#finder.call(catalogCalls.ensureChildTables, request))];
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
  hear(news: ChangeNews): void {
    this.#changes.take(news);
  }

  /** Stops following changes. */
  close(): void {
    this.#changes.close();
  }

  /**
   * Applies the changes of a response first, so that caches are current when the caller sees the
   * result.
   */
  #heard<T>({ value, news }: { readonly value: T; readonly news: ChangeNews }): T {
    this.#changes.take(news);
    return value;
  }
}
