/**
 * One port for requests with and without TLS: the first byte of a connection tells them apart (RFC 8446, 5.1). Plain ones go on
 * as if nobody had looked; who sends no first byte, or does not finish his handshake, is cut off in time.
 */
import type { Server } from 'node:http';
import type { Socket } from 'node:net';
import { createServer, type Server as TlsServer, type TLSSocket } from 'node:tls';
import { followCertificate, secureContextOptions, type TlsOptions } from '@tdnode/rpc';
import { standBefore } from './stand-before.ts';

/** What makes a port speak TLS. */
export interface RestTls {
  readonly certificate: TlsOptions;
  /** `restfulTls require`: plain requests are refused. */
  readonly isRequired: boolean;
}

/** How a gate deals with who does not get through. */
export interface TlsGateOptions extends RestTls {
  /** How long the first byte may take, and then the handshake, ms. */
  readonly timeoutMs: number;
  /** Answers and ends a plain connection that is refused. */
  readonly refusePlain: (socket: Socket) => void;
}

/** Of a record that opens a connection. */
const HANDSHAKE = 0x16;

/** See the head of this file. */
export class TlsGate {
  readonly #options: TlsGateOptions;
  readonly #serve: (socket: Socket) => void;
  readonly #tls: TlsServer;
  /** Who has not got through yet, by address and port. */
  readonly #waiting = new Map<string, Socket>();
  /** By address and port. */
  readonly #secured = new Map<string, TLSSocket>();

  /** Stands before those who listen to the server's connections now. */
  constructor(server: Server, options: TlsGateOptions) {
    this.#options = options;
    this.#serve = standBefore(server, (socket) => this.#meet(socket));
    const { certificate, timeoutMs } = options;
    const how = {
      ...secureContextOptions(certificate),
      handshakeTimeout: timeoutMs,
      ALPNProtocols: ['http/1.1'],
    };
    this.#tls = createServer(how, (socket) => this.#secure(socket));
    followCertificate(this.#tls, certificate);
    this.#tls.on('tlsClientError', (_error, socket) => socket.destroy());
  }

  /** What speaks on a connection: itself, or the TLS over it. */
  speaker(socket: Socket): Socket {
    return this.#secured.get(nameOf(socket)) ?? socket;
  }

  /** Ends who has asked for nothing yet. */
  end(): void {
    this.#tls.close(); // it has no port of its own; this ends its subscription to the certificate
    for (const socket of this.#waiting.values()) socket.destroy();
  }

  #meet(socket: Socket): void {
    const name = nameOf(socket);
    this.#waiting.set(name, socket);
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
      this.#waiting.delete(name);
    });
  }

  #admit(socket: Socket, isTls: boolean): void {
    if (isTls) {
      this.#tls.emit('connection', socket);
      return;
    }
    this.#waiting.delete(nameOf(socket));
    if (this.#options.isRequired) this.#options.refusePlain(socket);
    else this.#serve(socket);
  }

  #secure(socket: TLSSocket): void {
    const name = nameOf(socket);
    this.#secured.set(name, socket);
    socket.once('close', () => this.#secured.delete(name));
    this.#waiting.delete(name);
    this.#serve(socket);
  }
}

/** No two connections of one moment share it. */
function nameOf({ remoteAddress, remotePort }: Socket): string {
  return `${remoteAddress} ${remotePort}`;
}
