/**
 * Random schedules over several cores, with lost, duplicated and reordered packets, crashes, full
 * disks, one-way and two-way partitions, membership changes and leadership transfers. The model
 * checks its invariants after every step, and the group must converge once the faults end. A
 * failure reports its seed.
 */
import { seededRandom } from '@tdnode/common';
import { expect, test } from 'vitest';
import { replicas } from './config.ts';
import { Model, type ModelOptions } from '../../test/model.ts';

const EVENTS = 1000;

const SHAPES: readonly ModelOptions[] = [
  { voters: [1, 2, 3], spares: [4], core: { quorum: 2, applyOn: 'persisted' } },
  { voters: [1, 2], spares: [3], arbitrator: true, core: { quorum: 1, applyOn: 'persisted' } },
  { voters: [1, 2], spares: [3], arbitrator: true, core: { quorum: 2, applyOn: 'persisted' } },
  { voters: [1], spares: [2, 3], core: { quorum: 1, applyOn: 'persisted' } },
  { voters: [1, 2], core: { quorum: 2, applyOn: 'persisted' } },
  { voters: [1, 2], spares: [3], core: { quorum: 'majority', applyOn: 'committed' } },
  { voters: [1], spares: [2, 3], arbitrator: true, core: { quorum: 2, applyOn: 'persisted' } },
  { voters: [1, 2, 3, 4, 5], core: { quorum: 'majority', applyOn: 'committed' } },
  {
    voters: [1, 2, 3],
    core: { quorum: 1, applyOn: 'persisted', inFlightMessagesMax: 2, appendBytesMax: 3 },
  },
];

/** Performs one random event. The gaps between the thresholds are weights out of 1000. */
function randomEvent(model: Model, next: number): void {
  const { random } = model;
  const pick = <T>(list: readonly T[]): T => list[Math.floor(random.next() * list.length)]!;
  const ids = [...model.replicas.keys()];
  const id = pick(ids);
  const replica = model.replica(id);
  const roll = random.next() * 1000;
  if (roll < 500) {
    for (let count = Math.ceil(random.next() * 8); count > 0; count--) deliverOne(model);
  } else if (roll < 600) {
    if (replica.isUp) replica.persist();
  } else if (roll < 780) {
    model.tickAll();
  } else if (roll < 800) {
    model.tick(id);
  } else if (roll < 920) {
    const writer = random.next() < 0.9 ? model.leader : replica.isUp ? replica : undefined;
    // A disk that refused an internal entry only rarely accepts a client's.
    if (writer?.isFull !== true || random.next() < 0.1) writer?.propose(`w${next}`);
  } else if (roll < 935) {
    if (replica.isUp) replica.compact(Math.floor(random.next() * 4));
    replica.isFull = random.next() < 0.2;
  } else if (roll < 950) {
    if (replica.isUp) replica.crash(random);
    if (random.next() < 0.5) replica.boot();
  } else if (roll < 965) {
    if (!replica.isUp) replica.boot();
    if (random.next() < 0.1) model.restartArbitrator();
  } else if (roll < 972) {
    if (random.next() < 0.5) isolate(model, id);
    else cutOne(model, id, pick([...ids, 0]));
  } else if (roll < 982) {
    model.cut.clear();
  } else if (roll < 988) {
    model.leader?.step({ kind: 'transfer', to: id });
  } else if (roll < 992) {
    model.leader?.step({ kind: 'change', change: { kind: 'addLearner', id } });
  } else if (roll < 996) {
    const isUsed = random.next() < 0.5;
    model.leader?.step({ kind: 'change', change: { kind: 'setArbitrator', isUsed } });
  } else {
    model.leader?.step({ kind: 'change', change: { kind: 'remove', id } });
  }
}

/** Cuts the link to one peer, in one or both directions. */
function cutOne(model: Model, id: number, to: number): void {
  model.cut.add(`${id}>${to}`);
  if (model.random.next() < 0.5) model.cut.add(`${to}>${id}`);
  const replica = model.replica(id);
  if (replica.isUp) replica.step({ kind: 'peerLost', peer: to });
}

/** Isolates a host, with or without `peerLost` events, and proposes a write on it. */
function isolate(model: Model, id: number): void {
  const isNoticed = model.random.next() < 0.5;
  const replica = model.replica(id);
  for (const other of [...model.replicas.keys(), 0]) {
    if (other === id) continue;
    model.cut.add(`${id}>${other}`);
    model.cut.add(`${other}>${id}`);
    if (!isNoticed) continue;
    if (replica.isUp) replica.step({ kind: 'peerLost', peer: other });
    if (other !== 0 && model.replica(other).isUp)
      model.replica(other).step({ kind: 'peerLost', peer: id });
  }
  if (replica.isUp && replica.propose(`alone ${id} ${model.committed.length}`) !== undefined)
    replica.persist();
}

/**
 * Delivers, drops or duplicates one packet. Most are in order, or the group would make no progress.
 */
function deliverOne(model: Model): void {
  const { random, network } = model;
  if (network.length === 0) return;
  const at = random.next() < 0.8 ? 0 : Math.floor(random.next() * network.length);
  const fate = random.next();
  if (fate < 0.03) model.dropAt(at);
  else model.deliverAt(at, fate < 0.06);
}

/** Ends all faults, and checks that a leader emerges and all members catch up. */
function heal(model: Model): void {
  model.cut.clear();
  model.isArbitratorUp = true;
  for (const replica of model.replicas.values()) {
    replica.isFull = false;
    if (!replica.isUp) replica.boot();
  }
  for (let round = 0; round < 400; round++) {
    model.tickAll();
    model.stabilize();
    const { leader } = model;
    if (round < 60 || leader === undefined) continue;
    const { config } = leader.core.config;
    const { learners } = config;
    const last = leader.log.lastVersion;
    const hasConverged = replicas(config).every((id) => model.replica(id).core.commit === last);
    if (hasConverged && learners.length === 0) return;
  }
  const roles = [...model.replicas.values()].map(
    ({ id, core, log }) =>
      `${id}:${core.role} t${core.term} c${core.commit} l${log.lastVersion} ${JSON.stringify(core.config)} ${JSON.stringify(core.peers)}`,
  );
  throw new Error(
    `no agreement after the faults: ${roles.join('\n')} ${JSON.stringify(model.arbitrator.state)}`,
  );
}

function simulate(options: ModelOptions, seed: number): number {
  // Short timeouts make elections collide more often.
  const core = { electionTicks: 6, ...options.core };
  const model = new Model({ ...options, core }, seededRandom(seed));
  for (let i = 0; i < EVENTS; i++) {
    randomEvent(model, i);
    if (i % 50 === 0) model.checkLogs();
  }
  heal(model);
  model.checkLogs();
  return model.committed.length;
}

const seeds = Number(process.env['SYNC_SEEDS'] ?? 150);
const firstSeed = Number(process.env['SYNC_FIRST_SEED'] ?? 1);

test.each(SHAPES)('$voters, arbitrator $arbitrator, quorum $core.quorum: seeds', (shape) => {
  let committed = 0;
  for (let seed = firstSeed; seed < firstSeed + seeds; seed++) {
    try {
      committed += simulate(shape, seed);
    } catch (error) {
      throw new Error(`seed ${seed}: ${String(error)}`, { cause: error });
    }
  }
  expect(committed).toBeGreaterThan(seeds * 5);
});
