import type { Config, Logger } from '@tdnode/common';
import type { PostgresServer } from '@tdnode/postgres';
import { socketsWithin, type TlsOptions } from '@tdnode/rpc';
import type { DataService } from '@tdnode/taosc';
import { StartupError, portError } from './startup-error.ts';

/** The port's share of the open file limit. */
const SHARE_OF_FILES = 1 / 16;

/** Opens the port for PostgreSQL's clients, if `postgresPort` is set. Throws StartupError. */
export async function startPostgres(
  config: Config,
  service: DataService,
  certificate: TlsOptions | undefined,
  logger: Logger,
): Promise<PostgresServer | undefined> {
  const { postgresPort: port, postgresHost } = config;
  if (port === 0) return undefined;
  const isTlsRequired = config.postgresTls === 'require';
  if (isTlsRequired && certificate === undefined)
    throw new StartupError('postgresTls require needs tlsCert and tlsKey');
  const postgres = await import('@tdnode/postgres');
  const server = new postgres.PostgresServer({
    port,
    host: postgresHost === '' ? undefined : postgresHost,
    maxConnections: socketsWithin(config.maxConnections, SHARE_OF_FILES),
    certificate,
    isTlsRequired,
    service,
    logger,
  });
  try {
    await server.listen();
  } catch (error) {
    throw portError(port, 'postgresPort', error);
  }
  logger.info('HTP', `PostgreSQL server listening on port ${port}`);
  return server;
}
