import { listenAddress, type Config } from '@tdnode/common';
import { createPostgresServer, type PostgresServer, type SessionsOptions } from '@tdnode/postgres';
import { socketsWithin, type TlsOptions } from '@tdnode/rpc';
import type { Core } from '../core.ts';
import { StartupError, portError } from '../startup-error.ts';

/** The port's share of the open file limit. */
const SHARE_OF_FILES = 1 / 16;

type Parts = Pick<Core, 'logger' | 'certificates' | 'dnode' | 'coordinator' | 'work'>;

/** Opens the port for PostgreSQL's clients, if `postgresPort` is set. Throws StartupError. */
export async function startPostgres(parts: Parts): Promise<PostgresServer | undefined> {
  const { logger } = parts;
  const { config } = parts.dnode.settings;
  const certificate = parts.certificates.tls;
  const { postgresPort: port, postgresHost, listenHost } = config;
  if (port === 0) return undefined;
  const server = createPostgresServer({
    ...listenAddress(postgresHost === '' ? listenHost : postgresHost, port),
    ...postgresSettings(config, certificate),
    service: parts.coordinator,
    work: parts.work.own,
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

/** The settings of PostgreSQL's sessions, which are the same in every thread. Throws StartupError. */
export function postgresSettings(
  config: Config,
  certificate: TlsOptions | undefined,
): Pick<SessionsOptions, 'maxConnections' | 'certificate' | 'isTlsRequired'> {
  return {
    maxConnections: socketsWithin(config.maxConnections, SHARE_OF_FILES),
    certificate,
    isTlsRequired: requiresPostgresTls(config, certificate),
  };
}

/** Whether logins need TLS. Throws StartupError if they do and there is no certificate. */
export function requiresPostgresTls(config: Config, certificate: TlsOptions | undefined): boolean {
  const isRequired = config.postgresTls === 'require';
  if (isRequired && certificate === undefined)
    throw new StartupError('postgresTls require needs tlsCert and tlsKey');
  return isRequired;
}
