/** The faults that the model test injects. To cover a new fault, add an entry to `FAULTS`. */
import { pause, until, type Dice, type Weighted } from '@tdnode/testkit';
import { expect } from 'vitest';
import type { Taosd } from '../harness.ts';
import type { World } from './client.ts';
import { flipBit, repairableFiles } from './damage.ts';

/** Disturbs the cluster, and resolves when all dnodes run again. Faults do not overlap. */
export interface Fault extends Weighted {
  readonly name: string;
  readonly run: (world: World, dice: Dice) => Promise<void>;
}

/** The longest time between two steps of a fault; the clients keep working meanwhile. */
const STEP_MS = 2500;
/** On an overloaded machine a restart and the elections after it can take minutes. */
const RESTART_MS = 240_000;

/** The fault injector picks from these by weight. */
export const FAULTS: readonly Fault[] = [
  { name: 'kill', weight: 3, run: (world, dice) => restart(world, dice, 1, 'SIGKILL') },
  { name: 'planned stop', weight: 3, run: (world, dice) => restart(world, dice, 1, 'SIGTERM') },
  {
    name: 'kill several',
    weight: 2,
    run: (world, dice) => restart(world, dice, 2 + dice.below(2), 'SIGKILL'),
  },
  { name: 'stop several', weight: 2, run: (world, dice) => restart(world, dice, 2, 'SIGTERM') },
  { name: 'pause', weight: 1, run: pauseDnode },
  { name: 'kill the only writer', weight: 2, run: killOnlyWriter },
  { name: 'damage', weight: 4, run: damageFile },
];

/** Stops `count` dnodes one after the other, and starts them in another order. */
async function restart(
  world: World,
  dice: Dice,
  count: number,
  signal: 'SIGKILL' | 'SIGTERM',
): Promise<void> {
  const victims = dice.shuffled(world.dnodes).slice(0, count);
  for (const dnode of victims) {
    await stop(world, dnode, signal);
    await pause(dice.below(STEP_MS));
  }
  await start(world, dice, dice.shuffled(victims));
}

async function pauseDnode({ dnodes }: World, dice: Dice): Promise<void> {
  const { pid } = dice.pick(dnodes)!;
  process.kill(pid, 'SIGSTOP');
  await pause(dice.below(2 * STEP_MS));
  process.kill(pid, 'SIGCONT');
}

/** Lets one dnode acknowledge writes at `quorum 1` that the others never receive, and has those start first. */
async function killOnlyWriter(world: World, dice: Dice): Promise<void> {
  const dnodes = dice.shuffled(world.dnodes);
  for (const dnode of dnodes.slice(0, -1)) {
    world.stopped.add(dnode);
    process.kill(dnode.pid, 'SIGSTOP');
  }
  await pause(800);
  await Promise.all(dnodes.map((dnode) => stop(world, dnode, 'SIGKILL')));
  await start(world, dice, dnodes);
}

/**
 * Damages a file that other dnodes have a copy of. It always picks the last dnode, so those copies
 * stay intact.
 */
async function damageFile(world: World, dice: Dice): Promise<void> {
  const dnode = world.dnodes.at(-1)!;
  await stop(world, dnode, 'SIGTERM'); // flushes the memtables
  const db = world.model.databases.find(({ quorum }) => quorum > 1)!;
  const file = dice.pick(repairableFiles(dnode, db.name));
  if (file !== undefined) flipBit(file, dice);
  await start(world, dice, [dnode]);
}

async function stop(
  { stopped }: World,
  dnode: Taosd,
  signal: 'SIGKILL' | 'SIGTERM',
): Promise<void> {
  expect(() => process.kill(dnode.pid, 0), `a dnode has crashed: ${dnode.output}`).not.toThrow();
  const status = await dnode.stop(signal);
  stopped.add(dnode);
  expect(status, dnode.output).toBe(signal === 'SIGTERM' ? 0 : null);
}

/** A dnode cannot serve before the mnodes have a majority, so all are launched before any is waited for. */
async function start({ stopped }: World, dice: Dice, dnodes: readonly Taosd[]): Promise<void> {
  for (const [i, dnode] of dnodes.entries()) {
    if (i > 0) await pause(dice.below(STEP_MS));
    dnode.launch();
    stopped.delete(dnode);
  }
  const isServing = (dnode: Taosd): Promise<boolean> =>
    dnode.sql('show databases').then(
      ({ status }) => status === 'succ',
      () => false,
    );
  for (const dnode of dnodes) await until(() => isServing(dnode), RESTART_MS);
}
