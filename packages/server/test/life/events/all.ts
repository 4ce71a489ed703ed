/** All events, by name. */
import { DAY } from '../reference.ts';
import { COLUMNS } from './columns.ts';
import { CORRECTIONS } from './corrections.ts';
import type { LifeEvent } from './event.ts';
import { FAULTS } from './faults.ts';
import { MEMBERS } from './members.ts';
import { SIZES } from './sizes.ts';
import { TABLES } from './tables.ts';
import { TAKEOVERS } from './takeovers.ts';
import { UNDOS } from './undos.ts';
import { UPKEEP, untilServing } from './upkeep.ts';
import { WRITES } from './writes.ts';
import { STATEMENTS } from './statements.ts';

/** Closes windows, and lets rows expire. */
const passDays: LifeEvent = {
  weight: 3,
  async play(world, dice) {
    const days = 1 + dice.below(2);
    world.note(`${days} days pass`);
    world.reference.now += days * DAY;
    world.cluster.clock.advance(days * DAY);
    await world.round();
    await untilServing(world);
  },
};

/** Moves the intervals of retagged tables. The reference does not know what it leaves of a loss. */
const recalculate: LifeEvent = {
  weight: 1,
  async play(world) {
    const { marks, hasExpired } = world.reference;
    if (hasExpired || [...marks].some(({ cause }) => cause !== 'retag')) return;
    for (const { kind, name } of await world.list('show statements'))
      if (kind === 'stream') await world.run(`recalculate stream ${String(name)} from now - 30d`);
    marks.clear();
    // A delete during a recalculation would count as a loss that no undo ends: in doubt, a query skips more.
    await world.round();
  },
};

/** These may come while files or vgroups change. */
export const CHANGES = { ...WRITES, ...CORRECTIONS, ...COLUMNS, setTag: TABLES.setTag };

const { createTable, dropTable, undropTable, updateTag } = TABLES;
const { widenColumn: _, ...VISIBLE_CHANGES } = CHANGES;

/** These may come during a fault. A select shows whether each of their statements has taken effect. */
export const CHANGES_UNDER_FAULTS = {
  ...VISIBLE_CHANGES,
  createTable,
  dropTable,
  undropTable,
  updateTag,
};

export const EVENTS = {
  ...WRITES,
  ...CORRECTIONS,
  ...UNDOS,
  ...TABLES,
  ...COLUMNS,
  ...SIZES,
  ...UPKEEP,
  ...STATEMENTS,
  ...FAULTS,
  ...TAKEOVERS,
  ...MEMBERS,
  passDays,
  recalculate,
};

export type EventName = keyof typeof EVENTS;
