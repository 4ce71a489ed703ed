import { LocalCluster, type LocalDnode, type Settings } from '@tdnode/testcluster';
import { FastClock, pause } from '@tdnode/testkit';
import { expect } from 'vitest';
import { withBackups } from '../../../pipes/test/pair.ts';
import type { Rows } from './contents.ts';
import { LOAD_DB, Load } from './load.ts';
import { GRACE_SECONDS, printOptions, type Options } from './options.ts';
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
/** The most that the column `pad` of a row holds. It gives rows their weight, and no observer compares it. */
export const MAX_PAD = 16_000;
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
  /** Those of the main database, `d`. */
  readonly options: Options;
  /** By how much the wall clock of each dnode is ahead at first, in the order in which they join. */
  readonly clocksAheadMs: readonly number[];
  /** Whether the WAL is archived. */
  readonly hasArchive: boolean;
}

/** A cluster, its reference, and the script of what was done to both. */
export class World {
  readonly cluster: LocalCluster;
  readonly reference: Reference;
  readonly load: Load;
  readonly requests: Requests = new Requests(this);
  readonly script: string[] = [];
  /** The members of the cluster, running or not. */
  dnodes: LocalDnode[] = [];
  /** The feature level, which the first dnode's taos.cfg limits. */
  level = 0;
  /** Whether continuous queries may have failed or moved for another reason than their rows. */
  wasDisturbed = false;
  /** How often the retained WAL may have been discarded, by a full disk or a small limit. */
  feedLosses = 0;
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
      maxSQLLength: 1024 ** 2,
      ...(start.hasArchive && { backupWal: 1, backupWalInterval: 1 }),
    };
    const disks = { walSegmentBytes: WAL_SEGMENT_BYTES, hasSlowDisks: true };
    this.#start = start;
    this.reference = new Reference(now, start.options);
    const load = { seed: start.seed, replicas: start.loadReplicas, now };
    this.load = new Load((text, dice) => this.requests.sendLoad(text, dice), load);
    this.cluster = new LocalCluster({ clock, settings, ...disks });
  }

  get options(): Options {
    return this.#start.options;
  }

  /** Results go to the database `r`, so that pipes and backups have only the source. */
  async open(level: number): Promise<void> {
    const { dnodes, options } = this.#start;
    this.note(`the cluster begins with level ${level} at ${literal(this.reference.now)}`);
    this.level = level;
    await this.join({ maxFeatureLevel: level });
    while (this.dnodes.length < dnodes) await this.join();
    await this.settle(() => this.expectMnodes());
    await this.run(`create database d ${printOptions(options)}`);
    await this.createLike('r');
    const columns = `ts timestamp, v bigint, pad varchar(${MAX_PAD}), w int`;
    await this.run(`create stable m (${columns}) tags (site varchar(8)) keep ${KEEP_DAYS}`);
    for (const text of this.load.definitions) await this.run(text);
    await this.run(`create user ${LOADER} pass '${PASSWORD}'`);
    await this.run(`grant all on ${LOAD_DB}.* to ${LOADER}`);
  }

  /** Creates a database that can take the rows or results of `d`. */
  async createLike(name: string, options = ''): Promise<void> {
    await this.run(`create database ${name} precision ${this.options.precision}${options}`);
  }

  /** Gives `d` the `max_size` that was drawn for it. */
  async resetLimit(): Promise<void> {
    await this.run(`alter database d max_size ${this.options.max_size}`);
  }

  setClock(dnode: LocalDnode, aheadMs: number): void {
    if (aheadMs === dnode.clockAheadMs) return;
    this.note(`the clock of ${this.nameOf([dnode])} is ${aheadMs} ms ahead from now on`);
    dnode.clockAheadMs = aheadMs;
  }

  async join(settings: Settings = {}): Promise<void> {
    this.note(`dnode ${this.cluster.dnodes.length + 1} joins`);
    const dnode = await this.cluster.join({ ...this.#addedSettings, ...settings });
    dnode.syncMs = SYNC_MS;
    this.setClock(dnode, this.#start.clocksAheadMs[this.cluster.dnodes.length - 1] ?? 0);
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

  /** Repeats a check while an `expect` in it fails, for up to `CATCH_UP_MS` and `extraMs`. */
  async settle<T>(check: () => Promise<T>, extraMs = 0): Promise<T> {
    const deadline = performance.now() + CATCH_UP_MS + extraMs;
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
