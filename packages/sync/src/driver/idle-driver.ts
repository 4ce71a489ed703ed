import { dnodeOf } from '@tdnode/common';
import type { IdleCore } from '../core/idle.ts';
import { encodeFrameHead } from './frames.ts';
import type { ReplicaServices } from './replica-services.ts';
import type { TickClock } from './tick-clock.ts';

interface EncodedExchange {
  readonly dnodeId: number;
  readonly sent: readonly Uint8Array[];
  readonly expected: Uint8Array;
  readonly isResponse: boolean;
}

/**
 * Drives an idle replica (`core/idle.ts`). Its frames are encoded once, and incoming ones are
 * recognized by their bytes.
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
      sent: [encodeFrameHead(vgId, sent)],
      expected: encodeFrameHead(vgId, expected),
      isResponse: sent.kind === 'heartbeatAck',
    }));
  }

  /** Returns false, and does nothing, if the tick needs a step. */
  tick(ticks: TickClock): boolean {
    const action = ticks.offer(this.#core);
    if (action === 'heartbeat')
      for (const { dnodeId, sent } of this.#exchanges) this.#send(dnodeId, sent, 'lazy');
    return action !== 'step';
  }

  /** Returns false, and does nothing, if the frame needs a step. */
  receive(frame: Uint8Array): boolean {
    for (let index = 0; index < this.#exchanges.length; index++) {
      const { dnodeId, sent, expected, isResponse } = this.#exchanges[index]!;
      if (!isSameFrame(frame, expected)) continue;
      this.#core.receive(index);
      if (isResponse) this.#send(dnodeId, sent, 'lazy');
      return true;
    }
    return false;
  }
}

function isSameFrame(a: Uint8Array, b: Uint8Array): boolean {
  if (a.length !== b.length) return false;
  for (let at = 0; at < a.length; at++) if (a[at] !== b[at]) return false;
  return true;
}
