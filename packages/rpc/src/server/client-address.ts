/** Where a client calls from, as logs and lists name it. */
import type { IncomingMessage } from 'node:http';
import type { LoginClient } from '@tdnode/contracts';

/** What a socket for both protocols writes before the addresses of the older one. */
const MAPPED_IPV4 = '::ffff:';

/** The address of the host that called; empty where the connection has gone. */
export function hostOf({
  remoteAddress = '',
}: {
  readonly remoteAddress?: string | undefined;
}): string {
  return remoteAddress.startsWith(MAPPED_IPV4)
    ? remoteAddress.slice(MAPPED_IPV4.length)
    : remoteAddress;
}

/** `ip:port` */
export function addressOf({ socket }: Pick<IncomingMessage, 'socket'>): string {
  return `${hostOf(socket)}:${socket.remotePort ?? 0}`;
}

/** Who waits for a login. */
export function loginOf(request: IncomingMessage): LoginClient {
  return { address: addressOf(request), isGone: () => request.socket.destroyed };
}
