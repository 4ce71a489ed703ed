/**
 * The challenge-response handshake that follows the signed upgrade request. Both ends prove that
 * they have the cluster secret now, which a replayed request cannot.
 *
 *   acceptor → dialler   CHALLENGE  nonce A, instance A
 *   dialler  → acceptor  PROOF      nonce D, instance D, connection id, HMAC('dial', transcript)
 *   acceptor → dialler   WELCOME    HMAC('accept', transcript)
 *   dialler  → acceptor  READY      its last connection (duplicates.ts), HMAC('ready', transcript)
 *
 * Each side is a pure state machine; the nonces are arguments. `receive` takes a message and
 * returns what to send and whether the peer is authenticated.
 */
import { proofOf, sameText } from '@tdnode/rpc';
import { WireError, WireKind, encodeWords, parseWords } from './wire-message.ts';

/** The inputs of one side of a handshake. */
export interface HandshakeContext {
  /** The key that signed the upgrade request. */
  readonly key: Uint8Array;
  readonly dialler: number;
  readonly acceptor: number;
  /** The dialler's cluster id. */
  readonly clusterId: string;
  /** Identifies the local process. */
  readonly instance: string;
  /** This side's random nonce. */
  readonly nonce: string;
}

/** The result of receiving a handshake message. */
export interface HandshakeStep {
  readonly send?: Uint8Array;
  /** Set once the peer is authenticated and the connection may be used. */
  readonly proved?: {
    readonly connectionId: string;
    readonly peerInstance: string;
    /** The connection id from READY. Empty on the dialler's side. */
    readonly seen: string;
    /** The transcript, which is unique to this connection. */
    readonly session: string;
  };
}

/** One side of a handshake. */
export interface Handshake {
  /** The message that this side sends first, if any. */
  readonly opening: Uint8Array | undefined;
  receive(message: Uint8Array): HandshakeStep;
  /** Builds READY, which the dialler sends once it has decided to keep the connection. */
  ready(seen: string): Uint8Array;
}

/** The fields that the HMACs cover. */
function transcript(context: HandshakeContext, words: readonly string[]): readonly string[] {
  return [String(context.dialler), String(context.acceptor), context.clusterId, ...words];
}

/** Creates the dialler's side of a handshake. */
export function diallerHandshake(context: HandshakeContext, connectionId: string): Handshake {
  let words: readonly string[] | undefined;
  return {
    opening: undefined,
    receive(message) {
      if (words === undefined) {
        expectKind(message, WireKind.challenge);
        const [nonceA, instanceA] = parseWords(message, 2) as [string, string];
        words = transcript(context, [
          nonceA,
          instanceA,
          context.nonce,
          context.instance,
          connectionId,
        ]);
        const mac = proofOf(context.key, 'dial', ...words);
        return {
          send: encodeWords(WireKind.proof, [context.nonce, context.instance, connectionId, mac]),
        };
      }
      expectKind(message, WireKind.welcome);
      const [mac] = parseWords(message, 1) as [string];
      if (!sameText(mac, proofOf(context.key, 'accept', ...words)))
        throw new WireError('the peer does not have the cluster secret');
      const session = words.join(' ');
      return { proved: { connectionId, peerInstance: words[4]!, seen: '', session } };
    },
    ready(seen) {
      const mac = proofOf(context.key, 'ready', ...words!, seen);
      return encodeWords(WireKind.ready, [seen, mac]);
    },
  };
}

/** Creates the acceptor's side of a handshake. */
export function acceptorHandshake(context: HandshakeContext): Handshake {
  let dialled: { connectionId: string; peerInstance: string } | undefined;
  let words: readonly string[] = [];
  return {
    opening: encodeWords(WireKind.challenge, [context.nonce, context.instance]),
    receive(message) {
      if (dialled === undefined) {
        expectKind(message, WireKind.proof);
        const [nonceD, instanceD, connectionId, mac] = parseWords(message, 4) as [
          string,
          string,
          string,
          string,
        ];
        words = transcript(context, [
          context.nonce,
          context.instance,
          nonceD,
          instanceD,
          connectionId,
        ]);
        if (!sameText(mac, proofOf(context.key, 'dial', ...words)))
          throw new WireError('the peer does not have the cluster secret');
        dialled = { connectionId, peerInstance: instanceD };
        return { send: encodeWords(WireKind.welcome, [proofOf(context.key, 'accept', ...words)]) };
      }
      expectKind(message, WireKind.ready);
      const [seen, mac] = parseWords(message, 2) as [string, string];
      if (!sameText(mac, proofOf(context.key, 'ready', ...words, seen)))
        throw new WireError('the last handshake message was modified in transit');
      return { proved: { ...dialled, seen, session: words.join(' ') } };
    },
    ready: () => new Uint8Array(0), // only the dialler sends READY
  };
}

function expectKind(message: Uint8Array, kind: number): void {
  if (message[0] !== kind) throw new WireError(`message ${message[0] ?? 'empty'} in a handshake`);
}
