/**
 * `heartbeat`: maintains the leader's authority, and carries its commit index, its final version
 * and its request for a sync.
 */
import type { ByteReader, ByteWriter } from '@tdnode/common';
import type { Envelope } from './envelope.ts';
import { decodePledge, encodePledge, type Pledge } from './pledge.ts';

export interface Heartbeat extends Envelope {
  readonly kind: 'heartbeat';
  /** The leader's commit index. The follower adopts it as far as its log is matched. */
  readonly commit: number;
  /** The leader's final version, adopted in the same way. */
  readonly final: number;
  /** The follower must sync its log up to this version now. */
  readonly wanted: number;
  /**
   * The last version sent to this follower before the heartbeat. The follower echoes it, so that
   * the leader can detect a lost append.
   */
  readonly sentVersion: number;
  /** The pledge that the leader asks the receiver to give. */
  readonly pledge?: Pledge | undefined;
}

/** Writes the fields that follow the envelope. See docs/internals/protocols/sync.md for the layout. */
export function encodeHeartbeat(writer: ByteWriter, message: Heartbeat): void {
  writer.f64(message.commit);
  writer.f64(message.final);
  writer.f64(message.wanted);
  writer.f64(message.sentVersion);
  if (message.pledge !== undefined) encodePledge(writer, message.pledge);
}

/** Reads the fields that `encodeHeartbeat` wrote. */
export function decodeHeartbeat(reader: ByteReader, envelope: Envelope): Heartbeat {
  return {
    kind: 'heartbeat',
    ...envelope,
    commit: reader.f64(),
    final: reader.f64(),
    wanted: reader.f64(),
    sentVersion: reader.f64(),
    pledge: decodePledge(reader),
  };
}
