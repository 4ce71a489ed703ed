/** Derives addresses from the parameter `listenHost`. */

const IPV4_LOOPBACK = '127.0.0.1';

/** The argument of `net.Server.listen`. Without a host, the server listens on all addresses. */
export interface ListenAddress {
  readonly host?: string;
  readonly port: number;
}

/** Returns where a server with this `listenHost` opens `port`. */
export function listenAddress(listenHost: string, port: number): ListenAddress {
  return listenHost === '' ? { port } : { host: socketHost(listenHost), port };
}

/** Returns the host at which a program on the same machine reaches a server with this `listenHost`. */
export function ownServerHost(listenHost: string): string {
  return isEveryAddress(listenHost) ? IPV4_LOOPBACK : socketHost(listenHost);
}

/** Whether `listenHost` is empty or a wildcard, such as `0.0.0.0` or `::`. All of these include IPv4. */
export function isEveryAddress(listenHost: string): boolean {
  return /^[0.:]*$/.test(socketHost(listenHost));
}

/** Returns `listenHost` in the form that sockets take. */
export function socketHost(listenHost: string): string {
  // A socket has one address. Clients of `localhost` try both families, but those of 127.0.0.1 would not find ::1.
  if (listenHost.toLowerCase() === 'localhost') return IPV4_LOOPBACK;
  const isBracketed = listenHost.startsWith('[') && listenHost.endsWith(']');
  return isBracketed ? listenHost.slice(1, -1) : listenHost;
}
