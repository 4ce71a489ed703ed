/** The certificate of the REST port: the one that dnodes and shells are shown. */
import type { Config } from '@tdnode/common';
import type { RestTls } from '@tdnode/http';
import type { TlsOptions } from '@tdnode/rpc';
import { StartupError } from './startup-error.ts';

/** What taos.cfg says of TLS on the REST port; undefined: it speaks none. Throws StartupError. */
export function restTls(config: Config, certificate: TlsOptions | undefined): RestTls | undefined {
  const isRequired = config.restfulTls === 'require';
  if (certificate !== undefined) return { certificate, isRequired };
  if (isRequired) throw new StartupError('restfulTls require needs tlsCert and tlsKey');
  return undefined;
}
