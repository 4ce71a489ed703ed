/**
 * Duplicates a connection's file descriptor for another thread. Node cannot transfer a socket, and
 * closes the descriptor with the socket object, so the other thread gets a duplicate that it alone
 * owns (docs/internals/decisions/0007-http-workers.md).
 */
import { createRequire } from 'node:module';
import type { Socket } from 'node:net';
import type Koffi from 'koffi';

/** The Linux `fcntl` command that duplicates a descriptor with close-on-exec set. */
const F_DUPFD_CLOEXEC = 1030;

/**
 * Destroys a socket, and returns a duplicate of its descriptor, which keeps the connection open.
 * Returns undefined and leaves the socket alone if descriptors are exhausted or it is closed.
 */
export type DetachSocket = (socket: Socket) => number | undefined;

/** Loads the FFI library and returns a function that duplicates descriptors with `fcntl`. */
export function socketDetacher(): DetachSocket {
  const koffi = createRequire(import.meta.url)('koffi') as typeof Koffi;
  const fcntl = koffi.load(null).func('int fcntl(int fd, int command, ...)') as (
    fd: number,
    command: number,
    type: 'int',
    from: number,
  ) => number;
  return (socket) => {
    const { _handle: handle } = socket as unknown as {
      readonly _handle: { readonly fd: number } | null;
    };
    const copy = handle === null ? -1 : fcntl(handle.fd, F_DUPFD_CLOEXEC, 'int', 0);
    if (copy < 0) return undefined;
    socket.destroy();
    return copy;
  };
}
