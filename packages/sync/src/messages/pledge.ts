import type { ByteReader, ByteWriter } from '@tdnode/common';

/**
 * A voter's pledge not to elect another leader for some time, on which the leader's lease rests
 * (`core/lease.ts`). A heartbeat asks for a pledge, and the response gives it. The pledge is
 * encoded after the message's padding.
 */
export interface Pledge {
  /** When the heartbeat was sent, in the leader's ticks. The response echoes it. */
  readonly sentTick: number;
  /** Counted from the heartbeat's arrival. It is in ms because an arbitrator has other ticks. */
  readonly durationMs: number;
}

/** Asks for nothing, or gives nothing. A message without a pledge counts as the same. */
export const EMPTY_PLEDGE: Pledge = { sentTick: 0, durationMs: 0 };

const PLEDGE_BYTES = 16;

/** Pads the message, and appends the pledge. */
export function encodePledge(writer: ByteWriter, { sentTick, durationMs }: Pledge): void {
  writer.align(8);
  writer.f64(sentTick);
  writer.f64(durationMs);
}

/** Returns undefined if only padding is left. */
export function decodePledge(reader: ByteReader): Pledge | undefined {
  if (reader.remaining < PLEDGE_BYTES) return undefined;
  reader.align(8);
  return { sentTick: reader.f64(), durationMs: reader.f64() };
}
