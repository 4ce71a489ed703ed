import type { Socket } from 'node:net';
import { cutText } from '@tdnode/common';
import {
  LEVEL_HEADER,
  hashOf,
  networkFailure,
  type Authenticator,
  type TlsOptions,
} from '@tdnode/rpc';
import type * as Ws from 'ws';
import { PROTOCOL_VERSION } from '../messages/version.ts';
import { SYNC_PATH } from './acceptor.ts';
import { MAX_MESSAGE_BYTES } from './limits.ts';
import type { PeerAddress } from './peer.ts';
import { levelOfPeer, type PeerLevels } from './peer-levels.ts';

/** The maximum length of a peer's refusal message that is kept. */
const MAX_REFUSAL_BYTES = 2000;
const NOT_REPLICATING = 'it is waiting for the cluster secret, or this is not its replication port';
const EMPTY_HASH = hashOf(new Uint8Array(0));

/** The dependencies and options of `dial`. */
export interface DiallerOptions {
  readonly auth: Authenticator;
  readonly selfId: number;
  readonly tls: TlsOptions | undefined;
  readonly handshakeMs: number;
  readonly levels?: PeerLevels | undefined;
  /** For a connection between threads: the other's `threadName`, and the socket that leads to it. */
  readonly thread?: { readonly name: string; readonly connect: () => Socket };
}

/** The callbacks of a dial. Unless it is aborted, exactly one of them is called, once. */
export interface DialOutcome {
  /** `key` is the key that signed the request. */
  readonly onOpen: (socket: Ws.WebSocket, raw: Socket, key: Uint8Array) => void;
  readonly onFailed: (reason: string) => void;
}

/**
 * Opens a WebSocket to a peer's transport, resolving its host name each time. The caller passes in
 * the `ws` module, so that code that imports this package without starting a transport does not
 * load it.
 */
export function dial(
  { WebSocket: Dialled }: typeof Ws,
  address: PeerAddress,
  { auth, selfId, tls, handshakeMs, levels, thread }: DiallerOptions,
  { onOpen, onFailed }: DialOutcome,
): { abort(): void } {
  const host = address.host.includes(':') ? `[${address.host}]` : address.host;
  const place = `${host}:${address.port}`;
  const query = `from=${selfId}&to=${address.dnodeId}&protocol=${PROTOCOL_VERSION}`;
  const path = `${SYNC_PATH}?${query}${thread === undefined ? '' : `&thread=${thread.name}`}`;
  const signed = auth.sign({ method: 'GET', path, to: place, bodyHash: EMPTY_HASH });
  const socket = new Dialled(`${tls === undefined ? 'ws' : 'wss'}://${place}${path}`, {
    headers: { ...signed.headers, ...(levels && { [LEVEL_HEADER]: levels.own }) },
    handshakeTimeout: handshakeMs,
    perMessageDeflate: false,
    maxPayload: MAX_MESSAGE_BYTES,
    skipUTF8Validation: true,
    // Masking protects proxies from browsers; between dnodes it would only cost a pass over every
    // byte. ws skips a zero mask.
    generateMask: (mask: Buffer) => void mask.fill(0),
    ...(tls?.ca === undefined ? {} : { ca: tls.ca }),
    ...(thread === undefined ? {} : { createConnection: thread.connect }),
  });
  let isDone = false;
  const fail = (reason: string): void => {
    if (isDone) return;
    isDone = true;
    onFailed(reason);
  };
  const open = async (raw: Socket, level: number | undefined): Promise<void> => {
    // The acceptor sends its challenge at once, and nobody listens for it yet.
    socket.pause();
    const refusal = await levels?.refusalOf({ dnodeId: address.dnodeId, level });
    if (refusal !== undefined) fail(refusal);
    if (socket.readyState !== socket.OPEN) fail(`${place} closed the connection`);
    if (isDone) return socket.terminate();
    isDone = true;
    onOpen(socket, raw, signed.key);
    socket.resume();
  };
  socket.once('upgrade', ({ socket: raw, headers }) => {
    socket.once('open', () => void open(raw, levelOfPeer(headers)));
  });
  socket.once('unexpected-response', (_request, response) => {
    let text = '';
    response.setEncoding('utf8').on('data', (piece: string) => {
      if (text.length < MAX_REFUSAL_BYTES) text += piece;
    });
    response.once('close', () => {
      // An RPC server's refusal is binary. One holds an arbitrator's port until it has the secret.
      const isRpc = response.headers['content-type'] === 'application/octet-stream';
      const reason = isRpc ? NOT_REPLICATING : cutText(text);
      fail(`${place} refused the connection: ${reason || response.statusCode}`);
      socket.terminate();
    });
  });
  socket.on('error', (error) => fail(describeError(place, error)));
  return {
    abort() {
      isDone = true;
      socket.terminate();
    },
  };
}

/**
 * Describes a dial error. Node's error codes are translated; errors from `ws` are already readable.
 */
function describeError(place: string, error: Error): string {
  if (!('code' in error)) return `${place}: ${error.message}`;
  const { detail, message } = networkFailure(place, error);
  return detail ?? message;
}
