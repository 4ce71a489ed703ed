/** The metadata as coordinators use it: the mnode itself, or a caching client of `catalogCalls` and `feedCalls`. */
import type { Schema, TagValue } from '@tdnode/common';
import type {
  AdminResult,
  CatalogChange,
  DbMeta,
  LookedUp,
  ReadChange,
  ScramChallenge,
  ScramLogin,
  ScramProof,
  SeriesRequest,
  SeriesTable,
  Session,
  TableMeta,
  TableUser,
  TaggedSupertable,
  UserMeta,
} from './catalog.ts';
import type { FeedService } from './feed.ts';
import type { DirectoryService } from './directory.ts';

/** The client whose password is checked. Hashing takes time, which is shared fairly between clients. */
export interface LoginClient {
  /** `ip:port` */
  readonly address: string;
  /** Whether the client has stopped waiting. */
  readonly isGone: () => boolean;
  /** Whether the caller enforces the limits of an inflow's token, which is otherwise refused. */
  readonly takesInflowToken?: boolean;
}

/** Builds a `TaggedSupertable` with the tag ids of `schema`. */
export function taggedSupertable(name: string, uid: number, schema: Schema): TaggedSupertable {
  return { name, uid, tagIds: schema.tags.map(({ colId }) => colId) };
}

/** Tells a thread whether its caches have the effects of all statements that have returned. */
export interface CatalogFreshness {
  readonly isCurrent: boolean;
  /** Resolves when the listeners have got the changes up to this call. Needs feature level `readLeases`. */
  confirm(): Promise<void>;
  /** Whether a vgroup may lack a finished statement's changes, which a lookup at the mnode delivers. */
  isLagging(db: string): boolean;
  /** For the changes that `MnodeService.onChange` leaves out. */
  onChange(listener: (change: ReadChange) => void): void;
}

/** The metadata operations of a coordinator. Each method throws TaosError on failure. */
export interface MnodeService {
  /**
   * Runs a statement that changes or shows metadata. It is sent as text; an mnode in the same
   * thread uses the parsed `statement`.
   */
  execute(sql: string, session: Session, statement?: object): Promise<AdminResult>;
  /**
   * Checks a password. Throws code 3 for a wrong one, and 9 if too many checks are queued. `client`
   * is omitted for the server's own checks.
   */
  authenticate(user: string, password: string, client?: LoginClient): Promise<UserMeta>;
  /** Starts a SCRAM login, also for an unknown user. Needs feature level `scram`. */
  scramChallenge(user: string): Promise<ScramChallenge>;
  /** Like `authenticate`. The caller ensures that the proof has a new nonce. */
  authenticateScram(proof: ScramProof, client: LoginClient): Promise<ScramLogin>;
  /** Throws if there is no such user. */
  user(name: string): Promise<UserMeta>;
  /**
   * Returns the user synchronously if it and the given password are cached. Otherwise the caller
   * must use `user` or `authenticate`.
   */
  readonly peekUser?: (name: string, password?: string) => UserMeta | undefined;
  /** Returns undefined if there is no such database. */
  database(name: string): Promise<DbMeta | undefined>;
  /** One entry per name, undefined if there is no such table. Throws if there is no such database. */
  tables(db: string, names: readonly string[]): Promise<(TableMeta | undefined)[]>;
  /**
   * `database` and then `tables` with views, in one round trip. Needs feature level `lookUp`.
   *
   * For a `user`, what no grant covers does not exist, and a supertable says which child tables are
   * `permitted`. Throws MND_NO_RIGHTS for what the user has only other rights on.
   */
  lookUp(db: string, names: readonly string[], user?: TableUser): Promise<LookedUp | undefined>;
  /**
   * Looks up one table synchronously. Undefined if it does not exist or needs `tables`. Remote
   * clients omit this method.
   */
  readonly peekTable?: (db: string, name: string) => TableMeta | undefined;
  /**
   * Creates the child tables that do not exist, and returns one entry per name. `tags` are
   * converted to the types of `stable.tagIds`. Throws 1536 if that supertable has been replaced.
   *
   * `rowsFollow`: the caller writes rows next, and calls again if a vnode lacks their table. So
   * this call does not wait until the vnodes have synced the tables.
   */
  ensureChildTables(
    db: string,
    supertable: TaggedSupertable,
    tables: readonly { readonly name: string; readonly tags: readonly TagValue[] }[],
    session: Session,
    rowsFollow?: boolean,
  ): Promise<TableMeta[]>;
  /**
   * Finds each series' table by its current tags, or creates one like `ensureChildTables`. Throws
   * 1536 if a supertable has been replaced, or a tag dropped or renamed. Needs feature level
   * `seriesByTags`.
   */
  ensureSeries(request: SeriesRequest, rowsFollow?: boolean): Promise<readonly SeriesTable[]>;
  /** Topics, offsets and consumer groups. */
  readonly feed: FeedService;
  readonly directory: DirectoryService;
  /** Without it, selects cache nothing. */
  readonly freshness?: CatalogFreshness;
  /**
   * Calls `listener` after each change that invalidates caches. Returns a function that
   * unsubscribes.
   */
  onChange(listener: (change: CatalogChange) => void): () => void;
}
