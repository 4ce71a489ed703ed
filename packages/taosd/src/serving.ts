/** How statements are taken and answered, as taos.cfg says: the same in every thread that serves clients. */
import { systemClock, timeZone, type Config } from '@tdnode/common';
import type { DialectChoice, RestOptions } from '@tdnode/http';
import type { TlsOptions } from '@tdnode/rpc';
import type { CoordinatorOptions } from '@tdnode/taosc';
import { queryMemoryBytes } from './query-room.ts';
import { restConnections } from './startup-checks.ts';
import { restTls } from './rest-tls.ts';
import { StartupError } from './startup-error.ts';

/** REST listens on serverPort plus this. */
const REST_OFFSET = 11;

/** A coordinator's settings. */
export function coordinatorSettings(
  config: Config,
): Omit<CoordinatorOptions, 'mnode' | 'vnodes' | 'audit' | 'work' | 'merges'> {
  return {
    clock: systemClock,
    timezone: config.timezone,
    version: config.version,
    maxSqlLength: config.maxSQLLength,
    keepColumnName: config.keepColumnName === 1,
    queryMemoryBytes: queryMemoryBytes(config),
  };
}

/** The settings of a REST server that has one of `doors` equal parts of the clients. Throws StartupError. */
export function restSettings(
  config: Config,
  doors: number,
  tls: TlsOptions | undefined,
): Omit<RestOptions, 'service' | 'logger'> {
  return {
    port: config.serverPort + REST_OFFSET,
    zone: timeZone(config.timezone),
    rowLimit: config.restfulRowLimit,
    dialect: dialectOf(config),
    tls: restTls(config, tls),
    maxSqlLength: config.maxSQLLength,
    recordSql: config.httpEnableRecordSql === 1,
    takesDefaultPassword: config.restDefaultPassword === 1,
    maxConnections: Math.ceil(restConnections(config) / doors),
  };
}

function dialectOf({ restfulDialect }: Config): DialectChoice {
  const choice = restfulDialect.toLowerCase();
  if (choice === 'auto' || choice === '2' || choice === '3') return choice;
  throw new StartupError(`restfulDialect ${restfulDialect} must be auto, 2 or 3`);
}
