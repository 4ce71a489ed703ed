import type { Clock } from '@tdnode/common';

/**
 * A host's clocks. The monotonic clocks of all hosts agree, but a wall clock may be skewed. Time
 * that a process spends within one event, as on a slow disk, is visible to it although the event is
 * instantaneous.
 */
export class HostClock implements Clock {
  readonly #world: Clock;
  readonly after: Clock['after'] = (ms, task) => this.#world.after(ms, task);
  readonly every: Clock['every'] = (ms, task) => this.#world.every(ms, task);
  readonly sleep: Clock['sleep'] = (ms, signal) => this.#world.sleep(ms, signal);
  /** How far the wall clock is ahead. */
  skewMs = 0;
  /** The time spent in the current event so far. */
  spentMs = 0;

  constructor(world: Clock) {
    this.#world = world;
  }

  now(): number {
    return this.#world.now() + this.skewMs + this.spentMs;
  }

  monotonic(): number {
    return this.#world.monotonic() + this.spentMs;
  }
}
