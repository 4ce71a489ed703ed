/** `appendAck`: the response to an append, with the follower's match index or a conflict hint. */
import type { ByteReader, ByteWriter } from '@tdnode/common';
import type { Envelope } from './envelope.ts';

export interface AppendAck extends Envelope {
  readonly kind: 'appendAck';
  /**
   * If accepted, the log is matched and persisted up to this version. If rejected, the
   * `prevVersion` that did not match.
   */
  readonly version: number;
  /** If accepted, the part of `version` that is synced. Otherwise 0. */
  readonly syncedVersion: number;
  readonly isRefused: boolean;
  /**
   * If rejected, the highest version at which the logs may match. `hintTerm` is its term in the
   * follower's log.
   */
  readonly hintVersion: number;
  readonly hintTerm: number;
}

/** Writes the fields that follow the envelope. See docs/internals/protocols/sync.md for the layout. */
export function encodeAppendAck(writer: ByteWriter, message: AppendAck): void {
  writer.f64(message.version);
  writer.f64(message.syncedVersion);
  writer.u8(message.isRefused ? 1 : 0);
  writer.f64(message.hintVersion);
  writer.u32(message.hintTerm);
}

/** Reads the fields that `encodeAppendAck` wrote. */
export function decodeAppendAck(reader: ByteReader, { from, to, term }: Envelope): AppendAck {
  return {
    kind: 'appendAck',
    from,
    to,
    term,
    version: reader.f64(),
    syncedVersion: reader.f64(),
    isRefused: reader.u8() === 1,
    hintVersion: reader.f64(),
    hintTerm: reader.u32(),
  };
}
