/**
 * Random histories of one or two plants and a centre, against a model of docs/automate/pipes.md.
 * At each quiet point (`history.ts`), both ends must hold exactly what the model does, `check pipe`
 * must give the model's verdicts, and a pipe must be `degraded` if and only if the model has a cause.
 *
 * TDNODE_SEED is the first seed, or a list of them, and TDNODE_CASES how many run from each.
 * A failure prints its statements.
 */
import { isFull } from '@tdnode/testkit';
import { expect, test } from 'vitest';
import { SMALL_VGROUPS, cableTo, startPair } from '../pair.ts';
import {
  addOwnField,
  dropCopiedColumn,
  dropCopy,
  renameCopiedField,
  renameCopy,
  takeColumn,
  takeName,
  tamper,
  widenCopy,
} from './at-centre.ts';
import { addField, dropField, renameField, widenField } from './fields.ts';
import { History, type Lane, type Step } from './history.ts';
import { REPAIRS } from './plant.ts';
import {
  createPipeAgain,
  failBack,
  refillPlant,
  restoreCentre,
  restorePlant,
  restoreSupertable,
  restoreTable,
  undropDatabase,
} from './restores.ts';
import { addPast, writeAtPlant } from './rows.ts';
import {
  addSupertable,
  addTable,
  createAgain,
  createTable,
  dropTable,
  newSchema,
  renameSupertable,
  renameTable,
  undropSupertable,
  undropTable,
} from './tables.ts';

const LANES = 8;
const FIRST_SEEDS = (process.env['TDNODE_SEED'] ?? '0').split(',').map(Number);
const DEFAULT_CASES = isFull ? 4 * LANES : 2;
const CASES = Number(process.env['TDNODE_CASES'] ?? DEFAULT_CASES);
const SEEDS = FIRST_SEEDS.flatMap((first) => Array.from({ length: CASES }, (_, i) => first + i));
const ROUNDS = 3;
const STEPS_PER_ROUND = 5;
const LIMIT_MS_PER_HISTORY = 600_000;

/** A pipe must follow these without a repair. */
const AT_PLANT: readonly Step[] = [
  createTable,
  dropTable,
  undropTable,
  createAgain,
  renameTable,
  renameSupertable,
  undropSupertable,
  addField,
  widenField,
  renameField,
  dropField,
];
/** Nor may these disturb it. */
const AT_CENTRE: readonly Step[] = [addOwnField, widenCopy, renameCopy, renameCopiedField];
/** Each of these includes its remedy. */
const STANDBY_INCIDENTS: readonly Step[] = [
  tamper,
  dropCopy,
  dropCopiedColumn,
  restoreTable,
  restoreSupertable,
  restorePlant,
  restoreCentre,
  undropDatabase,
  createPipeAgain,
  refillPlant,
  (history, plant) => history.repair(plant, history.dice.pick(REPAIRS)!),
];
const INCIDENTS: readonly Step[] = [...STANDBY_INCIDENTS, tamper, dropCopy, takeName, takeColumn];

async function setUp(history: History): Promise<void> {
  const supertables = [newSchema(history, true), newSchema(history, true)];
  await history.centre.createDatabase();
  for (const plant of history.plants) {
    await plant.createDatabase();
    for (const schema of supertables) await addSupertable(plant, structuredClone(schema));
    for (const schema of [...plant.supertables, plant.supertables[0]!, newSchema(history, false)])
      await addTable(history, plant, schema);
    await plant.createPipe();
  }
  await history.settle();
}

/** Ordinary work at both ends, from one quiet point to the next. */
async function work(history: History): Promise<void> {
  const { dice, plants } = history;
  for (const plant of plants) await addPast(history, plant);
  if (!history.isStandby) await dice.pick(AT_CENTRE)!(history, plants[0]!);
  for (let step = 0; step < STEPS_PER_ROUND; step++) {
    const plant = dice.pick(plants)!;
    if (dice.oneIn(STEPS_PER_ROUND)) await history.interrupt(plant);
    await writeAtPlant(history, plant);
    await dice.pick(AT_PLANT)!(history, plant);
  }
  await history.settle();
  expect(plants.some(({ isDegraded }) => isDegraded)).toBe(false);
}

async function play(history: History): Promise<void> {
  const { dice, plants, isStandby } = history;
  await setUp(history);
  await work(history);
  for (let round = 1; round <= ROUNDS; round++) {
    const incident = dice.pick(isStandby ? STANDBY_INCIDENTS : INCIDENTS)!;
    await (isStandby && round === ROUNDS ? failBack : incident)(history, dice.pick(plants)!);
    await work(history);
  }
}

/** Returns the statements of a history that fails, followed by the failure. */
async function failureOf(seed: number, lane: Lane): Promise<string | undefined> {
  const history = new History(seed, lane);
  try {
    await play(history);
    return undefined;
  } catch (error) {
    const failure = error instanceof Error && error.cause instanceof Error ? error.cause : error;
    return [`seed ${seed}:`, ...history.log, String(failure)].join('\n');
  } finally {
    lane.cable.restore();
    for (const site of [...history.plants, history.centre])
      await site.query(`drop database if exists ${site.db}`);
  }
}

async function openLanes(): Promise<Lane[]> {
  const settings = { ...SMALL_VGROUPS, pipeCheckInterval: 10 };
  const { plant, centre, token, addTargets } = await startPair({ settings });
  const cables = await Promise.all(Array.from({ length: LANES }, () => cableTo(centre)));
  addTargets(...cables.map(({ port }, i) => `lane${i} http://127.0.0.1:${port} token=${token}`));
  return cables.map((cable, i) => ({ plant, centre, cable, target: `lane${i}` }));
}

test(
  'a copy is right, or its pipe says why not',
  { timeout: Math.ceil(SEEDS.length / LANES) * LIMIT_MS_PER_HISTORY },
  async () => {
    const seeds = SEEDS.values();
    const failures: string[] = [];
    const drive = async (lane: Lane): Promise<void> => {
      for (const seed of seeds) {
        const failure = await failureOf(seed, lane);
        if (failure !== undefined) failures.push(failure);
      }
    };
    await Promise.all((await openLanes()).map(drive));
    expect(failures.length, failures.join('\n\n')).toBe(0);
  },
);
