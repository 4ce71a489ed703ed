/** Inflicts the failures that `show cluster risks` judges, and finds out what they have cost. */
import { SOUND_LINK, startCluster, type LocalCluster, type LocalDnode } from '@tdnode/testcluster';
import { endPoint, objectsOf, sql, until } from '@tdnode/testkit';
import { expect } from 'vitest';
import { prepareTakeOver, scheduleTakeOver } from '../../dnode/src/take-over/take-over.ts';
import { addArbitrator } from './local-arbitrator.ts';

/** From best to worst. */
const OUTCOMES = ['ok', 'outage', 'loses_newest', 'loses_all'] as const;
type Outcome = (typeof OUTCOMES)[number];

/** By database. */
export type Outcomes = Record<string, string>;

/** Shorter than a leader goes on without its followers, and longer than a write takes. */
const LAST_WRITE_MS = 100;
/** Long enough for an election to begin. A request waits for its end. */
const FAILOVER_MS = 3000;
/** Long enough for an election to end. Each split vote, about one in ten, adds up to 1.3 s. */
const ELECTION_MS = 12_000;
/** Longer than the `fsync` of the databases, and than the interval of status reports. */
const SYNC_MS = 1500;

const SILENT_LINK = { ...SOUND_LINK, isSilent: true };

/** A cluster of three dnodes, and its databases. */
export interface Layout {
  /** The options of each database, by name. */
  readonly databases: Readonly<Record<string, string>>;
  readonly hasArbitrator?: boolean;
  readonly numOfMnodes?: number;
}

export class Scene {
  readonly cluster: LocalCluster;
  readonly #names: readonly string[];
  /** The values of the acknowledged rows, by database. The first is old, and synced everywhere. */
  readonly #acknowledged = new Map<string, number[]>();
  readonly #worst = new Map<string, Outcome>();
  #nextValue = 0;

  static async open({ databases, hasArbitrator, numOfMnodes = 3 }: Layout): Promise<Scene> {
    const settings = { numOfMnodes, fsync: 1000, balance: 0, adjustMaster: 0 };
    const cluster = await startCluster({ dnodes: 3, settings });
    if (hasArbitrator === true) await addArbitrator(cluster);
    for (const [db, options] of Object.entries(databases)) {
      await sql(cluster.first, `create database ${db} ${options}`);
      await sql(cluster.first, `create table ${db}.t (ts timestamp, v int)`);
    }
    const scene = new Scene(cluster, Object.keys(databases));
    await scene.#settle();
    await cluster.advance(SYNC_MS);
    return scene;
  }

  private constructor(cluster: LocalCluster, names: readonly string[]) {
    this.cluster = cluster;
    this.#names = names;
  }

  /** What the statement says of one risk. */
  async foretold(risk: string): Promise<Outcomes> {
    const rows = await objectsOf(this.#running[0]!, 'show cluster risks');
    const own = rows.filter((row) => row['risk'] === risk);
    return Object.fromEntries(own.map((row) => [row['db'], String(row['status'])]));
  }

  /** The worst that has happened to each database. */
  get suffered(): Outcomes {
    return Object.fromEntries(this.#names.map((db) => [db, this.#worst.get(db) ?? 'ok']));
  }

  /** The host is cut off, takes a last write and dies. It returns with its files. */
  async loseHost(victim: LocalDnode): Promise<void> {
    await this.#strike(victim);
    await victim.start();
    await this.#settle();
    await this.#noteLostRows();
  }

  /** Likewise, but its files never return. The others are then made to serve what they have. */
  async loseDisk(victim: LocalDnode): Promise<void> {
    await this.#strike(victim);
    for (const heir of this.#running) await takeOver(heir, victim);
    await this.cluster.advance(FAILOVER_MS);
    await this.#noteLostRows();
  }

  /** All hosts lose power while `last` writes, and that one is the last to return. */
  async cutPower(last: LocalDnode): Promise<void> {
    const { dnodes } = this.cluster;
    await this.#writeAlone(last, () =>
      Promise.all(dnodes.map((one) => one.kill({ data: 'drop', names: 'drop' }))),
    );
    await Promise.all(dnodes.filter((one) => one !== last).map((one) => one.start()));
    // If `last` returned before the others have a leader, it could win with its rows.
    await this.cluster.advance(ELECTION_MS);
    await last.start();
    await this.#settle();
    await this.#noteLostRows();
  }

  get #running(): LocalDnode[] {
    return this.cluster.dnodes.filter(({ isRunning }) => isRunning);
  }

  async #strike(victim: LocalDnode): Promise<void> {
    await this.#writeAlone(victim, () => victim.kill());
    await this.cluster.advance(FAILOVER_MS);
    const [witness] = this.#running;
    await this.#forEach(async (db) => {
      const isWritten = await this.#write(witness!, db);
      if (!isWritten || (await valuesOf(witness!, db)) === undefined) this.#note(db, 'outage');
    });
  }

  /** Writes through a dnode that no other hears, until `end` kills it. */
  async #writeAlone(victim: LocalDnode, end: () => Promise<unknown>): Promise<void> {
    const others = this.cluster.dnodes.filter((one) => one !== victim);
    // A first write fills its caches, and is the one that a power cut may find unsynced everywhere.
    await this.#forEach((db) => this.#write(victim, db));
    await this.cluster.advance(LAST_WRITE_MS);
    // After a cut, which both ends notice, it would tell an arbitrator in time that it is alone.
    for (const other of others) this.cluster.setLink(victim, other, SILENT_LINK);
    // The kill resets the requests that still wait, and those are not acknowledged.
    const writes = Promise.allSettled(this.#names.map((db) => this.#write(victim, db)));
    await this.cluster.advance(LAST_WRITE_MS);
    await end();
    await writes;
    for (const other of others) this.cluster.setLink(victim, other, SOUND_LINK);
  }

  /** Waits until all replicas are in sync, and each database has taken a row. */
  async #settle(): Promise<void> {
    const { first } = this.cluster;
    await until(async () => expect((await first.sql('show cluster alive')).data).toEqual([[1]]));
    await this.#forEach((db) => until(() => this.#write(first, db)));
  }

  async #write(dnode: LocalDnode, db: string): Promise<boolean> {
    const value = this.#nextValue++;
    const time = Math.floor(dnode.clock.now() / 1e6) * 1e6 + value;
    const { status } = await dnode.sql(`insert into ${db}.t values (${time}, ${value})`);
    if (status !== 'succ') return false;
    this.#acknowledged.set(db, [...(this.#acknowledged.get(db) ?? []), value]);
    return true;
  }

  async #noteLostRows(): Promise<void> {
    await this.#forEach(async (db) => {
      const stored = (await valuesOf(this.#running[0]!, db)) ?? [];
      const acknowledged = this.#acknowledged.get(db)!;
      if (!stored.includes(acknowledged[0]!)) this.#note(db, 'loses_all');
      else if (acknowledged.some((value) => !stored.includes(value)))
        this.#note(db, 'loses_newest');
    });
  }

  #note(db: string, outcome: Outcome): void {
    const before = this.#worst.get(db) ?? 'ok';
    if (OUTCOMES.indexOf(outcome) > OUTCOMES.indexOf(before)) this.#worst.set(db, outcome);
  }

  async #forEach(action: (db: string) => Promise<unknown>): Promise<void> {
    await Promise.all(this.#names.map(action));
  }
}

/** Joins the outcomes of several scenes. */
export function worstOf(all: readonly Outcomes[]): Outcomes {
  const worst = (db: string): string =>
    OUTCOMES.findLast((outcome) => all.some((one) => one[db] === outcome))!;
  return Object.fromEntries(Object.keys(all[0]!).map((db) => [db, worst(db)]));
}

/** Returns undefined if the table cannot be read. */
async function valuesOf(dnode: LocalDnode, db: string): Promise<unknown[] | undefined> {
  const { status, data } = await dnode.sql(`select v from ${db}.t`);
  return status === 'succ' ? data!.flat() : undefined;
}

/** Does what `taosd --take-over` and the restart around it do, if there is anything to take. */
async function takeOver(heir: LocalDnode, lost: LocalDnode): Promise<void> {
  const prepare = () => prepareTakeOver(heir.fs, '/data', [], endPoint(lost));
  if (prepare().taken.length === 0) return;
  await heir.stop();
  scheduleTakeOver(heir.fs, prepare());
  await heir.start();
}
