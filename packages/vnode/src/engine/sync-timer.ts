import type { Clock, VgId } from '@tdnode/common';
import type { Scheduler } from './port.ts';

interface TimerServices {
  readonly clock: Pick<Clock, 'monotonic'>;
  readonly scheduler: Scheduler;
}

/** One timer for the vnodes of an engine whose WALs have records that are not synced yet. */
export class SyncTimer {
  readonly #services: TimerServices;
  readonly #onDue: (vgIds: readonly VgId[]) => void;
  readonly #vgIds = new Set<VgId>();
  #due = Infinity;
  #cancel: (() => void) | undefined;

  /**
   * At the earliest due time, `onDue` gets all waiting vnodes. It must `set` those again that it
   * does not sync.
   */
  constructor(services: TimerServices, onDue: (vgIds: readonly VgId[]) => void) {
    this.#services = services;
    this.#onDue = onDue;
  }

  /** `due` is in monotonic ms, or Infinity if the vnode needs no sync. */
  set(vgId: VgId, due: number): void {
    if (due === Infinity) return;
    this.#vgIds.add(vgId);
    if (due >= this.#due) return;
    const { clock, scheduler } = this.#services;
    this.#cancel?.();
    this.#due = due;
    this.#cancel = scheduler.later(Math.max(0, due - clock.monotonic()), () => this.#fire());
  }

  close(): void {
    this.#cancel?.();
  }

  #fire(): void {
    const vgIds = [...this.#vgIds];
    this.#vgIds.clear();
    this.#due = Infinity;
    this.#cancel = undefined;
    this.#onDue(vgIds);
  }
}
