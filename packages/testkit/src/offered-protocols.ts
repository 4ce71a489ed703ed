/** Shows which versions of HTTP a client offers over TLS. */
import { once } from 'node:events';
import type { AddressInfo } from 'node:net';
import { createServer } from 'node:tls';
import { newCertificate } from './certificate.ts';

/**
 * Returns the protocols (ALPN) that `request` offers to a server at the endpoint it is given. The
 * server refuses them all, so the request is expected to fail.
 */
export async function offeredProtocols(
  request: (endPoint: string) => Promise<unknown>,
): Promise<string[]> {
  const offered = new Set<string>();
  const server = createServer({
    ...newCertificate(),
    ALPNCallback: ({ protocols }) => {
      for (const protocol of protocols) offered.add(protocol);
      return undefined;
    },
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const { port } = server.address() as AddressInfo;
  await Promise.allSettled([request(`127.0.0.1:${port}`)]);
  server.close();
  return [...offered];
}
