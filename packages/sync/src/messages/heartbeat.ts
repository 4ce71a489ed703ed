/** `heartbeat`: the master is there; what is committed. */
import type { ByteReader, ByteWriter } from '@tdnode/common';
import type { Envelope } from './envelope.ts';

export interface Heartbeat extends Envelope {
  readonly kind: 'heartbeat';
  /** The master's commit; the follower takes of it what it has matched. */
  readonly commit: number;
  /** The same of the master's final version. */
  readonly final: number;
  /** The follower is to sync its log up to here now. */
  readonly wanted: number;
  /** The last version sent to this follower before this message: comes back, so that a loss shows. */
  readonly sentVersion: number;
}

/** Byte layout behind the envelope: docs/protocol/sync.md. */
export function encodeHeartbeat(writer: ByteWriter, message: Heartbeat): void {
  writer.f64(message.commit);
  writer.f64(message.final);
  writer.f64(message.wanted);
  writer.f64(message.sentVersion);
}

/** The fields that `encodeHeartbeat` wrote. */
export function decodeHeartbeat(reader: ByteReader, envelope: Envelope): Heartbeat {
  return {
    kind: 'heartbeat',
    ...envelope,
    commit: reader.f64(),
    final: reader.f64(),
    wanted: reader.f64(),
    sentVersion: reader.f64(),
  };
}
