/**
 * Power failures at `walLevel` 1, on one host or all, which remove committed entries from some
 * replicas only. No replica's flushed files may ever be contradicted. Once all hosts are back, the
 * group must elect a leader, converge, and survive that leader's crash.
 */
import { seededRandom } from '@tdnode/common';
import { expect, test } from 'vitest';
import { Model, type ModelOptions } from '../../test/model.ts';
import { replicas } from './config.ts';

const EVENTS = 900;
const SEEDS = Number(process.env['SYNC_SEEDS'] ?? 100);

const SHAPES: readonly ModelOptions[] = [
  { voters: [1, 2, 3], core: { quorum: 2, applyOn: 'persisted' } },
  { voters: [1, 2, 3], spares: [4], core: { quorum: 1, applyOn: 'persisted' } },
  { voters: [1, 2], arbitrator: true, core: { quorum: 1, applyOn: 'persisted' } },
  { voters: [1, 2], core: { quorum: 1, applyOn: 'persisted' } },
  { voters: [1, 2, 3, 4, 5], core: { quorum: 2, applyOn: 'persisted' } },
];

/** Performs one random event. The gaps between the thresholds are weights out of 1000. */
function randomEvent(model: Model, next: number): void {
  const { random } = model;
  const ids = [...model.replicas.keys()];
  const pick = (): number => ids[Math.floor(random.next() * ids.length)]!;
  const id = pick();
  const replica = model.replica(id);
  const roll = random.next() * 1000;
  if (roll < 500) {
    for (let count = 6; count > 0 && model.network.length > 0; count--) {
      const isLate = random.next() < 0.1;
      model.deliverAt(isLate ? Math.floor(random.next() * model.network.length) : 0);
    }
  } else if (roll < 620) {
    if (replica.isUp) replica.persist();
  } else if (roll < 780) {
    model.tickAll();
  } else if (roll < 880) {
    model.leader?.propose(`w${next}`);
  } else if (roll < 920) {
    if (replica.isUp) replica.compact(Math.floor(random.next() * 6));
  } else if (roll < 940) {
    if (replica.isUp) replica.cutPower(random);
  } else if (roll < 945) {
    for (const one of model.replicas.values()) if (one.isUp) one.cutPower(random);
  } else if (roll < 970) {
    if (!replica.isUp) replica.boot();
  } else if (roll < 980) {
    model.cut.add(`${id}>${pick()}`);
  } else if (roll < 990) {
    model.cut.clear();
  } else {
    model.leader?.step({ kind: 'transfer', to: id });
  }
}

/**
 * Runs until all members have committed the leader's log. Returns the leader, or undefined if they
 * do not converge.
 */
function converge(model: Model): number | undefined {
  for (let round = 0; round < 400; round++) {
    model.tickAll();
    model.stabilize();
    const { leader } = model;
    if (round < 40 || leader === undefined) continue;
    const { lastVersion } = leader.log;
    const members = replicas(leader.core.config.config);
    if (members.every((id) => model.replica(id).core.commit === lastVersion)) return leader.id;
  }
  return undefined;
}

function run(shape: ModelOptions, seed: number): void {
  const options = { ...shape, losesPower: true, core: { electionTicks: 6, ...shape.core } };
  const model = new Model(options, seededRandom(seed));
  for (const replica of model.replicas.values()) replica.syncsLater = true;
  for (let event = 0; event < EVENTS; event++) randomEvent(model, event);
  model.cut.clear();
  for (const { superseded } of model.replicas.values())
    expect(superseded, `seed ${seed}`).toBeUndefined();
  for (const replica of model.replicas.values()) if (!replica.isUp) replica.boot();
  const leader = converge(model);
  expect(leader, `seed ${seed}: all are back`).toBeDefined();
  model.checkLogs();
  const { voters, arbitrator } = model.replica(leader!).core.config.config;
  if (voters.length > 2 || arbitrator) {
    for (let round = 0; round < 12; round++) {
      model.tickAll(); // lets the leader register the in-sync set
      model.stabilize();
    }
    model.leader!.crash();
    for (let round = 0; round < 200 && model.leader === undefined; round++) {
      model.tickAll();
      model.stabilize();
    }
    expect(model.leader, `seed ${seed}: the master is gone`).toBeDefined();
  }
  for (const { superseded } of model.replicas.values())
    expect(superseded, `seed ${seed}`).toBeUndefined();
}

test(`${SHAPES.length * SEEDS} groups converge after power failures`, () => {
  for (const shape of SHAPES) for (let seed = 1; seed <= SEEDS; seed++) run(shape, seed);
});
