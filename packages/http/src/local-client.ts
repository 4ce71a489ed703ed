import type { IncomingMessage } from 'node:http';

/**
 * Headers that proxies add. nginx up to 1.29 adds none by default, but speaks HTTP/1.0 upstream.
 */
const FORWARDED = ['forwarded', 'via', 'x-forwarded-for', 'x-forwarded-proto', 'x-real-ip'];

const LOOPBACK = /^(::ffff:)?127\.|^::1$/;

/**
 * Whether a request appears to come from a program on this host. A request forwarded by a local
 * proxy counts as remote.
 */
export function isLocal({ socket, headers, httpVersion }: IncomingMessage): boolean {
  const { remoteAddress = '', localAddress } = socket;
  const isForwarded = httpVersion === '1.0' || FORWARDED.some((name) => name in headers);
  // A local client that connects by host name has the server's own address as its source.
  return !isForwarded && (LOOPBACK.test(remoteAddress) || remoteAddress === localAddress);
}
