import type { IncomingMessage } from 'node:http';
import { isLocalPeer } from '@tdnode/rpc';

/**
 * Headers that proxies add. nginx up to 1.29 adds none by default, but speaks HTTP/1.0 upstream.
 */
const FORWARDED = ['forwarded', 'via', 'x-forwarded-for', 'x-forwarded-proto', 'x-real-ip'];

/**
 * Whether a request appears to come from a program on this host. A request forwarded by a local
 * proxy counts as remote.
 */
export function isLocal({ socket, headers, httpVersion }: IncomingMessage): boolean {
  const isForwarded = httpVersion === '1.0' || FORWARDED.some((name) => name in headers);
  return !isForwarded && isLocalPeer(socket);
}
