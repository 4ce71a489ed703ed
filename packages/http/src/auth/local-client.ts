import type { IncomingMessage } from 'node:http';
import { isForwarded, isLocalPeer } from '@tdnode/rpc';

/**
 * Whether a request appears to come from a program on this host. A request forwarded by a local
 * proxy counts as remote.
 */
export function isLocal(request: IncomingMessage): boolean {
  return !isForwarded(request) && isLocalPeer(request.socket);
}
