/** `heartbeatAck`: a follower (or the arbitrator) hears its master. */
import type { ByteReader, ByteWriter } from '@tdnode/common';
import { decodeInSyncSet, encodeInSyncSet } from './in-sync-set.ts';
import type { InSyncSet } from '../core/types.ts';
import type { Envelope } from './envelope.ts';

export interface HeartbeatAck extends Envelope {
  readonly kind: 'heartbeatAck';
  /** What the follower accepted from this master so far; the arbitrator: 0. */
  readonly lastVersion: number;
  /** Of it, what is durable: repeats an appendAck that was lost. */
  readonly persistedVersion: number;
  /** Of that, what is on the disk. */
  readonly syncedVersion: number;
  /** From the heartbeat. */
  readonly sentVersion: number;
  /** The follower waits for this version to become final. */
  readonly wanted: number;
  /** Arbitrator only, else NO_IN_SYNC. */
  readonly inSync: InSyncSet;
}

/** Byte layout behind the envelope: docs/protocol/sync.md. */
export function encodeHeartbeatAck(writer: ByteWriter, message: HeartbeatAck): void {
  writer.f64(message.lastVersion);
  writer.f64(message.persistedVersion);
  writer.f64(message.syncedVersion);
  writer.f64(message.sentVersion);
  writer.f64(message.wanted);
  encodeInSyncSet(writer, message.inSync);
}

/** The fields that `encodeHeartbeatAck` wrote. */
export function decodeHeartbeatAck(reader: ByteReader, envelope: Envelope): HeartbeatAck {
  return {
    kind: 'heartbeatAck',
    ...envelope,
    lastVersion: reader.f64(),
    persistedVersion: reader.f64(),
    syncedVersion: reader.f64(),
    sentVersion: reader.f64(),
    wanted: reader.f64(),
    inSync: decodeInSyncSet(reader),
  };
}
