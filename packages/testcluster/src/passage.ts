import { Transform } from 'node:stream';

/** What a link does to the packets of one direction. */
export interface LinkState {
  /** Whether nothing arrives, and neither end is told. TCP delivers it all once the link is back. */
  readonly isSilent: boolean;
  readonly delayMs: number;
}

/** A link without a fault. */
export const SOUND_LINK: LinkState = { isSilent: false, delayMs: 0 };

/** One direction of a cable. It keeps the order of all that passes. */
export class Passage {
  #state = SOUND_LINK;
  readonly #underWay: { isDue: boolean; readonly arrive: () => void }[] = [];

  set state(state: LinkState) {
    this.#state = state;
    this.#deliver();
  }

  /** Calls `arrive` now, or when the link allows it. */
  send(arrive: () => void): void {
    if (this.#isClear) return arrive();
    const packet = { isDue: false, arrive };
    this.#underWay.push(packet);
    setTimeout(() => {
      packet.isDue = true;
      this.#deliver();
    }, this.#state.delayMs).unref();
  }

  /** A stream that passes a connection's data and its end through here. */
  newStream(): Transform {
    const stream: Transform = new Transform({
      transform: (chunk, _encoding, done) => {
        this.send(() => stream.push(chunk));
        done();
      },
      flush: (done) => this.send(done),
    });
    return stream;
  }

  get #isClear(): boolean {
    const { isSilent, delayMs } = this.#state;
    return !isSilent && delayMs === 0 && this.#underWay.length === 0;
  }

  #deliver(): void {
    while (!this.#state.isSilent && this.#underWay[0]?.isDue === true)
      this.#underWay.shift()!.arrive();
  }
}
