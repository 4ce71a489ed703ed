/**
 * Concurrent clients run a random mix of statements (`operations.ts`) against three dnodes
 * that suffer faults (`faults.ts`). In the end, every dnode must return results that the
 * model allows, every table must accept rows, and all replicas must be equal. Consumer groups
 * (`consumers.ts`) must have received the rows of the replicated databases, and a second
 * cluster (`centre.ts`) equal copies. The model must also hold after each database is dropped
 * and restored from its backups. Disk faults have their own run, in `sick-host`.
 *
 * TDNODE_MODEL_SEED and TDNODE_MODEL_SECONDS choose the run. The seed fixes each client's sequence
 * of choices, not their timing. Odd seeds run with one mnode, even seeds with three.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { until, sql, isFull, Dice, expectEqualReplicas } from '@tdnode/testkit';
import { expect, onTestFinished, test } from 'vitest';
import { TestCluster } from '../cluster-harness.ts';
import { Centre } from './centre.ts';
import { Client, type World } from './client.ts';
import { expectModel } from './compare.ts';
import { Consumers } from './consumers.ts';
import { FAULTS } from './faults.ts';
import { Model, usable } from './model.ts';
import { OPERATIONS, createSupertable, insert, ownTables } from './operations.ts';

const SEED = Number(process.env['TDNODE_MODEL_SEED'] ?? 2);
const SECONDS = Number(process.env['TDNODE_MODEL_SECONDS'] ?? (isFull ? 60 : 15));
const CLIENTS = 5;
const MNODES = SEED % 2 === 1 ? 1 : 3;
/** The next fault comes after this many acknowledged operations, or after `CALM_MS`. */
const CALM_OPERATIONS = 150;
const CALM_MS = 10_000;
/** On a slow machine, the run continues until this many operations were acknowledged. */
const MIN_ACKNOWLEDGED = 300;
/** An operation with this many attempts must have succeeded at least once. */
const ENOUGH_ATTEMPTS = 50;

/** The clients and the fault injector at work. */
class Run {
  readonly counts = new Map<string, { attempts: number; acknowledged: number }>();
  readonly #endsAt = Date.now() + SECONDS * 1000;
  #acknowledged = 0;
  #hasFaultsEnded = false;
  #hasFailed = false;

  /** Resolves when all have stopped, and rejects with the first failure. */
  async execute(world: World, clients: readonly Client[]): Promise<void> {
    const actors = [this.#injectFaults(world), ...clients.map((client) => this.#work(client))];
    try {
      await Promise.all(actors);
    } catch (error) {
      this.#hasFailed = true;
      await Promise.allSettled(actors);
      throw error;
    }
  }

  async #work(client: Client): Promise<void> {
    const { dice, model } = client;
    while (!this.#hasFailed && (!this.#hasFaultsEnded || this.#acknowledged < MIN_ACKNOWLEDGED)) {
      const { name, run } = dice.weighted(OPERATIONS);
      const supertable = dice.pick(usable(dice.pick(model.databases)!.supertables))!;
      const isAcknowledged = await run(client, supertable);
      if (isAcknowledged === undefined) continue;
      this.#count(name, isAcknowledged);
      if (isAcknowledged) this.#acknowledged++;
    }
  }

  async #injectFaults(world: World): Promise<void> {
    const dice = new Dice(SEED);
    while (!this.#hasFailed && Date.now() < this.#endsAt) {
      const dueAt = Date.now() + CALM_MS;
      const dueAfter = this.#acknowledged + CALM_OPERATIONS;
      await until(() => this.#acknowledged >= dueAfter || Date.now() >= dueAt);
      const { name, run } = dice.weighted(FAULTS);
      await run(world, dice);
      this.#count(name, true);
    }
    this.#hasFaultsEnded = true;
  }

  #count(name: string, isAcknowledged: boolean): void {
    const { attempts, acknowledged } = this.counts.get(name) ?? { attempts: 0, acknowledged: 0 };
    this.counts.set(name, {
      attempts: attempts + 1,
      acknowledged: acknowledged + Number(isAcknowledged),
    });
  }
}

/** Three dnodes and the model's databases, with two supertables each. */
async function setUp(cluster: TestCluster): Promise<{ world: World; clients: Client[] }> {
  for (let i = 0; i < 3; i++) await cluster.join();
  const world: World = { model: new Model(), dnodes: cluster.dnodes, stopped: new Set() };
  const clients = Array.from(
    { length: CLIENTS },
    (_, id) => new Client(id, new Dice(SEED * 1000 + id), world),
  );
  const client = clients[0]!;
  await until(async () => {
    const mnodes = await sql(cluster.first, 'show mnodes');
    return mnodes.filter(([, , role]) => role === 'master' || role === 'slave').length === MNODES;
  });
  for (const db of world.model.databases) {
    const options = `replica ${db.replica} quorum ${db.quorum} update 1 days 1 keep 365 cache 1 blocks 3`;
    await until(() => client.execute(`create database if not exists ${db.name} ${options}`));
    for (let i = 0; i < 2; i++) await until(() => createSupertable(client, db));
  }
  return { world, clients };
}

/** The end of the run for one client: its tables accept rows, and every dnode agrees with the model. */
async function verify(client: Client, { model, dnodes }: World): Promise<void> {
  for (const st of model.databases.flatMap(({ supertables }) => supertables)) {
    if (st.isUsable)
      await until(async () => (await insert(client, st, ownTables(client, st))) !== false);
    for (const dnode of dnodes) await expectModel(client, st, dnode);
  }
}

/** Drops each database and restores it from its last backup and the WAL archive. It must still agree with the model. */
async function verifyRestored(clients: readonly Client[], world: World): Promise<void> {
  const dnode = world.dnodes[0]!;
  const isBackedUp = new Set((await sql(dnode, 'show backups')).map(([, db]) => db));
  for (const { name } of world.model.databases) {
    if (!isBackedUp.has(name)) await sql(dnode, `backup database ${name}`);
    // If a fault has ended the archive, the mnode is about to take a new backup.
    const now = Date.now();
    // A client's timeout would leave the restore running, and every retry would then find `probe`.
    await until(async () => {
      const { status, desc } = await dnode.sql(`restore database ${name} as probe until ${now}`);
      expect(status, desc).toBe('succ');
    });
    await sql(dnode, 'drop database probe');
    await sql(dnode, `drop database ${name}`);
    await sql(dnode, `restore database ${name} until 'latest'`);
  }
  await Promise.all(clients.map((client) => verify(client, world)));
}

test(
  `statements and faults at random, seed ${SEED}`,
  { timeout: (SECONDS + 1200) * 1000 },
  async () => {
    const backups = mkdtempSync(`${tmpdir()}/tdnode-backups-`);
    onTestFinished(() => rmSync(backups, { recursive: true, force: true }));
    const centre = await Centre.start(new Dice(SEED * 1000 + CLIENTS));
    const cluster = new TestCluster({
      pipeTarget: centre.pipeTarget,
      backupTarget: `file://${backups}`,
      backupWal: 1,
      backupWalInterval: 2,
      splitGrace: 5,
      numOfMnodes: MNODES,
      electionTimeout: 2000,
      minTablesPerVnode: 4,
      tableIncStepPerVnode: 4,
      maxVgroupsPerDb: 2,
    });
    onTestFinished(() => cluster.dispose());
    const { world, clients } = await setUp(cluster);
    const replicated = world.model.databases.filter((db) => db.replica > 1 && !db.isRenamed);
    const groups = await Promise.all(replicated.map((db) => Consumers.start(world.dnodes, db)));
    const stopGroups = async () => {
      await Promise.all(groups.map((group) => group.stop()));
    };
    onTestFinished(stopGroups);
    const run = new Run();
    try {
      await centre.copy(world, () => run.execute(world, clients));
      await Promise.all(clients.map((client) => verify(client, world)));
      for (const { name } of world.model.databases) await expectEqualReplicas(cluster.first, name);
      for (const group of groups) await group.verify(clients[0]!);
      await stopGroups();
      await centre.verify(world);
      await verifyRestored(clients, world);
    } catch (error) {
      for (const { history } of clients) process.stdout.write(`${history.join('\n')}\n`);
      throw error;
    } finally {
      const counts = Array.from(
        run.counts,
        ([name, one]) => `${name} ${one.acknowledged}/${one.attempts}`,
      );
      process.stdout.write(`model: seed ${SEED}: ${counts.join(', ')}\n`);
    }
    const neverAcknowledged = [...run.counts].filter(
      ([, { attempts, acknowledged }]) => attempts >= ENOUGH_ATTEMPTS && acknowledged === 0,
    );
    expect(neverAcknowledged).toEqual([]);
  },
);
