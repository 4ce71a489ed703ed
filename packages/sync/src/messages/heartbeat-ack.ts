/**
 * `heartbeatAck`: a follower's or the arbitrator's response to a heartbeat. Also the response to a
 * leader of an older term.
 */
import type { ByteReader, ByteWriter } from '@tdnode/common';
import { decodeInSyncSet, encodeInSyncSet } from './in-sync-set.ts';
import type { InSyncSet } from '../core/types.ts';
import type { Envelope } from './envelope.ts';
import { decodePledge, encodePledge, type Pledge } from './pledge.ts';

export interface HeartbeatAck extends Envelope {
  readonly kind: 'heartbeatAck';
  /** The highest version that the follower has accepted from this leader. 0 from the arbitrator. */
  readonly lastVersion: number;
  /** The part of `lastVersion` that is persisted. It makes up for a lost `appendAck`. */
  readonly persistedVersion: number;
  /** The part of `persistedVersion` that is synced. */
  readonly syncedVersion: number;
  /** Echoed from the heartbeat. */
  readonly sentVersion: number;
  /** The follower waits for this version to become final. */
  readonly wanted: number;
  /** The arbitrator's stored in-sync set. NO_IN_SYNC in a response from a replica. */
  readonly inSync: InSyncSet;
  /**
   * Set while the follower's disk takes no more rows. It takes the first byte of the frame's
   * padding.
   */
  readonly isFull?: true;
  /** The pledge that the sender gives to the leader. */
  readonly pledge?: Pledge | undefined;
}

/** Writes the fields that follow the envelope. See docs/internals/protocols/sync.md for the layout. */
export function encodeHeartbeatAck(writer: ByteWriter, message: HeartbeatAck): void {
  writer.f64(message.lastVersion);
  writer.f64(message.persistedVersion);
  writer.f64(message.syncedVersion);
  writer.f64(message.sentVersion);
  writer.f64(message.wanted);
  encodeInSyncSet(writer, message.inSync);
  if (message.isFull === true) writer.u8(1);
  if (message.pledge !== undefined) encodePledge(writer, message.pledge);
}

/** Reads the fields that `encodeHeartbeatAck` wrote. */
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
    ...(reader.remaining > 0 && reader.u8() === 1 ? { isFull: true } : {}),
    pledge: decodePledge(reader),
  };
}
