import type { Config } from '@tdnode/common';
import type { RestTls } from '@tdnode/http';
import type { TlsOptions } from '@tdnode/rpc';
import { StartupError } from '../startup-error.ts';

/**
 * Returns the TLS settings of the REST port, or undefined without a certificate. The port uses the
 * same certificate as the dnode port. Throws StartupError if TLS is required but not configured.
 */
export function restTls(config: Config, certificate: TlsOptions | undefined): RestTls | undefined {
  const isRequired = config.restfulTls === 'require';
  if (certificate !== undefined) return { certificate, isRequired };
  if (isRequired) throw new StartupError('restfulTls require needs tlsCert and tlsKey');
  return undefined;
}
