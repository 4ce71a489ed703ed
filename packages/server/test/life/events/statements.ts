/** What happens to the observers' own statements, and to the database that has them. None of it may change a result. */
import { DAILY_ROLLUP } from '../observers/queries.ts';
import type { World } from '../world.ts';
import type { LifeEvent } from './event.ts';
import { untilServing } from './upkeep.ts';

async function namesOf(world: World, wanted: string): Promise<string[]> {
  const statements = await world.list('show statements');
  return statements.filter(({ kind }) => kind === wanted).map(({ name }) => String(name));
}

function onEach(kind: string, textsOf: (name: string, world: World) => string[]): LifeEvent {
  return {
    weight: 1,
    async play(world) {
      for (const name of await namesOf(world, kind))
        for (const text of textsOf(name, world)) await world.run(text);
    },
  };
}

export const STATEMENTS = {
  pausePipes: onEach('pipe', (name) => [`pause pipe ${name}`, `resume pipe ${name}`]),
  alterRollup: onEach('tsma', (name, { script }) => [
    `alter tsma ${name} keep ${3000 + script.length}`,
  ]),
  // A new rollup has no states of expired or removed rows, nor of dropped tables.
  recreateRollup: onEach('tsma', (name, { reference }) =>
    name !== 'd.daily' ||
    reference.hasExpired ||
    reference.tables.some(({ state }) => state === 'dropped')
      ? []
      : [`drop tsma ${name}`, `purge tsma ${name}`, DAILY_ROLLUP],
  ),
  undropDatabase: {
    weight: 1,
    async play(world) {
      world.wasDisturbed = true;
      await world.run('drop database d');
      await world.round();
      await world.run('undrop database d');
      await untilServing(world);
      for (const name of await namesOf(world, 'pipe')) await world.run(`resume pipe ${name}`);
    },
  },
} satisfies Record<string, LifeEvent>;
