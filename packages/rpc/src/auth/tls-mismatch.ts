import type { Server } from 'node:http';
import type { Socket } from 'node:net';
import { hostOf } from '../server/client-address.ts';

/** First byte of a TLS handshake record (RFC 8446, 5.1). */
const TLS_HANDSHAKE = 0x16;

/** The Node.js error code for a plain HTTP request to a TLS port. */
const NO_TLS = 'ERR_SSL_HTTP_REQUEST';
/** The same for bytes that begin no HTTP request. */
const NO_HTTP = 'HPE_INVALID_METHOD';

/**
 * Reports connections that fail because only one side uses TLS or HTTP, or that break during
 * the TLS handshake. The client sees just a broken connection, so the server must explain. Without TLS, any
 * malformed request still gets HTTP status 400, as it does by default.
 */
export function watchTls(
  server: Server,
  hasTls: boolean,
  onMismatch: (address: string, message: string) => void,
): void {
  if (hasTls) {
    server.on('tlsClientError', (error: NodeJS.ErrnoException, socket: Socket) => {
      const { code = error.message } = error;
      const message =
        code === NO_TLS
          ? 'it does not use TLS: set tlsCert, tlsKey and tlsCa on all dnodes'
          : `it closed the connection during the TLS handshake (${code}): its log says whether it accepts the certificate of this dnode`;
      onMismatch(hostOf(socket) || 'a host that has gone', message);
    });
    return;
  }
  server.on(
    'clientError',
    (error: NodeJS.ErrnoException & { readonly rawPacket?: Buffer }, socket: Socket) => {
      if (error.rawPacket?.[0] === TLS_HANDSHAKE)
        onMismatch(
          hostOf(socket),
          'it uses TLS, and this dnode does not: set tlsCert, tlsKey and tlsCa on all dnodes',
        );
      else if (error.code === NO_HTTP)
        onMismatch(
          hostOf(socket),
          "it speaks another protocol; TDengine's native connectors are not supported, so use their WebSocket or REST form",
        );
      if (socket.writable) socket.end('HTTP/1.1 400 Bad Request\r\nConnection: close\r\n\r\n');
      else socket.destroy();
    },
  );
}
