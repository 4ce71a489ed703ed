/**
 * How everybody reaches the metadata, local or on another host. A statement travels as its text: the
 * mnode parses it itself, so that one grammar rules.
 */
import type {
  Batch,
  DbOptions,
  Schema,
  SqlDialect,
  SqlType,
  TableKind,
  TagValue,
  UserRights,
  VgId,
} from '@tdnode/common';
import type { FeedService } from './feed-service.ts';

export interface Session {
  readonly user: string;
  /** The database of a bare name, or undefined. */
  readonly db: string | undefined;
  /** IANA name or POSIX form, for literals and printed times. */
  readonly timezone: string;
  /** The dialect that the statement was written for. */
  readonly dialect: SqlDialect;
}

/** Head of a result column, as `column_meta` prints it. */
export interface ResultColumn {
  readonly name: string;
  readonly type: SqlType;
  readonly bytes: number;
  /** TIMESTAMP only: the precision its numbers are in, where it is not the database's (show: always ms). */
  readonly precision?: 'ms' | 'us' | 'ns';
}

export type AdminResult =
  | {
      readonly kind: 'affected';
      readonly rows: number;
      /** What heads the count instead of `affected_rows`: changes of columns and tags name them there. */
      readonly columns?: readonly ResultColumn[];
    }
  | {
      readonly kind: 'rows';
      readonly columns: readonly ResultColumn[];
      readonly batches: readonly Batch[];
    };

export interface VgroupMeta {
  readonly vgId: VgId;
  /** dnode ids of the replicas; the first is where to ask first. */
  readonly replicas: readonly number[];
  /** The vgroup that took tables in this one's last split. Queries and deletes tell it to the vnode. Omitted: it was never split. */
  readonly lastSplit?: number;
}

export interface DbMeta {
  readonly name: string;
  readonly options: DbOptions;
  readonly vgroups: readonly VgroupMeta[];
}

export interface TableMeta {
  readonly uid: number;
  readonly db: string;
  readonly name: string;
  readonly kind: TableKind;
  /** 0 for a stable. */
  readonly vgId: VgId;
  /** The stable's uid for a child table (its rows are written under it); the table's own otherwise. */
  readonly schemaUid: number;
  /** The stable of a child table. */
  readonly stableName: string | undefined;
  /** Shared between the child tables of a stable. */
  readonly schema: Schema;
}

export interface UserMeta extends UserRights {
  /** Another one after every change of the password; says nothing about it. */
  readonly passwordId: string;
  /** The dialect of requests that name none; left out: the server's. */
  readonly dialect?: SqlDialect;
}

/** Whose password is to be checked: that takes time, and who waits for it is served by turns. */
export interface LoginClient {
  /** `ip:port` */
  readonly address: string;
  /** Whether nobody waits for the answer any more. */
  readonly isGone: () => boolean;
}

/**
 * What changed, so that caches forget it. `table` undefined: the whole database; `db` empty: everything, or, with
 * `user`, that user and nothing else.
 */
export interface CatalogChange {
  readonly db: string;
  readonly table: string | undefined;
  readonly user?: string;
}

/** A supertable as its caller knew it when it read tag values. Its tags may have changed since: values are matched by id. */
export interface TaggedStable {
  readonly name: string;
  readonly uid: number;
  readonly tagIds: readonly number[];
}

/** `name` and `uid`, with the tags of `schema`. */
export function taggedStable(name: string, uid: number, schema: Schema): TaggedStable {
  return { name, uid, tagIds: schema.tags.map(({ colId }) => colId) };
}

export interface MnodeService {
  /**
   * Runs a statement that changes or shows metadata; throws TaosError. `statement`: what package sql made of the text, where
   * the caller has parsed it; only an mnode of the same thread uses it.
   */
  execute(sql: string, session: Session, statement?: object): Promise<AdminResult>;
  /**
   * Checks a password; throws TaosError 3 on a wrong one, 9 where too many wait. `client`: whom that is for; left out: the
   * server itself.
   */
  authenticate(user: string, password: string, client?: LoginClient): Promise<UserMeta>;
  /** The user by name; throws TaosError when there is none. */
  user(name: string): Promise<UserMeta>;
  /** The user, at once, where he and (if given) his password are known; undefined: `user` or `authenticate` can tell. */
  readonly peekUser?: (name: string, password?: string) => UserMeta | undefined;
  /** undefined: no such database. */
  database(name: string): Promise<DbMeta | undefined>;
  /** One answer a name, undefined where there is no such table. Names are lower-case. Throws when there is no such database. */
  tables(db: string, names: readonly string[]): Promise<(TableMeta | undefined)[]>;
  /**
   * As `tables` of one name, at once: undefined where there is no such table, or where only `tables` can tell.
   * A service that has to ask another dnode lacks it.
   */
  readonly peekTable?: (db: string, name: string) => TableMeta | undefined;
  /**
   * Creates child tables that do not exist yet, for `insert … using … tags`; `tags[i]` are literals already
   * converted to the types of `stable.tagIds`. Throws 1536 when that supertable has been replaced. Returns one TableMeta a name.
   *
   * `rowsFollow`: the caller writes rows next, by the `VnodeService` of this process. Where those cannot overtake the news of their
   * table, it need not wait until that is answered: they travel together. Who asks from elsewhere leaves it out.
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
  /** Calls back after each change that a cache must know of; returns the way to stop that. */
  onChange(listener: (change: CatalogChange) => void): () => void;
}
