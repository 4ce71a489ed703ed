/** Derives coordinator and REST settings from the parameters. They are the same in every HTTP thread. */
import {
  REST_OFFSET,
  compatibilityOf,
  defaultDialectOf,
  listenAddress,
  type Clock,
  type Config,
  type Logger,
  type ReloadableRemotes,
  type RequestConfig,
  type SharedSettings,
} from '@tdnode/common';
import type { ResponseFormatChoice, RestOptions, ResultSettings } from '@tdnode/http';
import { checkPipe } from '@tdnode/pipes';
import { openFilesMax, socketsWithin, type TlsOptions } from '@tdnode/rpc';
import type { CoordinatorOptions, DataService } from '@tdnode/coordinator';
import { capsOf, queryMemoryBytes } from '../memory/memory-limit.ts';
import { restTls } from './rest-tls.ts';
import { StartupError } from '../startup-error.ts';

/** Open responses of `/rest/subscribe` on one dnode. */
const MAX_STREAMS = 1000;

interface HttpThread {
  /** The number of such threads. */
  readonly httpThreads: number;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly remotes: ReloadableRemotes;
}

/** The settings of the coordinator of one HTTP thread. */
export function coordinatorSettings(
  config: Config,
  { current, zone }: SharedSettings,
  { httpThreads, clock, logger, remotes }: HttpThread,
): Omit<CoordinatorOptions, 'mnode' | 'vnodes' | 'featureLevel' | 'audit' | 'work' | 'merges'> {
  return {
    clock,
    logger,
    zone,
    dialect: (isDriver) => defaultDialectOf(current(), isDriver),
    followsLatestUse: () => compatibilityOf(current().compatibleWith).followsLatestUse,
    saysVarchar: () => compatibilityOf(current().compatibleWith).saysVarchar,
    defaultPasswordFrom: () => current().defaultPasswordFrom,
    version: config.version,
    maxSqlLength: config.maxSQLLength,
    keepColumnName: config.keepColumnName === 1,
    clientsKeepColumnName: () => current().keepColumnName === 1,
    queryMemoryBytes: queryMemoryBytes(config),
    queryTimeout: config.queryTimeout,
    catalogBytes: capsOf(config).catalogs / httpThreads,
    checkPipe: (statement, environment, account) =>
      checkPipe(statement, { environment, targets: remotes.of('pipeTarget') }, account),
    points: {
      createsDatabases: config.smlAutoCreateDB === 1,
      naming: () => compatibilityOf(current().compatibleWith),
      maxSeries: config.smlMaxSeries,
      logger,
    },
  };
}

/** The share of the open file limit for REST clients. The rest is for files, dnodes and shells. */
const REST_SHARE = 1 / 4;

/** Returns the limit on REST connections: `maxConnections`, capped by the open file limit. */
export function restConnections({ maxConnections }: Config, openFiles = openFilesMax()): number {
  return socketsWithin(maxConnections, REST_SHARE, openFiles);
}

/**
 * Returns the REST settings of one of `httpThreads` threads, with an equal share of the limits.
 * Throws StartupError.
 */
export function restSettings(
  config: Config,
  httpThreads: number,
  tls: TlsOptions | undefined,
): Omit<RestOptions, 'service' | 'zone' | 'results' | 'logger'> {
  responseFormatOf(config); // a bad value must stop the start, not fail each request
  return {
    ...listenAddress(config.listenHost, config.serverPort + REST_OFFSET),
    tls: restTls(config, tls),
    maxSqlLength: config.maxSQLLength,
    recordSql: config.httpEnableRecordSql === 1,
    maxConnections: Math.ceil(restConnections(config) / httpThreads),
  };
}

/** The REST settings that follow `alter cluster`. */
export function restDefaults({
  current,
  zone,
}: SharedSettings): Pick<RestOptions, 'zone' | 'results'> {
  let source: RequestConfig | undefined;
  let results: ResultSettings;
  return {
    zone,
    results: () => {
      const config = current();
      if (config !== source) results = resultSettings(config);
      source = config;
      return results;
    },
  };
}

function resultSettings(config: RequestConfig): ResultSettings {
  return {
    rowLimit: config.restfulRowLimit || Infinity,
    driverRowLimit: config.restfulDriverRowLimit || Infinity,
    compatibility: compatibilityOf(config.compatibleWith),
    responseFormat: responseFormatOf(config),
  };
}

/**
 * The settings of `/rest/subscribe` in one of `threads`. Its streams leave half of the connections
 * to short requests.
 */
export function subscribeSettings(
  config: Config,
  threads: number,
  feed: DataService,
): NonNullable<RestOptions['subscriptions']> {
  const streams = Math.min(MAX_STREAMS, restConnections(config) / 2);
  return { feed, maxStreams: Math.ceil(streams / threads) };
}

function responseFormatOf({ restfulDialect }: RequestConfig): ResponseFormatChoice {
  const choice = restfulDialect.toLowerCase();
  if (choice === 'auto' || choice === '2' || choice === '3') return choice;
  throw new StartupError(`restfulDialect ${restfulDialect} must be auto, 2 or 3`);
}
