/** What an event is, and the choices that events share. */
import type { Dice } from '@tdnode/testkit';
import { DAY, ROW_STEP, WRITTEN_DAYS, type Span, type Table } from '../reference.ts';
import type { World } from '../world.ts';

/**
 * Does the same to the cluster and to the reference. It does nothing if it finds no object, so that
 * any steps can be left out of a history.
 */
export interface LifeEvent {
  readonly weight: number;
  readonly play: (world: World, dice: Dice) => Promise<unknown>;
  /** Whether requests may fail while it runs. */
  readonly isFault?: boolean;
  /** Whether it may end undos and undrops. Only a write overlaps it, and the observers catch up first. */
  readonly mayPurge?: boolean;
  /** Whether the next change of rows, tags or columns may come while it runs. */
  readonly mayOverlap?: boolean;
}

export const NAMES = ['a', 'b', 'c', 'e', 'f', 'g'];
export const SITES = ['north', 'south'];

/** Choosing by name keeps most choices the same while a history shrinks. */
export function pickTable(
  { reference }: World,
  dice: Dice,
  ...states: Table['state'][]
): Table | undefined {
  const tables = dice.shuffled(NAMES).map((name) => reference.lastNamed(name));
  return tables.find((table) => table !== undefined && states.includes(table.state));
}

/** An event that needs a live table. */
export function onTable(
  weight: number,
  play: (world: World, table: Table, dice: Dice) => Promise<unknown>,
): LifeEvent {
  return {
    weight,
    async play(world, dice) {
      const table = pickTable(world, dice, 'live');
      if (table !== undefined) await play(world, table, dice);
    },
  };
}

/** The oldest time at which rows are written and corrected. */
export function writtenFrom({ reference: { now, uncutFrom } }: World): number {
  return Math.max(uncutFrom, now - (now % ROW_STEP) - WRITTEN_DAYS * DAY + ROW_STEP);
}

/** A time up to now, or now and then one within the next day. */
export function pickTime(world: World, dice: Dice): number {
  const { now } = world.reference;
  const newest = now - (now % ROW_STEP);
  if (dice.oneIn(12)) return newest + (1 + dice.below(DAY / ROW_STEP - 1)) * ROW_STEP;
  return newest - dice.below(1 + (newest - writtenFrom(world)) / ROW_STEP) * ROW_STEP;
}

export function pickSpan(world: World, dice: Dice): Span {
  const from = pickTime(world, dice);
  return { from, to: from + (1 + dice.below(8)) * ROW_STEP };
}

export function otherSite({ site }: Table): string {
  return SITES.find((one) => one !== site)!;
}
