/** Statements that administer databases, users, accounts, dnodes and running queries. */
import type { DuplicateRule, MissingHistory, Right, TdengineDialect } from '@tdnode/common';
import type { InflowClause } from './inflow.ts';
import type { Literal, Option, TableName, Word } from './name.ts';
import type { Expression, SelectStatement } from './query.ts';
import type { Span } from './span.ts';

/** `create database [if not exists] d options`, `create topic …`: options in written order, repeats kept. */
export interface CreateDatabase extends Span {
  readonly kind: 'createDatabase';
  /**
   * Written `create topic` without `as`: the topic of 2.1's enterprise edition, a database that
   * takes `partitions` too.
   */
  readonly topic: boolean;
  readonly ifNotExists: boolean;
  readonly name: string;
  /** Written in backquotes, so it need not be an identifier. */
  readonly quoted: boolean;
  readonly options: readonly Option[];
}

/** `alter database d options`, `alter topic …`. */
export interface AlterDatabase extends Span {
  readonly kind: 'alterDatabase';
  readonly topic: boolean;
  readonly name: string;
  readonly options: readonly Option[];
  /** The last `vgroups` of the options: vgroups are split until there are this many. */
  readonly vgroups?: number;
}

/** `drop database [if exists] d`. */
export interface DropDatabase extends Span {
  readonly kind: 'dropDatabase';
  readonly ifExists: boolean;
  readonly name: string;
}

/** `use name`. */
export interface UseDatabase extends Span {
  readonly kind: 'use';
  readonly name: string;
}

/** `syncdb d replica`: asks for a database's replicas to be synchronised; does nothing in 2.1.2. */
export interface SyncDatabase extends Span {
  readonly kind: 'syncDatabase';
  readonly name: string;
}

/** `check database d`: compares the replicas of each vgroup. */
export interface CheckDatabase extends Span {
  readonly kind: 'checkDatabase';
  readonly name: string;
}

/** `flush database d`: writes the memtables of all replicas to segment files. */
export interface FlushDatabase extends Span {
  readonly kind: 'flushDatabase';
  readonly name: string;
}

/** `compact database d`: flushes all replicas and rewrites their segment files. */
export interface CompactDatabase extends Span {
  readonly kind: 'compactDatabase';
  readonly name: string;
}

/** The lists that only dialect 3.3 has. The coordinator selects them from system tables. */
export type RecordedList =
  | 'alive'
  | 'anodes'
  | 'apps'
  | 'functions'
  | 'licences'
  | 'qnodes'
  | 'snodes'
  | 'system databases'
  | 'table distributed'
  | 'transactions';

/** What plain `show` lists. */
export type ShowWhat =
  | RecordedList
  | 'accounts'
  | 'alert states'
  | 'alerts'
  | 'backups'
  | 'child tables'
  | 'cluster'
  | 'cluster alive'
  | 'cluster balance'
  | 'cluster moves'
  | 'cluster disks'
  | 'cluster risks'
  | 'cluster space'
  | 'cluster settings'
  | 'cluster dnodes'
  | 'cluster maintenance'
  | 'cluster streams'
  | 'cluster vnodes'
  | 'cluster zones'
  | 'comments'
  | 'ttls'
  | 'schema_locks'
  | 'connections'
  | 'consumers'
  | 'databases'
  | 'dnodes'
  | 'dropped'
  | 'grants'
  | 'indexes'
  | 'jobs'
  | 'mnodes'
  | 'modules'
  | 'normal tables'
  | 'inflows'
  | 'pipes'
  | 'privileges'
  | 'queries'
  | 'scores'
  | 'sizes'
  | 'sources'
  | 'stables'
  | 'statements'
  | 'streams'
  | 'subscriptions'
  | 'tables'
  | 'tokens'
  | 'topics'
  | 'user privileges'
  | 'user usage'
  | 'users'
  | 'users full'
  | 'variables'
  | 'vgroups'
  | 'tsmas'
  | 'views'
  | 'vnodes';

/**
 * `show what`. `db` is that of `show d.tables`; `like` applies to tables, supertables and
 * variables, `table` to vgroups, indexes and table distributed, and `argument` to vnodes, jobs, privileges and cluster maintenance.
 */
export interface Show extends Span {
  readonly kind: 'show';
  readonly what: ShowWhat;
  readonly db: string | undefined;
  readonly like: Word | undefined;
  readonly table: string | undefined;
  readonly argument: Word | undefined;
  /** `show user databases`, in a dialect whose `show databases` has the system databases. */
  readonly omitsSystem?: true;
}

/** `show create database d`. */
export interface ShowCreateDatabase extends Span {
  readonly kind: 'showCreateDatabase';
  readonly name: string;
}

/** `show create user u`; not in 2.1.2. */
export interface ShowCreateUser extends Span {
  readonly kind: 'showCreateUser';
  readonly name: string;
}

/** `show create table t`, `show create stable t`. */
export interface ShowCreateTable extends Span {
  readonly kind: 'showCreateTable';
  /** Written `show create stable`. */
  readonly isSupertable: boolean;
  readonly table: TableName;
}

/** `create user u pass 'p'`. The password must be quoted, which is checked after parsing. */
export interface CreateUser extends Span {
  readonly kind: 'createUser';
  readonly name: string;
  readonly password: Word;
  /** If omitted, the cluster's `newUserPrivilege` applies. */
  readonly privilege?: Word;
  readonly dialect?: UserDialect;
  readonly maxTables?: TableLimit;
}

/** The number of tables that a user may have. */
export type TableLimit = number | 'none';

/** The dialect of a user's statements; `default` is the server's. */
export type UserDialect = TdengineDialect | 'default';

/**
 * `alter user u pass 'p'`, `… privilege read`, `… dialect 3`, `… missing_history error`,
 * `… max_tables 100` or `… enable 0`: exactly one of them is set.
 */
export interface AlterUser extends Span {
  readonly kind: 'alterUser';
  readonly name: string;
  readonly password: Word | undefined;
  readonly privilege: Word | undefined;
  readonly dialect?: UserDialect;
  readonly missingHistory?: MissingHistory;
  readonly maxTables?: TableLimit;
  readonly enable?: boolean;
}

/** `drop user name`. */
export interface DropUser extends Span {
  readonly kind: 'dropUser';
  readonly name: string;
}

/** Rights and what they apply to: `read, insert on d.m with site = 'north'`. */
export interface RightsClause {
  /** Without duplicates. */
  readonly rights: readonly Right[];
  /** `ALL_DATABASES` for `*.*`. */
  readonly db: string;
  /** Omitted for all tables of the database. */
  readonly table?: string;
  readonly condition?: Expression;
}

/** `grant read, write on d.* to u`; not in 2.1.2. */
export interface GrantRights extends Span, RightsClause {
  readonly kind: 'grant';
  readonly user: string;
}

/** `revoke all on *.* from u`; not in 2.1.2. */
export interface RevokeRights extends Span, RightsClause {
  readonly kind: 'revoke';
  readonly user: string;
}

/** `create token t from user u ttl 30`; not in 2.1.2. */
export interface CreateToken extends Span {
  readonly kind: 'createToken';
  readonly ifNotExists: boolean;
  readonly name: string;
  readonly user: string;
  /** A token with neither this nor `limit` has all rights of its user. */
  readonly inflow: InflowClause | undefined;
  readonly limit?: RightsClause;
  /** Undefined means enabled. */
  readonly enable: boolean | undefined;
  /** In days; undefined or 0 means no expiry. */
  readonly ttl: number | undefined;
}

/** `alter token t enable 0`, `alter token t ttl 30`: at least one of the two; not in 2.1.2. */
export interface AlterToken extends Span {
  readonly kind: 'alterToken';
  readonly name: string;
  readonly enable: boolean | undefined;
  /** In days from now; 0 means no expiry. */
  readonly ttl: number | undefined;
}

/** `drop token [if exists] t`; not in 2.1.2. */
export interface DropToken extends Span {
  readonly kind: 'dropToken';
  readonly ifExists: boolean;
  readonly name: string;
}

/** `create account a pass 'p' options`. */
export interface CreateAccount extends Span {
  readonly kind: 'createAccount';
  readonly name: string;
  readonly password: Word;
  readonly options: readonly Option[];
}

/** `alter account a [pass 'p'] options`. */
export interface AlterAccount extends Span {
  readonly kind: 'alterAccount';
  readonly name: string;
  readonly password: Word | undefined;
  readonly options: readonly Option[];
}

/** `drop account name`. */
export interface DropAccount extends Span {
  readonly kind: 'dropAccount';
  readonly name: string;
}

/** `create dnode 'fqdn:port'`, with the endpoint as written. */
export interface CreateDnode extends Span {
  readonly kind: 'createDnode';
  readonly endPoint: string;
}

/** `drop dnode 'fqdn:port'` or `drop dnode 2`. */
export interface DropDnode extends Span {
  readonly kind: 'dropDnode';
  readonly dnode: string;
}

/** `drop vgroup 4`; not in 2.1.2. */
export interface DropVgroup extends Span {
  readonly kind: 'dropVgroup';
  readonly vgId: number;
}

/** `alter dnode 1 debugflag 131`, `alter dnode 'fqdn:port' resetlog`: `name` lower-cased. */
export interface AlterDnode extends Span {
  readonly kind: 'alterDnode';
  readonly dnode: string;
  readonly name: string;
  readonly value: Word | undefined;
}

/** `alter local resetlog`, `alter local debugflag 131`: `name` lower-cased. */
export interface AlterLocal extends Span {
  readonly kind: 'alterLocal';
  readonly name: string;
  readonly value: Word | undefined;
}

/** `alter cluster balance 0`; without a value, `alter cluster reset balance`. */
export interface AlterCluster extends Span {
  readonly kind: 'alterCluster';
  readonly name: string;
  /** As it would be written in taos.cfg. */
  readonly value: string | undefined;
}

/** `reset query cache`. */
export interface ResetQueryCache extends Span {
  readonly kind: 'resetQueryCache';
}

/** `kill connection 1`, `kill query 1:2`, `kill stream 1:2`, `kill job 1`. */
export interface Kill extends Span {
  readonly kind: 'kill';
  readonly what: 'connection' | 'query' | 'stream' | 'job';
  /** As written: `1` or `1:2`. */
  readonly id: string;
}

/** `compact vnodes in (2, 3)`. */
export interface CompactVnodes extends Span {
  readonly kind: 'compactVnodes';
  readonly vgIds: readonly Literal[];
}

/** `explain [analyze] select …`; not in 2.1.2. */
export interface Explain extends Span {
  readonly kind: 'explain';
  readonly analyze: boolean;
  readonly select: SelectStatement;
}

/** `insert into t [(columns)] select …`; not in 2.1.2. */
export interface InsertSelect extends Span {
  readonly kind: 'insertSelect';
  readonly rule?: DuplicateRule;
  readonly table: TableName;
  /**
   * Undefined means all columns in schema order. For a supertable it may also list `tbname` and
   * tags.
   */
  readonly columns: readonly string[] | undefined;
  readonly select: SelectStatement;
}
