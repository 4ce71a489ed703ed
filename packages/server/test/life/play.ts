/** Plays a history on a new cluster. */
import { setImmediate } from 'node:timers/promises';
import { Dice } from '@tdnode/testkit';
import { CHANGES, EVENTS, type EventName } from './events/all.ts';
import { NAMES, SITES, type LifeEvent } from './events/event.ts';
import { createTable } from './events/tables.ts';
import { UPKEEP } from './events/upkeep.ts';
import type { History, Step } from './history.ts';
import { OBSERVERS, type ObserverName } from './observers/all.ts';
import type { Check } from './observers/observer.ts';
import { World } from './world.ts';
import { STATEMENTS } from './events/statements.ts';

const FIRST_TABLES = 3;
const AGEING = ['flush', 'insert', 'flush', 'split', 'insert', 'flush'] as const;
/** Enough for every observer to act on the last event, even if it was right without. */
const FINAL_ROUNDS = 8;
/** A change comes up to this many turns of the event loop after the upkeep that it overlaps. */
const OVERLAP_TURNS = 60;

export interface Failure {
  /** Undefined if an event has failed. */
  readonly observer: ObserverName | undefined;
  readonly error: unknown;
  /** How many steps had begun. */
  readonly steps: number;
  readonly script: readonly string[];
}

export interface Outcome {
  readonly script: readonly string[];
  /** The first ends the history. An impatient play goes on with the other observers. */
  readonly failures: readonly Failure[];
}

export function play(history: History, { isImpatient = false } = {}): Promise<Outcome> {
  return new Play(history, isImpatient).run();
}

const eventOf = (name: EventName): LifeEvent => EVENTS[name];

class Play {
  readonly #history: History;
  readonly #world: World;
  readonly #checks = new Map<ObserverName, Check>();
  readonly #failures: Failure[] = [];
  #steps = 0;
  #checkedLines = 0;

  constructor(history: History, isImpatient: boolean) {
    const dnodes = history.steps.some(({ event }) => eventOf(event).needsPeer) ? 2 : 1;
    this.#history = history;
    this.#world = new World({ dnodes, update: history.update, isImpatient });
  }

  async run(): Promise<Outcome> {
    try {
      await this.#begin();
      await this.#playSteps();
    } catch (error) {
      this.#fail(undefined, error);
    }
    await this.#world.cluster.close().catch((error: unknown) => this.#fail(undefined, error));
    return { script: this.#world.script, failures: this.#failures };
  }

  async #begin(): Promise<void> {
    const world = this.#world;
    const { seed, isAged, observers } = this.#history;
    const dice = new Dice(seed);
    await world.open();
    for (const [at, name] of NAMES.slice(0, FIRST_TABLES).entries())
      await createTable(world, name, SITES[at % SITES.length]!, dice);
    if (isAged) for (const event of AGEING) await EVENTS[event].play(world, dice);
    for (const name of observers) this.#checks.set(name, await OBSERVERS[name].open(world, name));
    await this.#check();
  }

  async #playSteps(): Promise<void> {
    const world = this.#world;
    const { steps } = this.#history;
    while (this.#steps < steps.length) {
      const [step, next] = [steps[this.#steps]!, steps[this.#steps + 1]];
      const overlaps =
        eventOf(step.event).mayOverlap === true &&
        next !== undefined &&
        next.event in CHANGES &&
        step.seed % 3 > 0;
      // These change no result, so they can strike while the observers are still behind.
      const isSudden = !overlaps && (step.event in UPKEEP || step.event in STATEMENTS);
      if (world.script.length > this.#checkedLines && !isSudden) await this.#check();
      if (this.#checks.size === 0 && this.#failures.length > 0) return;
      world.reference.written = [];
      await (overlaps ? this.#playTogether(step, next) : this.#play(step));
    }
    await this.#check();
    for (let round = 0; round < FINAL_ROUNDS; round++) await world.round();
    await this.#check();
  }

  async #play({ event, seed }: Step): Promise<void> {
    this.#steps++;
    await EVENTS[event].play(this.#world, new Dice(seed));
  }

  async #playTogether(upkeep: Step, change: Step): Promise<void> {
    const delayed = async (): Promise<void> => {
      for (let turn = change.seed % OVERLAP_TURNS; turn > 0; turn--) await setImmediate();
      await this.#play(change);
    };
    this.#world.note('the next two overlap');
    await Promise.all([this.#play(upkeep), delayed()]);
  }

  async #check(): Promise<void> {
    this.#checkedLines = this.#world.script.length;
    for (const [name, check] of this.#checks) {
      try {
        await (OBSERVERS[name].lags ? this.#world.settle(check) : check());
      } catch (error) {
        this.#fail(name, error);
        if (this.#world.options.isImpatient) this.#checks.delete(name);
        else this.#checks.clear();
      }
    }
  }

  #fail(observer: ObserverName | undefined, error: unknown): void {
    this.#failures.push({ observer, error, steps: this.#steps, script: [...this.#world.script] });
  }
}
