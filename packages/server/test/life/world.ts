import { LocalCluster, type LocalDnode, type Settings } from '@tdnode/testcluster';
import { FastClock, pause } from '@tdnode/testkit';
import { expect } from 'vitest';
import { withBackups } from '../../../pipes/test/pair.ts';
import { CappedDatabase } from './capped.ts';
import type { Rows } from './contents.ts';
import { LOAD_DB, Load } from './load.ts';
import { DAY, KEEP_DAYS, Reference, TIME_OF_DAY } from './reference.ts';
import { LOADER, PASSWORD, Requests, isUnmet } from './requests.ts';

export const MIN_DNODES = 3;
export const MAX_DNODES = 5;
const MNODES = 3;
const ROUND_MS = 2600;
/** Ample time for a status report and its response. */
const REPORT_MS = 500;
/** After a fault has ended, the cluster and each observer must catch up within this time. */
const CATCH_UP_MS = 60_000;
/** Longer than any history. */
const GRACE_SECONDS = (300 * DAY) / 1000;
const WAL_SEGMENT_BYTES = 4096;
const SYNC_MS = 1;
/** With these settings, no fault may lose an acknowledged write. */
const DURABLE = { numOfMnodes: MNODES, replica: 3, quorum: 2, walLevel: 2, fsync: 0 };

/** How a cluster begins. */
export interface Start {
  readonly seed: number;
  readonly dnodes: number;
  /** In seconds. A dnode learns some things, such as the feature level, only with its next report. */
  readonly statusInterval: number;
  /** Those of the load's database. */
  readonly loadReplicas: number;
  /** The database's option. */
  readonly update: number;
}

/** A cluster, its reference, and the script of what was done to both. */
export class World {
  readonly cluster: LocalCluster;
  readonly reference: Reference;
  readonly load: Load;
  readonly capped = new CappedDatabase();
  readonly requests: Requests = new Requests(this);
  readonly script: string[] = [];
  /** The members of the cluster, running or not. */
  dnodes: LocalDnode[] = [];
  /** The feature level, which the first dnode's taos.cfg limits. */
  level = 0;
  /** Whether continuous queries may have failed or moved for another reason than their rows. */
  wasDisturbed = false;
  /** How often a disk has been filled. */
  fullDisks = 0;
  readonly #start: Start;
  #addedSettings: Settings = {};

  constructor(start: Start) {
    // The process's own time is simulated, so this clock only adds the days that pass.
    const clock = new FastClock({ idleSpeed: 1 });
    const now = Math.ceil(clock.now() / DAY) * DAY + TIME_OF_DAY;
    clock.advance(now - clock.now());
    const settings = {
      ...withBackups(),
      ...DURABLE,
      statusInterval: start.statusInterval,
      balance: 0,
      splitGrace: 1,
      dropGrace: GRACE_SECONDS,
      offlineThreshold: GRACE_SECONDS,
      maxFirstStreamCompDelay: 1000,
    };
    const disks = { walSegmentBytes: WAL_SEGMENT_BYTES, hasSlowDisks: true };
    this.#start = start;
    this.reference = new Reference(now, start.update);
    const load = { seed: start.seed, replicas: start.loadReplicas, now };
    this.load = new Load((text, dice) => this.requests.sendLoad(text, dice), load);
    this.cluster = new LocalCluster({ clock, settings, ...disks });
  }

  /** Results go to the database `r`, so that pipes and backups have only the source. */
  async open(level: number): Promise<void> {
    const { dnodes, update } = this.#start;
    this.note(`the cluster begins with level ${level} at ${literal(this.reference.now)}`);
    this.level = level;
    await this.join({ maxFeatureLevel: level });
    while (this.dnodes.length < dnodes) await this.join();
    await this.settle(() => this.expectMnodes());
    await this.run(
      `create database d days 1 update ${update} wal_retention_period ${GRACE_SECONDS}`,
    );
    await this.run('create database r');
    await this.run(
      `create stable m (ts timestamp, v bigint, w int) tags (site varchar(8)) keep ${KEEP_DAYS}`,
    );
    for (const text of this.load.definitions) await this.run(text);
    await this.run(`create user ${LOADER} pass '${PASSWORD}'`);
    await this.run(`grant all on ${LOAD_DB}.* to ${LOADER}`);
  }

  async join(settings: Settings = {}): Promise<void> {
    this.note(`dnode ${this.cluster.dnodes.length + 1} joins`);
    const dnode = await this.cluster.join({ ...this.#addedSettings, ...settings });
    dnode.syncMs = SYNC_MS;
    this.dnodes.push(dnode);
  }

  /** Adds lines to the taos.cfg of all dnodes, also of those that join later. */
  configure(settings: Settings): void {
    this.#addedSettings = { ...this.#addedSettings, ...settings };
    for (const dnode of this.dnodes) {
      dnode.change(settings);
      dnode.reload();
    }
  }

  /** Sends no more requests to a dnode, and no more faults. */
  leave(dnode: LocalDnode): void {
    this.dnodes = this.dnodes.filter((other) => other !== dnode);
    this.requests.avoid(dnode);
  }

  /** Waits until a dnode that runs can read the source. */
  async untilReadable(): Promise<void> {
    await this.settle(() => this.requests.readFromRunning('select count(*) from m'));
  }

  async expectMnodes(): Promise<void> {
    const roles = (await this.list('show mnodes')).map(({ role }) => role);
    expect(roles.sort(), 'the mnodes').toEqual(['master', 'slave', 'slave']);
  }

  nameOf(dnodes: readonly LocalDnode[]): string {
    return `dnode ${dnodes.map((dnode) => this.cluster.dnodes.indexOf(dnode) + 1).join(' and ')}`;
  }

  /** The load runs until `fault` has resolved, which it does once the cluster serves again. */
  duringFault(fault: () => Promise<void>): Promise<void> {
    this.wasDisturbed = true;
    return this.requests.mayFailDuring(() => this.load.during(fault));
  }

  /** Adds what is no SQL to the script. */
  note(text: string): void {
    this.script.push(`-- ${text}`);
  }

  /** These three are the usual requests. */
  run(text: string): Promise<Rows> {
    return this.requests.run(text);
  }

  read(text: string, login?: string): Promise<Rows> {
    return this.requests.read(text, login);
  }

  list(text: string): Promise<Record<string, unknown>[]> {
    return this.requests.list(text);
  }

  /** Lets some seconds pass. */
  round(): Promise<void> {
    return pause(ROUND_MS);
  }

  /** Lets each dnode send a status report. */
  untilReported(): Promise<void> {
    return pause(this.#start.statusInterval * 1000 + REPORT_MS);
  }

  /** Repeats a check while an `expect` in it fails, for up to `CATCH_UP_MS`. */
  async settle<T>(check: () => Promise<T>): Promise<T> {
    const deadline = performance.now() + CATCH_UP_MS;
    for (let pauseMs = ROUND_MS / 8; ; pauseMs = Math.min(ROUND_MS, 2 * pauseMs)) {
      try {
        return await check();
      } catch (error) {
        if (!isUnmet(error) || performance.now() > deadline) throw error;
      }
      await pause(pauseMs);
    }
  }
}

export function literal(time: number): string {
  return `'${new Date(time).toISOString().slice(0, 19).replace('T', ' ')}'`;
}
