/** `taosd --probe`: checks the health of the configured server, for containers and scripts. */
import http from 'node:http';
import https from 'node:https';
import { connect } from 'node:net';
import { REST_OFFSET, ownServerHost, type Config } from '@tdnode/common';
import { reasonOf } from '@tdnode/server';

/** `healthy`: the process serves. `ready`: it also reaches its cluster and answers statements. */
export type ProbeKind = 'healthy' | 'ready';

const TIMEOUT_MS = 3000;

/** Resolves with undefined if the server is in the state `kind`, and otherwise with the reason. */
export async function probe(config: Config, kind: ProbeKind): Promise<string | undefined> {
  const hasRest = config.http === 1;
  const host = ownServerHost(config.listenHost);
  const port = config.serverPort + (hasRest ? REST_OFFSET : 0);
  try {
    if (!hasRest) return await accepts(host, port);
    const status = await statusOf(host, port, `/-/${kind}`, config.restfulTls === 'require');
    return status === 200 ? undefined : `port ${port} answers /-/${kind} with status ${status}`;
  } catch (error) {
    return `port ${port} does not answer: ${reasonOf(error)}`;
  }
}

function statusOf(
  host: string,
  port: number,
  path: string,
  isTls: boolean,
): Promise<number | undefined> {
  const options = { host, port, path, agent: false, signal: AbortSignal.timeout(TIMEOUT_MS) };
  return new Promise((resolve, reject) => {
    // The certificate is not checked: it names the fqdn, not this address, and the request carries no credentials.
    const request = isTls
      ? https.get({ ...options, rejectUnauthorized: false })
      : http.get(options);
    request.once('error', reject);
    request.once('response', (response) => resolve(response.resume().statusCode));
  });
}

/**
 * Without the REST port, the only check that needs no credentials is whether the server listens.
 */
function accepts(host: string, port: number): Promise<undefined> {
  return new Promise((resolve, reject) => {
    const socket = connect({ host, port, signal: AbortSignal.timeout(TIMEOUT_MS) });
    socket.once('error', reject);
    socket.once('connect', () => {
      socket.destroy();
      resolve(undefined);
    });
  });
}
