import type { Link } from './link.ts';
import type { SendLane } from './send-queue.ts';

/** Batches the frames of one event loop iteration into one message per link. */
export class LinkPump {
  readonly #dirty = new Set<Link>();
  #isScheduled = false;

  /** Copies a frame into the link's queue, and returns whether that has accepted it. */
  send(link: Link, vgId: number, parts: readonly Uint8Array[], lane: SendLane): boolean {
    if (!link.offer(vgId, parts, lane === 'lazy' ? 'live' : lane)) return false;
    if (lane === 'lazy') {
      link.pumpLater();
      return true;
    }
    this.#dirty.add(link);
    if (!this.#isScheduled) {
      this.#isScheduled = true;
      setImmediate(() => {
        this.#isScheduled = false;
        this.flush();
      });
    }
    return true;
  }

  /** Sends the frames that are not lazy now. */
  flush(): void {
    for (const link of this.#dirty) link.pump();
    this.#dirty.clear();
  }
}
