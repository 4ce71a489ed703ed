/** Client addresses, as logs and listings show them. */
import type { IncomingMessage } from 'node:http';
import type { Socket } from 'node:net';
import type { LoginClient } from '@tdnode/contracts';

/** The prefix that a dual-stack socket puts before IPv4 addresses. */
const MAPPED_IPV4 = '::ffff:';
const LOOPBACK = /^(::ffff:)?127\.|^::1$/;

/** Headers that proxies add. nginx up to 1.29 adds none by default, but speaks HTTP/1.0 upstream. */
const FORWARDED = ['forwarded', 'via', 'x-forwarded-for', 'x-forwarded-proto', 'x-real-ip'];

/** Whether a proxy has forwarded a request, so that its peer is not its client. */
export function isForwarded({
  headers,
  httpVersion,
}: Pick<IncomingMessage, 'headers' | 'httpVersion'>): boolean {
  return httpVersion === '1.0' || FORWARDED.some((name) => name in headers);
}

/** Returns the peer's IP address; empty if the connection is closed. */
export function hostOf({
  remoteAddress = '',
}: {
  readonly remoteAddress?: string | undefined;
}): string {
  return remoteAddress.startsWith(MAPPED_IPV4)
    ? remoteAddress.slice(MAPPED_IPV4.length)
    : remoteAddress;
}

/** Whether the peer is on this host. */
export function isLocalPeer(socket: Pick<Socket, 'remoteAddress' | 'localAddress'>): boolean {
  const { remoteAddress = '' } = socket;
  // A local client that connects by host name has the server's own address as its source.
  return LOOPBACK.test(remoteAddress) || remoteAddress === socket.localAddress;
}

/** Returns the peer of a request as `ip:port`. */
export function addressOf({ socket }: Pick<IncomingMessage, 'socket'>): string {
  return `${hostOf(socket)}:${socket.remotePort ?? 0}`;
}

/** Describes the client of a request for the authentication call. */
export function loginOf(request: Pick<IncomingMessage, 'socket'>): LoginClient {
  return { address: addressOf(request), isGone: () => request.socket.destroyed };
}
