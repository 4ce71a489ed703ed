import type { Account, Clock, Logger, ResourcePool, SqlDialect, TimeZone } from '@tdnode/common';
import type { MnodeService, VnodeService } from '@tdnode/contracts';
import type { CheckPipe } from '@tdnode/sql';
import type { Audit } from './access/audit.ts';
import type { MergeThreads } from './merge/merge-threads.ts';
import type { SelectEnvironment } from './select/select.ts';
import type { StatementObserver } from './sessions/observe.ts';
import type { RunningWork } from './sessions/running-work.ts';
import type { CurrentDatabases } from './sessions/current-databases.ts';
import type { SqlResult } from './sql-service.ts';
import type { PointSettings } from './write/points/point-writer.ts';

/** Compares the two ends of a pipe, after repairing it if the statement says so. */
export type PipeCheck = (
  statement: CheckPipe,
  environment: SelectEnvironment,
  account: Account,
) => Promise<SqlResult>;

/** The dependencies and settings of a coordinator. */
export interface CoordinatorOptions {
  readonly mnode: MnodeService;
  readonly vnodes: VnodeService;
  /** The cluster's feature level, which limits what is pushed down to vnodes. */
  readonly featureLevel: () => number;
  readonly clock: Clock;
  /** The server's time zone. A request may override it. */
  readonly zone: () => TimeZone;
  /** sqlDialect: the default when neither the request nor its user sets a dialect. */
  readonly dialect: (isDriver: boolean) => SqlDialect;
  /** See `Compatibility.followsLatestUse`. Default: no. */
  readonly followsLatestUse?: () => boolean;
  /** Whether table definitions in dialect 3 call the type BINARY by TDengine 3's name. */
  readonly saysVarchar?: () => boolean;
  /** The result of `server_version()`. */
  readonly version: string;
  readonly maxSqlLength: number;
  /** As in taos.cfg. The names in stored statements depend on it. */
  readonly keepColumnName: boolean;
  /** The same after `alter local`, for the queries of clients. Default: `keepColumnName`. */
  readonly clientsKeepColumnName?: () => boolean;
  readonly queryMemoryBytes: number;
  /** queryTimeout, in seconds. Default: 0, no limit. */
  readonly queryTimeout?: number;
  /** What accounts draw on. Default: no limit. */
  readonly pool?: ResourcePool;
  /** The memory limit of the catalog cache. */
  readonly catalogBytes?: number;
  /** The threads that merge large results. Default: merge on this thread. */
  readonly merges?: MergeThreads;
  /** The registry of connections and running queries. */
  readonly work?: RunningWork;
  /** The databases selected with `use`. Default: a private instance. */
  readonly use?: CurrentDatabases;
  /** Applies `alter local`, which changes a setting of this process. */
  readonly setVariable?: (name: string, value: string | undefined) => void;
  /** The endpoints (host and serverPort) of the cluster's dnodes. */
  readonly endPoints?: () => readonly string[];
  /** The setting of that name. Default: no networks. */
  readonly defaultPasswordFrom?: () => string;
  /** Called when a statement ends. */
  readonly observer?: StatementObserver;
  /** Records administrative statements and refused logins. */
  readonly audit?: Audit;
  /** Default: `check pipe` is refused. */
  readonly checkPipe?: PipeCheck;
  /** Default: nothing is logged. */
  readonly logger?: Logger;
  /** Default: schemaless writes create no databases and have no series limit. */
  readonly points?: PointSettings;
}
