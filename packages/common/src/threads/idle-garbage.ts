/**
 * A thread that has done its work gives back the memory that it needed for it. V8 collects garbage when new objects want room; where none
 * come, what a start or a large query has left stays for hours, a sixth of an idle server. It stops the thread for 10 to 30 ms: rows and names lie in
 * typed arrays, so that a million tables are no more objects than ten.
 */
import { performance } from 'node:perf_hooks';
import { getHeapSpaceStatistics, getHeapStatistics } from 'node:v8';

/** How often a thread is looked at, ms. */
const LOOK_MS = 5000;
/** Parts of its time for which a thread is at work, and at rest: between them nothing changes. */
const WORKING = 0.1;
const RESTING = 0.03;

/** Says when garbage should be collected: once after each time of work. */
export class RestAfterWork {
  #hasWorked = true;

  /** `share`: of the time since the last look, for how much of it the thread was at work. */
  isDue(share: number): boolean {
    if (share > WORKING) this.#hasWorked = true;
    if (!this.#hasWorked || share > RESTING) return false;
    this.#hasWorked = false;
    return true;
  }
}

/** From now on collects this thread's garbage when it rests; never where V8 was not told `--expose-gc` before the thread began. Keeps no program alive. */
export function collectAtRest(): void {
  const { gc: collect } = globalThis;
  if (collect === undefined) return;
  const rest = new RestAfterWork();
  let before = performance.eventLoopUtilization();
  const look = (): void => {
    const now = performance.eventLoopUtilization();
    const { utilization } = performance.eventLoopUtilization(now, before);
    before = now;
    if (rest.isDue(utilization)) collect();
  };
  setInterval(look, LOOK_MS).unref();
}

/** How often a thread asks whether memory is tight, while it is not and while it is, ms. */
const TIGHT_LOOK_MS = { no: 500, yes: 100 } as const;
/** After a collection the thread works this many times as long before the next one. */
const WORK_PER_COLLECTION = 15;
/** A thread that has not grown by this much has no garbage worth a collection. */
const GROWTH_BYTES = 16 * 1024 ** 2;

/** Buffers and old objects; V8 collects young objects often enough. */
function heldBytes(): number {
  const old = getHeapSpaceStatistics().find(({ space_name: name }) => name === 'old_space');
  return getHeapStatistics().external_memory + (old?.space_used_size ?? 0);
}

/**
 * From now on collects this thread's garbage early while `memory.isTight`. V8 knows nothing of the dnode's limit, and lets tens of
 * MiB of dead buffers pile up in each thread.
 */
export function collectWhenTight(memory: { readonly isTight: boolean }): void {
  const { gc: collect } = globalThis;
  if (collect === undefined) return;
  let dueAt = 0;
  let least = Infinity;
  const look = (): void => {
    const { isTight } = memory;
    const held = isTight ? heldBytes() : Infinity;
    least = Math.min(least, held);
    const { active } = performance.eventLoopUtilization();
    if (isTight && held - least > GROWTH_BYTES && active >= dueAt) {
      const began = performance.now();
      collect();
      dueAt = active + (performance.now() - began) * (1 + WORK_PER_COLLECTION);
      least = heldBytes();
    }
    setTimeout(look, isTight ? TIGHT_LOOK_MS.yes : TIGHT_LOOK_MS.no).unref();
  };
  look();
}
