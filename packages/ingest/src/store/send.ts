/** Payloads on their way to the vgroups, all at once. */
import type { TaosError } from '@tdnode/common';
import type { Submission, VgroupSubmit } from '@tdnode/taosc';
import type { MeasurementRows } from '../points/measurement-rows.ts';
import type { RowOrder } from './row-order.ts';
import { VgroupPayload } from './vgroup-payload.ts';

/** Payloads kept for the next request; a database seldom has more vgroups. */
const MAX_KEPT = 256;

/** Submit payloads by vgroup, each one record of a log: there whole or not at all. */
export class Outgoing {
  #payloads: VgroupPayload[] = [];
  /** By vgId: where its payload stands. */
  #placeOf = new Map<number, number>();

  /** Appends the rows of a measurement; its stable is known. */
  add(rows: MeasurementRows, order: RowOrder): void {
    for (let part = 0; part < order.parts; part++)
      this.#payloadOf(order.list[part]!.vgId).add(rows.fields, rows.stored!, order, part);
  }

  /**
   * Resolves when all vgroups have answered: with the error, or nothing. The payloads have left when this returns, so that the next
   * request may be added.
   */
  send(submission: Submission): Promise<TaosError | undefined> {
    const parts: VgroupSubmit[] = [];
    for (const payload of this.#payloads) {
      if (payload.isEmpty) continue;
      parts.push({ vgId: payload.vgId, payload: payload.bytes });
      payload.clear();
    }
    if (this.#payloads.length > MAX_KEPT) {
      this.#payloads = [];
      this.#placeOf = new Map();
    }
    return submission.send(parts);
  }

  #payloadOf(vgId: number): VgroupPayload {
    const place = this.#placeOf.get(vgId);
    if (place !== undefined) return this.#payloads[place]!;
    const payload = new VgroupPayload(vgId);
    this.#placeOf.set(vgId, this.#payloads.length);
    this.#payloads.push(payload);
    return payload;
  }
}
