/** Plays a history on a new cluster. The process must be simulated; see `main.ts`. */
import { OLDEST_LEVEL } from '@tdnode/contracts';
import { Dice, pause } from '@tdnode/testkit';
import { expect } from 'vitest';
import { CHANGES, CHANGES_UNDER_FAULTS, EVENTS, type EventName } from './events/all.ts';
import { NAMES, SITES, type LifeEvent } from './events/event.ts';
import { raiseLevel } from './events/members.ts';
import { STATEMENTS } from './events/statements.ts';
import { createTable } from './events/tables.ts';
import { undoAll } from './events/undos.ts';
import { UPKEEP } from './events/upkeep.ts';
import { WRITES } from './events/writes.ts';
import type { History, Step } from './history.ts';
import { OBSERVERS, type ObserverName } from './observers/all.ts';
import type { Check, Tally } from './observers/observer.ts';
import { World } from './world.ts';

const FIRST_TABLES = 3;
const AGEING = ['flush', 'insert', 'flush', 'split', 'insert', 'flush'] as const;
/** Enough for every observer to act on the last event, even if it was right without. */
const FINAL_ROUNDS = 8;
/** A change begins up to one of these times after the event that it overlaps. A negative one puts the change first. */
const OVERLAPS_MS = { upkeep: [2, 10, 50], fault: [-1, -3, -10, 100, 3000] };
/** For each observer, at least this share of the comparisons must have been able to fail. */
const MIN_STRICT_SHARE = 0.9;
const EXACT: Tally = { compared: 1, couldFail: 1 };
/** No history takes this long, unless a request hangs. */
const MAX_MS = 3_600_000;

export interface Failure {
  /** Undefined if an event has failed. */
  readonly observer: ObserverName | undefined;
  readonly error: string;
  /** How many steps had begun. */
  readonly steps: number;
}

export interface Outcome {
  readonly script: readonly string[];
  /** It has ended the history. */
  readonly failure: Failure | undefined;
  readonly logs: string;
}

export function play(history: History): Promise<Outcome> {
  return new Play(history).run();
}

const eventOf = (name: EventName): LifeEvent => EVENTS[name];

class Play {
  readonly #history: History;
  readonly #world: World;
  readonly #checks = new Map<ObserverName, Check>();
  readonly #tallies = new Map<ObserverName, Tally>();
  /** The observer that is being checked. */
  #observer: ObserverName | undefined;
  #failure: Failure | undefined;
  #steps = 0;
  #checkedLines = 0;

  constructor(history: History) {
    this.#history = history;
    this.#world = new World(history);
  }

  async run(): Promise<Outcome> {
    const { cluster, script } = this.#world;
    const hang = pause(MAX_MS).then(() => Promise.reject(new Error('the history hangs')));
    await Promise.race([this.#playAll(), hang]).catch((error: unknown) => this.#fail(error));
    const logs = cluster.dnodes
      .map(({ log }, i) => `==> dnode ${i + 1} <==\n${log.text}`)
      .join('\n');
    await cluster.close().catch((error: unknown) => this.#fail(error));
    return { script, failure: this.#failure, logs };
  }

  async #playAll(): Promise<void> {
    await this.#begin();
    await this.#playSteps();
    await this.#check();
    await undoAll(this.#world, new Dice(this.#history.seed), () => this.#check());
    for (let round = 0; round < FINAL_ROUNDS; round++) await this.#world.round();
    await this.#check();
    for (const [name, { compared, couldFail }] of this.#tallies)
      expect(
        couldFail,
        `of ${compared} comparisons of ${name}, those that could fail`,
      ).toBeGreaterThanOrEqual(MIN_STRICT_SHARE * compared);
  }

  async #begin(): Promise<void> {
    const world = this.#world;
    const { seed, level, isAged, observers } = this.#history;
    const dice = new Dice(seed);
    await world.open(isAged ? OLDEST_LEVEL : level);
    for (const [at, name] of NAMES.slice(0, FIRST_TABLES).entries())
      await createTable(world, name, SITES[at % SITES.length]!, dice);
    if (isAged) for (const event of AGEING) await EVENTS[event].play(world, dice);
    await raiseLevel(world, level);
    if (isAged) await world.resetLimit();
    for (const name of observers) this.#checks.set(name, await OBSERVERS[name].open(world, name));
    await this.#check();
  }

  async #playSteps(): Promise<void> {
    const world = this.#world;
    const { steps } = this.#history;
    while (this.#steps < steps.length) {
      const [step, next] = [steps[this.#steps]!, steps[this.#steps + 1]];
      const overlap = next && overlapOf(step, next);
      // These change no result, so they can strike while the observers are still behind.
      const { isFault = false, mayPurge = false } = eventOf(step.event);
      const isHarmless = step.event in UPKEEP || step.event in STATEMENTS || (isFault && !mayPurge);
      const isSudden = overlap === undefined && isHarmless;
      if (world.script.length > this.#checkedLines && !isSudden) await this.#check();
      world.reference.written = [];
      world.requests.chooseDnode(new Dice(~step.seed));
      this.#steps += overlap === undefined ? 1 : 2;
      await (overlap === undefined ? this.#play(step) : this.#playTogether(step, next!, overlap));
    }
  }

  async #play({ event, seed }: Step): Promise<void> {
    await EVENTS[event].play(this.#world, new Dice(seed));
  }

  async #playTogether(step: Step, change: Step, overlap: keyof typeof OVERLAPS_MS): Promise<void> {
    const dice = new Dice(~change.seed);
    const laterMs = (dice.pick(OVERLAPS_MS[overlap])! * dice.below(100)) / 100;
    const playAfter = async (delayMs: number, delayed: Step): Promise<void> => {
      if (delayMs > 0) await pause(delayMs);
      await this.#play(delayed);
    };
    this.#world.note('the next two overlap');
    this.#world.requests.isUnderFault = overlap === 'fault';
    await Promise.all([playAfter(-laterMs, step), playAfter(laterMs, change)]);
    this.#world.requests.isUnderFault = false;
  }

  async #check(): Promise<void> {
    this.#checkedLines = this.#world.script.length;
    for (const [name, check] of this.#checks) {
      this.#observer = name;
      const added = (await (OBSERVERS[name].lags ? this.#world.settle(check) : check())) ?? EXACT;
      const { compared = 0, couldFail = 0 } = this.#tallies.get(name) ?? {};
      this.#tallies.set(name, {
        compared: compared + added.compared,
        couldFail: couldFail + added.couldFail,
      });
    }
    this.#observer = undefined;
  }

  #fail(error: unknown): void {
    const text = error instanceof Error ? (error.stack ?? error.message) : String(error);
    this.#failure ??= { observer: this.#observer, error: text, steps: this.#steps };
  }
}

/** Whether the second step is a change that comes while the first one runs. */
function overlapOf(step: Step, next: Step): keyof typeof OVERLAPS_MS | undefined {
  const { isFault, mayOverlap, mayPurge } = eventOf(step.event);
  if (step.seed % 4 === 0) return undefined;
  if (isFault === true)
    return next.event in (mayPurge === true ? WRITES : CHANGES_UNDER_FAULTS) ? 'fault' : undefined;
  return mayOverlap === true && next.event in CHANGES ? 'upkeep' : undefined;
}
