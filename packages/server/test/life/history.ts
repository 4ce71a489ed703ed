/** Makes a history from a seed. Pure. */
import { Dice } from '@tdnode/testkit';
import { EVENTS, type EventName } from './events/all.ts';
import { OBSERVERS, type ObserverName } from './observers/all.ts';
import { STREAMS_BY_TABLE } from './observers/streams.ts';

const STEPS = 40;

export interface Step {
  readonly event: EventName;
  /** For the event's own choices, which so do not depend on the other steps. */
  readonly seed: number;
}

export interface History {
  readonly seed: number;
  /** The WAL is trimmed and a vgroup is split before the observers come. */
  readonly isAged: boolean;
  readonly update: number;
  readonly observers: readonly ObserverName[];
  readonly steps: readonly Step[];
}

const namesOf = <T extends object>(table: T) => Object.keys(table) as (keyof T)[];

/** Few kinds of events meet each other more often than all would, so each seed has about half. */
export function historyOf(seed: number): History {
  const dice = new Dice(seed);
  const chosen = new Set([...dice.subset(namesOf(EVENTS)), ...namesOf(OBSERVERS)]);
  chosen.add('insert');
  // Many events matter most when they are undone.
  if (dice.oneIn(2)) chosen.add('undo');
  // The server refuses to rename a table that has its own result table.
  if (chosen.has('renameTable') && dice.oneIn(2))
    for (const name of namesOf(STREAMS_BY_TABLE)) chosen.delete(name);
  else chosen.delete('renameTable');
  const events = namesOf(EVENTS)
    .filter((event) => chosen.has(event))
    .map((event) => ({ event, weight: EVENTS[event].weight }));
  const nextStep = (): Step => ({ event: dice.weighted(events).event, seed: dice.below(2 ** 31) });
  return {
    seed,
    isAged: seed % 2 === 0,
    update: seed % 3,
    observers: namesOf(OBSERVERS).filter((name) => chosen.has(name)),
    steps: Array.from({ length: STEPS }, nextStep),
  };
}
