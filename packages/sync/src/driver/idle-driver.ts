import { ByteReader, dnodeOf } from '@tdnode/common';
import type { IdleCore } from '../core/idle.ts';
import { decodePledge } from '../messages/pledge.ts';
import { encodeFrameHead, encodeFramePledge } from './frames.ts';
import type { ReplicaServices } from './replica-services.ts';
import type { TickClock } from './tick-clock.ts';

interface EncodedExchange {
  readonly dnodeId: number;
  readonly sent: Uint8Array;
  readonly expected: Uint8Array;
  readonly isResponse: boolean;
}

/**
 * Drives an idle replica (`core/idle.ts`). Its frames differ only in their trailing pledges, so the
 * bytes before the pledge are encoded once, and incoming frames are recognized by comparing those
 * bytes.
 */
export class IdleDriver {
  readonly #core: IdleCore;
  readonly #send: ReplicaServices['send'];
  readonly #exchanges: readonly EncodedExchange[];

  constructor(core: IdleCore, vgId: number, send: ReplicaServices['send']) {
    this.#core = core;
    this.#send = send;
    this.#exchanges = core.exchanges.map(({ sent, expected }) => ({
      dnodeId: dnodeOf(sent.to),
      sent: encodeFrameHead(vgId, sent),
      expected: encodeFrameHead(vgId, expected),
      isResponse: sent.kind === 'heartbeatAck',
    }));
  }

  /** Returns false, and does nothing, if the tick needs a step. */
  tick(ticks: TickClock): boolean {
    const action = ticks.offer(this.#core);
    if (action === 'heartbeat')
      for (let index = 0; index < this.#exchanges.length; index++) this.#sendFrame(index);
    return action !== 'step';
  }

  /** Returns false, and does nothing, if the frame needs a step. */
  receive(frame: Uint8Array): boolean {
    for (let index = 0; index < this.#exchanges.length; index++) {
      const { expected, isResponse } = this.#exchanges[index]!;
      if (!startsWith(frame, expected)) continue;
      const reader = new ByteReader(frame);
      reader.skip(expected.length);
      this.#core.receive(index, decodePledge(reader));
      if (isResponse) this.#sendFrame(index);
      return true;
    }
    return false;
  }

  #sendFrame(index: number): void {
    const { dnodeId, sent } = this.#exchanges[index]!;
    const pledge = this.#core.pledgeToSend(index);
    const parts = pledge === undefined ? [sent] : [sent, encodeFramePledge(pledge)];
    this.#send(dnodeId, parts, 'lazy');
  }
}

function startsWith(frame: Uint8Array, head: Uint8Array): boolean {
  if (frame.length < head.length) return false;
  for (let at = 0; at < head.length; at++) if (frame[at] !== head[at]) return false;
  return true;
}
