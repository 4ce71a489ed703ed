/**
 * What each value of `compatibleWith` means, and what sets dialect 3.3 apart outside of selects.
 * The package `query` has the rules of selects, in `dialect/`.
 */
import { SYNCED_WAL, UNSYNCED_WAL } from '../types/db-options.ts';
import { SCHEMALESS_TIME } from '../types/schema-limits.ts';
import { parseSqlDialect, type SqlDialect } from '../types/sql-dialect.ts';
import type { Config } from './parameters.ts';

/** The behaviour that applications expect of a server, whatever their dialect. */
export interface Compatibility {
  /** The defaults of the parameters with these names. */
  readonly sqlDialect: number;
  readonly restfulDialect: string;
  readonly restfulRowLimit: number;
  readonly newUserPrivilege: string;
  readonly update: number;
  readonly walLevel: number;
  readonly fsync: number;
  /** Unless `fsync` is set, it is the usual one of the WAL level, so that `wal 2` syncs each write. */
  readonly fsyncFollowsWal: boolean;
  /**
   * Unless `replica` and `quorum` are set, a new database has three replicas if there are dnodes
   * for them, and three replicas have `quorum 2`.
   */
  readonly replicatesByDefault: boolean;
  /**
   * A REST client's latest `use` applies even if its address has chosen another database with the
   * same table. Scripts for 2.1 that send each statement on a new connection rely on that.
   */
  readonly followsLatestUse: boolean;
  /** Every client of TDengine 3's response format counts as one of its drivers. */
  readonly assumesDrivers: boolean;
  /** Table definitions in dialect 3 call the type BINARY VARCHAR. */
  readonly saysVarchar: boolean;
  /** Errors in TDengine 3's formats have its codes, where they would have those of 2.1. */
  readonly hasTdengine3Codes: boolean;
  /**
   * In TDengine 3's REST format, URL parameters are taosAdapter's: `tz` only prints times,
   * `conn_tz` also reads them, and `row_with_meta` makes rows objects.
   */
  readonly hasAdapterParameters: boolean;
  /** A dot in a measurement of line protocol, or in a metric of OpenTSDB, becomes `_`. */
  readonly replacesDots: boolean;
  /** A new column of line protocol has the type that its values name: INT for `3i32`, NCHAR for `L"a"`. */
  readonly keepsSentTypes: boolean;
  /** The column of OpenTSDB's values. */
  readonly valueName: string;
  /** The time column of new schemaless supertables. */
  readonly timeName: string;
}

/** The default. */
export const TDENGINE_2: Compatibility = {
  sqlDialect: 2,
  restfulDialect: 'auto',
  restfulRowLimit: 0,
  newUserPrivilege: 'none',
  update: 2,
  ...SYNCED_WAL,
  fsyncFollowsWal: true,
  replicatesByDefault: true,
  followsLatestUse: false,
  assumesDrivers: false,
  saysVarchar: false,
  hasTdengine3Codes: false,
  hasAdapterParameters: false,
  replacesDots: false,
  keepsSentTypes: false,
  valueName: 'value',
  timeName: 'ts',
};

const TDENGINE_2_1: Compatibility = {
  ...TDENGINE_2,
  restfulRowLimit: 10_240,
  newUserPrivilege: 'write',
  update: 0,
  ...UNSYNCED_WAL,
  fsyncFollowsWal: false,
  replicatesByDefault: false,
  followsLatestUse: true,
};

const TDENGINE_3: Compatibility = {
  ...TDENGINE_2,
  sqlDialect: 3,
  restfulDialect: '3',
  assumesDrivers: true,
  saysVarchar: true,
  timeName: SCHEMALESS_TIME,
};

const TDENGINE_3_3: Compatibility = {
  ...TDENGINE_3,
  sqlDialect: 3.3,
  hasTdengine3Codes: true,
  hasAdapterParameters: true,
  replacesDots: true,
  keepsSentTypes: true,
  valueName: '_value',
};

const BY_VERSION: ReadonlyMap<unknown, Compatibility> = new Map([
  [2, TDENGINE_2],
  [2.1, TDENGINE_2_1],
  [3, TDENGINE_3],
  [3.3, TDENGINE_3_3],
]);

/** The meaning of a value of `compatibleWith`. */
export function compatibilityOf(compatibleWith: unknown): Compatibility {
  return BY_VERSION.get(compatibleWith) ?? TDENGINE_2;
}

/** The parameters whose default `compatibleWith` decides. */
export const COMPATIBLE_DEFAULTS = [
  'sqlDialect',
  'restfulDialect',
  'restfulRowLimit',
  'newUserPrivilege',
  'update',
  'walLevel',
  'fsync',
] as const satisfies readonly (keyof Compatibility)[];

/** The dialect of a request that names none, and whose user has none. */
export function defaultDialectOf(
  config: Pick<Config, 'sqlDialect' | 'driverDialect' | 'unset'>,
  isDriver: boolean,
): SqlDialect {
  const isChosen = config.sqlDialect !== 2 || !config.unset.includes('sqlDialect');
  return parseSqlDialect(String(isDriver && !isChosen ? config.driverDialect : config.sqlDialect));
}

/** How a dialect reads statements other than selects. */
export interface DialectTraits {
  /** Names may have any letters without quotes, and a window's duration may be a number of ticks. */
  readonly hasLenientSyntax: boolean;
  /** `create database` allows times far in the future, unless it sets `future`. */
  readonly acceptsAnyFuture: boolean;
  /** Table definitions call the type BINARY VARCHAR. */
  readonly saysVarchar: boolean;
  /** `show`, `describe` and the system tables have the columns of TDengine 3.3.6. */
  readonly hasRecordedCatalog: boolean;
  /** The columns of `create stream` are its select list, with names such as `_wstart` and `avg(v)`. */
  readonly hasRecordedStreams: boolean;
}

const STANDARD_TRAITS: DialectTraits = {
  hasLenientSyntax: false,
  acceptsAnyFuture: false,
  saysVarchar: false,
  hasRecordedCatalog: false,
  hasRecordedStreams: false,
};

const RECORDED_TRAITS: DialectTraits = {
  hasLenientSyntax: true,
  acceptsAnyFuture: true,
  saysVarchar: true,
  hasRecordedCatalog: true,
  hasRecordedStreams: true,
};

/** The traits of a dialect. */
export function traitsOf(dialect: SqlDialect): DialectTraits {
  return dialect === 33 ? RECORDED_TRAITS : STANDARD_TRAITS;
}
