import type { Server } from 'node:http';
import type { Socket } from 'node:net';
import { createServer, type Server as TlsServer, type TLSSocket } from 'node:tls';
import {
  followCertificate,
  interceptConnections,
  secureContextOptions,
  type TlsOptions,
} from '@tdnode/rpc';

/** The TLS settings of the REST port. */
export interface RestTls {
  readonly certificate: TlsOptions;
  /** `restfulTls require`: plaintext requests are rejected. */
  readonly isRequired: boolean;
}

/** TLS settings, plus how to treat connections that are not served. */
export interface TlsGateOptions extends RestTls {
  /** Time limit for the first byte, and again for the handshake. */
  readonly timeoutMs: number;
  /** Responds to a rejected plaintext connection and closes it. */
  readonly refusePlain: (socket: Socket) => void;
}

/** The content type of the TLS record that opens a connection. */
const HANDSHAKE = 0x16;

const tcpSockets = new WeakMap<Socket, Socket>();

/** Returns the TCP socket beneath a gate's TLS socket, and any other socket itself. */
export function tcpSocketOf(socket: Socket): Socket {
  return tcpSockets.get(socket) ?? socket;
}

/**
 * Serves TLS and plaintext on one port, distinguished by a connection's first byte (RFC 8446, 5.1).
 * Plaintext connections are passed on unchanged. A client that sends nothing, or does not finish
 * its handshake, is disconnected after `timeoutMs`.
 */
export class TlsGate {
  readonly #options: TlsGateOptions;
  readonly #serve: (socket: Socket) => void;
  readonly #tls: TlsServer;
  /** Connections that have yet to send a byte or finish the handshake, by address and port. */
  readonly #waiting = new Map<string, Socket>();
  /** Established TLS sockets, by address and port. */
  readonly #secured = new Map<string, TLSSocket>();

  /** Intercepts connections ahead of the server's current listeners. */
  constructor(server: Server, options: TlsGateOptions) {
    this.#options = options;
    this.#serve = interceptConnections(server, (socket) => this.#sniff(socket));
    const { certificate, timeoutMs } = options;
    const tlsOptions = {
      ...secureContextOptions(certificate),
      handshakeTimeout: timeoutMs,
      ALPNProtocols: ['http/1.1'],
    };
    this.#tls = createServer(tlsOptions, (socket) => this.#secure(socket));
    followCertificate(this.#tls, certificate);
    this.#tls.on('tlsClientError', (_error, socket) => socket.destroy());
  }

  /** Returns the socket that carries HTTP for a TCP connection: its TLS socket, or else itself. */
  httpSocketOf(socket: Socket): Socket {
    return this.#secured.get(connectionKey(socket)) ?? socket;
  }

  /** Closes the connections that have not reached the HTTP server. */
  end(): void {
    this.#tls.close(); // it has no port; closing stops it from following certificate reloads
    for (const socket of this.#waiting.values()) socket.destroy();
  }

  #sniff(socket: Socket): void {
    const key = connectionKey(socket);
    this.#waiting.set(key, socket);
    const giveUp = (): void => void socket.destroy();
    const timer = setTimeout(giveUp, this.#options.timeoutMs);
    const onByte = (): void => {
      const first = socket.read(1) as Buffer | null;
      if (first === null) return;
      clearTimeout(timer);
      socket.off('readable', onByte).off('end', giveUp).off('error', giveUp);
      socket.unshift(first);
      this.#admit(socket, first[0] === HANDSHAKE);
    };
    socket.on('readable', onByte).on('end', giveUp).on('error', giveUp);
    socket.once('close', () => {
      clearTimeout(timer);
      this.#waiting.delete(key);
    });
  }

  #admit(socket: Socket, isTls: boolean): void {
    if (isTls) {
      this.#tls.emit('connection', socket);
      return;
    }
    this.#waiting.delete(connectionKey(socket));
    if (this.#options.isRequired) this.#options.refusePlain(socket);
    else this.#serve(socket);
  }

  #secure(socket: TLSSocket): void {
    const key = connectionKey(socket);
    const tcpSocket = this.#waiting.get(key);
    // A connection that was reset during its handshake has no address any more.
    if (tcpSocket === undefined) {
      socket.destroy();
      return;
    }
    tcpSockets.set(socket, tcpSocket);
    this.#secured.set(key, socket);
    socket.once('close', () => this.#secured.delete(key));
    this.#waiting.delete(key);
    this.#serve(socket);
  }
}

/** Unique among open connections. */
function connectionKey({ remoteAddress, remotePort }: Socket): string {
  return `${remoteAddress} ${remotePort}`;
}
