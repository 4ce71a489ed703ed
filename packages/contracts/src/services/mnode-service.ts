/** The metadata as coordinators use it: the mnode itself, or a caching client of `catalogCalls` and `feedCalls`. */
import type { Schema, TagValue } from '@tdnode/common';
import type {
  AdminResult,
  CatalogChange,
  DbMeta,
  Session,
  TableMeta,
  TaggedStable,
  UserMeta,
} from './catalog.ts';
import type { FeedService } from './feed.ts';

/** The client whose password is checked. Hashing takes time, which is shared fairly between clients. */
export interface LoginClient {
  /** `ip:port` */
  readonly address: string;
  /** Whether it has stopped waiting. */
  readonly isGone: () => boolean;
}

/** `name` and `uid`, with the tags of `schema`. */
export function taggedStable(name: string, uid: number, schema: Schema): TaggedStable {
  return { name, uid, tagIds: schema.tags.map(({ colId }) => colId) };
}

/** Each method throws TaosError. */
export interface MnodeService {
  /** Runs a statement that changes or shows metadata. It travels as text; an mnode in the same thread takes the parsed `statement`. */
  execute(sql: string, session: Session, statement?: object): Promise<AdminResult>;
  /** Checks a password; throws 3 for a wrong one, and 9 if too many checks are waiting. Without `client`, the server itself asks. */
  authenticate(user: string, password: string, client?: LoginClient): Promise<UserMeta>;
  /** Throws if there is no such user. */
  user(name: string): Promise<UserMeta>;
  /** The user without waiting, if the user and the given password are cached; otherwise `user` or `authenticate` can tell. */
  readonly peekUser?: (name: string, password?: string) => UserMeta | undefined;
  /** Undefined: there is no such database. */
  database(name: string): Promise<DbMeta | undefined>;
  /** One entry per name, undefined if there is no such table. Throws if there is no such database. */
  tables(db: string, names: readonly string[]): Promise<(TableMeta | undefined)[]>;
  /** One table without waiting; undefined if there is none, or if only `tables` can tell. Remote clients omit it. */
  readonly peekTable?: (db: string, name: string) => TableMeta | undefined;
  /**
   * Creates the child tables that do not exist, and returns one entry per name. `tags` are converted to the types of `stable.tagIds`.
   * Throws 1536 if that supertable has been replaced.
   *
   * `rowsFollow`: the caller writes rows next, through the `VnodeService` of this process. If those cannot overtake the creation of
   * their table, both travel together and this call does not wait for the vnode.
   */
  ensureChildTables(
    db: string,
    stable: TaggedStable,
    tables: readonly { readonly name: string; readonly tags: readonly TagValue[] }[],
    session: Session,
    rowsFollow?: boolean,
  ): Promise<TableMeta[]>;
  /** Topics, offsets and consumer groups. */
  readonly feed: FeedService;
  /** Calls back after each change that caches must know of; returns a function that stops that. */
  onChange(listener: (change: CatalogChange) => void): () => void;
}
