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
import { proofOf, constantTimeEquals } from '@tdnode/rpc';
import { WireError, WireKind, encodeStrings, parseStrings } from './wire-message.ts';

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
    /**
     * The id of the last connection that the dialler had up, from READY. Empty on the dialler's
     * side.
     */
    readonly seen: string;
    /**
     * The transcript (both nonces and the other fields that the HMACs cover), which is unique to
     * this connection.
     */
    readonly session: string;
  };
}

/** One side of a handshake. */
export interface Handshake {
  /** The message that this side sends first, if any. */
  readonly opening: Uint8Array | undefined;
  receive(message: Uint8Array): HandshakeStep;
  /**
   * Builds READY, which the dialler sends once it has decided to keep the connection. `seen` is the
   * id of the last connection that it had up.
   */
  ready(seen: string): Uint8Array;
}

/** The fields that the HMACs cover. */
function transcript(context: HandshakeContext, fields: readonly string[]): readonly string[] {
  return [String(context.dialler), String(context.acceptor), context.clusterId, ...fields];
}

/** Creates the dialler's side of a handshake. */
export function diallerHandshake(context: HandshakeContext, connectionId: string): Handshake {
  let fields: readonly string[] | undefined;
  return {
    opening: undefined,
    receive(message) {
      if (fields === undefined) {
        expectKind(message, WireKind.challenge);
        const [nonceA, instanceA] = parseStrings(message, 2) as [string, string];
        fields = transcript(context, [
          nonceA,
          instanceA,
          context.nonce,
          context.instance,
          connectionId,
        ]);
        const mac = proofOf(context.key, 'dial', ...fields);
        return {
          send: encodeStrings(WireKind.proof, [context.nonce, context.instance, connectionId, mac]),
        };
      }
      expectKind(message, WireKind.welcome);
      const [mac] = parseStrings(message, 1) as [string];
      if (!constantTimeEquals(mac, proofOf(context.key, 'accept', ...fields)))
        throw new WireError('the peer does not have the cluster secret');
      const session = fields.join(' ');
      return { proved: { connectionId, peerInstance: fields[4]!, seen: '', session } };
    },
    ready(seen) {
      const mac = proofOf(context.key, 'ready', ...fields!, seen);
      return encodeStrings(WireKind.ready, [seen, mac]);
    },
  };
}

/** Creates the acceptor's side of a handshake. */
export function acceptorHandshake(context: HandshakeContext): Handshake {
  let dialled: { connectionId: string; peerInstance: string } | undefined;
  let fields: readonly string[] = [];
  return {
    opening: encodeStrings(WireKind.challenge, [context.nonce, context.instance]),
    receive(message) {
      if (dialled === undefined) {
        expectKind(message, WireKind.proof);
        const [nonceD, instanceD, connectionId, mac] = parseStrings(message, 4) as [
          string,
          string,
          string,
          string,
        ];
        fields = transcript(context, [
          context.nonce,
          context.instance,
          nonceD,
          instanceD,
          connectionId,
        ]);
        if (!constantTimeEquals(mac, proofOf(context.key, 'dial', ...fields)))
          throw new WireError('the peer does not have the cluster secret');
        dialled = { connectionId, peerInstance: instanceD };
        return {
          send: encodeStrings(WireKind.welcome, [proofOf(context.key, 'accept', ...fields)]),
        };
      }
      expectKind(message, WireKind.ready);
      const [seen, mac] = parseStrings(message, 2) as [string, string];
      if (!constantTimeEquals(mac, proofOf(context.key, 'ready', ...fields, seen)))
        throw new WireError('the last handshake message was modified in transit');
      return { proved: { ...dialled, seen, session: fields.join(' ') } };
    },
    ready: () => new Uint8Array(0), // only the dialler sends READY
  };
}

function expectKind(message: Uint8Array, kind: number): void {
  if (message[0] !== kind) throw new WireError(`message ${message[0] ?? 'empty'} in a handshake`);
}
