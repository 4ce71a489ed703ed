/** Makes a history from a seed. Pure. */
import { BUILD_LEVEL } from '@tdnode/contracts';
import { Dice } from '@tdnode/testkit';
import { CHANGES_UNDER_FAULTS, EVENTS, type EventName } from './events/all.ts';
import { CLOCK_ERRORS_MS } from './events/clocks.ts';
import { FAULTS } from './events/faults.ts';
import { OBSERVERS, type ObserverName } from './observers/all.ts';
import { QUERIES } from './observers/queries.ts';
import { STREAMS_BY_TABLE } from './observers/streams.ts';
import { drawOptions } from './options.ts';
import { MAX_DNODES, MIN_DNODES, type Start } from './world.ts';

/** So many consecutive seeds together have every event and every observer. */
export const COVERING_SEEDS = 4;
/** The steps that a history has besides one for each of its own share of the events. */
const RANDOM_STEPS = 14;
/** Half of the histories have the default. */
const STATUS_INTERVALS = [1, 1, 3, 6];

/** What may happen to a successor before an undo merges it. */
const BEFORE_A_MERGE: readonly EventName[] = ['insert', 'dropColumn', 'overfill', 'passDays'];

export interface Step {
  readonly event: EventName;
  /** For the event's own choices, which so do not depend on the other steps. */
  readonly seed: number;
}

export interface History extends Start {
  /** The feature level at which the steps begin. */
  readonly level: number;
  /** The cluster is founded at the oldest level, its WAL is trimmed and a vgroup is split before the observers come. */
  readonly isAged: boolean;
  readonly observers: readonly ObserverName[];
  readonly steps: readonly Step[];
}

const namesOf = <T extends object>(table: T) => Object.keys(table) as (keyof T)[];

const EVENTS_BUT_RENAME = namesOf(EVENTS).filter((name) => name !== 'renameTable');

/** Deals the names to the first `hands` of a group of covering seeds, anew for each group. Returns those of one seed. */
function shareOf<Name>(names: readonly Name[], seed: number, hands = COVERING_SEEDS): Name[] {
  const dealt = new Dice(Math.floor(seed / COVERING_SEEDS)).shuffled(names);
  return dealt.filter((_, at) => at % hands === seed % COVERING_SEEDS);
}

/** The server refuses to rename a table that has its own result table. So only the last seed of a group renames, and it has no such streams. */
function ownEventsOf(seed: number): EventName[] {
  const own = shareOf(EVENTS_BUT_RENAME, seed);
  return seed % COVERING_SEEDS === COVERING_SEEDS - 1 ? [...own, 'renameTable'] : own;
}

function observersOf(seed: number): ObserverName[] {
  const others = namesOf(OBSERVERS).filter(
    (name) => !(name in QUERIES || name in STREAMS_BY_TABLE),
  );
  const byTable = shareOf(namesOf(STREAMS_BY_TABLE), seed, COVERING_SEEDS - 1);
  return [...namesOf(QUERIES), ...byTable, ...shareOf(others, seed)];
}

/** Few kinds of events meet each other more often than all would, so each seed has only some. */
export function historyOf(seed: number): History {
  const dice = new Dice(seed);
  const events = eventsOf(ownEventsOf(seed), dice);
  const observers = new Set(observersOf(seed));
  const fewest = events.includes('dropDnode') ? MIN_DNODES + 1 : MIN_DNODES;
  const most = events.includes('joinDnode') ? MAX_DNODES - 1 : MAX_DNODES;
  return {
    seed,
    dnodes: fewest + dice.below(most - fewest + 1),
    statusInterval: dice.pick(STATUS_INTERVALS)!,
    loadReplicas: events.includes('takeOverBehind') || dice.oneIn(4) ? 2 : 3,
    level: events.includes('raiseLevel') ? BUILD_LEVEL - 1 : BUILD_LEVEL,
    isAged: seed % 2 === 0,
    options: drawOptions(dice, { losesPower: events.includes('powerFailure') }),
    clocksAheadMs: Array.from({ length: MAX_DNODES }, () => dice.pick(CLOCK_ERRORS_MS)!),
    hasArchive: observers.has('archivedWal'),
    observers: namesOf(OBSERVERS).filter((name) => observers.has(name)),
    steps: events.map((event) => ({ event, seed: dice.below(2 ** 31) })),
  };
}

/** Each of a seed's own events once, among others. Each fault is followed by a change, which overlaps it. */
function eventsOf(own: readonly EventName[], dice: Dice): EventName[] {
  const others = dice.subset(dice.subset(EVENTS_BUT_RENAME));
  // Many events matter most when they are undone.
  const kinds = new Set<EventName>([
    ...own,
    ...others,
    'insert',
    'undo',
    dice.pick(namesOf(FAULTS))!,
  ]);
  const weighted = [...kinds].map((event) => ({ event, weight: EVENTS[event].weight }));
  const changes = weighted.filter(({ event }) => event in CHANGES_UNDER_FAULTS);
  const drawn = Array.from({ length: RANDOM_STEPS }, () => dice.weighted(weighted).event);
  return dice.shuffled([...own, ...drawn]).flatMap((event): EventName[] => {
    if ('isFault' in EVENTS[event]) return [event, dice.weighted(changes).event];
    // Senders do not pause, so a dropped table is often created again at once.
    if (event === 'dropTable' && dice.oneIn(2)) return [event, 'recreateTable'];
    if (event === 'dropTables' && !dice.oneIn(4))
      return [event, 'recreateTable', ...dice.subset(BEFORE_A_MERGE), 'undoBesideDelete'];
    return [event];
  });
}
