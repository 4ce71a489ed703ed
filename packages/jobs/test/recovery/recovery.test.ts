/**
 * The restore oracle. One client writes, corrects, widens, renames, drops, undrops and splits at
 * random, while the backup target comes and goes, a second cluster shares it, and the dnode is
 * repaired or put back from a copy (`events.ts`). A restore of a past moment, into either cluster,
 * must give exactly that moment's rows, and may be refused only where the archive can have a gap. A
 * subscriber must get all rows or an error, and a continuous query must agree with the model.
 * Two more runs lose a second host for good (`lost-hosts.ts`).
 *
 * TDNODE_MODEL_SEED chooses one seed, which fixes the events, and TDNODE_MODEL_SECONDS a duration.
 */
import { sql, isFull, Dice } from '@tdnode/testkit';
import { expect, test } from 'vitest';
import { EVENTS, OPENING, type World } from './events.ts';
import { History } from './history.ts';
import { loseHost, takeOver } from './lost-hosts.ts';
import { MinuteCounts, Subscriber } from './readers.ts';
import { Site } from './site.ts';

const SEED = process.env['TDNODE_MODEL_SEED'];
const SECONDS = Number(process.env['TDNODE_MODEL_SECONDS'] ?? 0);
const SEEDS = isFull ? [1, 2, 3] : [1];
const MIN_EVENTS = isFull ? 500 : 70;

async function setUp(seed: number): Promise<World> {
  const site = new Site();
  await site.start();
  for (const statement of [
    'create database power',
    'create database results update 1',
    'create table power.m (ts timestamp, v int, w tinyint) tags (g int)',
  ])
    await sql(site.main, statement);
  await site.createReaders();
  const [history, subscriber, counts] = [
    new History(site.clock),
    new Subscriber(),
    new MinuteCounts(),
  ];
  await subscriber.begin(site.main, []);
  await site.backUp();
  history.backedUp();
  await history.mark();
  return { dice: new Dice(seed), site, history, subscriber, counts, lastNumber: 0 };
}

test.each(SEED === undefined ? SEEDS : [Number(SEED)])(
  'past moments are restored exactly, seed %i',
  { timeout: (SECONDS + 900) * 1000 },
  async (seed) => {
    const world = await setUp(seed);
    const endsAt = Date.now() + SECONDS * 1000;
    const done: string[] = [];
    const opening = seed === 1 ? [...OPENING] : [];
    try {
      while (done.length < MIN_EVENTS || Date.now() < endsAt) {
        const planned = opening.shift();
        const { name, run } =
          EVENTS.find((one) => one.name === planned) ?? world.dice.weighted(EVENTS);
        done.push(name);
        if (await run(world)) await world.history.mark();
        else done.pop();
      }
    } catch (error) {
      process.stdout.write(`last events: ${done.slice(-40).join(', ')}\n`);
      throw error;
    }
    const counts = EVENTS.map(({ name }) => `${name} ${done.filter((one) => one === name).length}`);
    process.stdout.write(`recovery: seed ${seed}: ${counts.join(', ')}\n`);
    expect(done).toContain('restore');
  },
);

test.each([
  ['a dead host', loseHost],
  ['a takeover', takeOver],
])('after %s, a restore has all archived rows or says where they are', async (_, fault) => {
  const world = await setUp(Number(SEED ?? 1));
  const play = async (...names: string[]): Promise<void> => {
    for (const name of names)
      if (await EVENTS.find((one) => one.name === name)!.run(world)) await world.history.mark();
  };
  await fault(world, play);
  await play('backup', 'insert');
  world.history.archived();
  await world.site.expectRestore(world.site.other, world.history.moments[0]!);
  await world.site.expectRestore(world.site.main, world.history.moments.at(-1)!);
});
