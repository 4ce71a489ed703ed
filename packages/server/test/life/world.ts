import { LocalCluster, type LocalDnode, type Settings } from '@tdnode/testcluster';
import { FastClock, pause, type Dice, type SqlResponse } from '@tdnode/testkit';
import { expect } from 'vitest';
import { withBackups } from '../../../pipes/test/pair.ts';
import { expectUnchanged, type Rows } from './contents.ts';
import { LOAD_DB, Load } from './load.ts';
import { DAY, KEEP_DAYS, Reference, TIME_OF_DAY, type Effect } from './reference.ts';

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
export const ROOT = 'root:taosdata';
export const PASSWORD = 'Secret-12345';
/** The load has its own user, so that root's `undo last` ignores its changes. */
const LOADER = 'loader';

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
  readonly script: string[] = [];
  /** The members of the cluster, running or not. */
  dnodes: LocalDnode[] = [];
  /** The feature level, which the first dnode's taos.cfg limits. */
  level = 0;
  /** Whether a fault overlaps the current change. That must then be atomic, so it names one table. */
  isUnderFault = false;
  /** Whether continuous queries may have failed or moved for another reason than their rows. */
  wasDisturbed = false;
  readonly #start: Start;
  #client: LocalDnode | undefined;
  /** While there is a fault: resolves when the cluster serves again. */
  #recovery: Promise<void> | undefined;
  #faults = 0;
  #addedSettings: Settings = {};
  #lastChangeId = 0;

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
    this.load = new Load((text, dice) => this.#sendLoad(text, dice.pick(this.dnodes)!), load);
    this.cluster = new LocalCluster({ clock, settings, ...disks });
  }

  /** The dnode that gets the requests. */
  get dnode(): LocalDnode {
    return this.#client ?? this.cluster.first;
  }

  chooseClient(dice: Dice): void {
    this.#client = dice.pick(this.dnodes);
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
    if (this.#client === dnode) this.#client = undefined;
  }

  /** Waits until a dnode that runs can read the source. */
  async untilReadable(): Promise<void> {
    const running = this.dnodes.find(({ isRunning }) => isRunning)!;
    await this.settle(() => this.#send('select count(*) from m', ROOT, running));
  }

  async expectMnodes(): Promise<void> {
    const roles = (await this.list('show mnodes')).map(({ role }) => role);
    expect(roles.sort(), 'the mnodes').toEqual(['master', 'slave', 'slave']);
  }

  nameOf(dnodes: readonly LocalDnode[]): string {
    return `dnode ${dnodes.map((dnode) => this.cluster.dnodes.indexOf(dnode) + 1).join(' and ')}`;
  }

  /** Requests may fail until `fault` has resolved, which it does once the cluster serves again. The load runs meanwhile. */
  async duringFault(fault: () => Promise<void>): Promise<void> {
    this.#faults++;
    this.wasDisturbed = true;
    this.#recovery = this.load.during(fault);
    await this.#recovery;
    this.#recovery = undefined;
  }

  /** Adds what is no SQL to the script. */
  note(text: string): void {
    this.script.push(`-- ${text}`);
  }

  /** Runs a statement of the script. When this resolves, it has taken effect once. */
  async run(text: string): Promise<Rows> {
    this.script.push(`${text};`);
    const response = await this.once(() => this.#send(text, ROOT));
    return response?.data ?? [];
  }

  /**
   * Sends a request that changes something. If a fault makes it fail, it may have taken effect or
   * not. So it is sent again only if the cluster still equals the reference after the fault. The
   * caller then changes the reference, and the next check accepts nothing but the whole effect.
   */
  async once<T>(send: () => Promise<T>): Promise<T | undefined> {
    const attempt = await this.#attempt(send);
    if (attempt.isAnswered) return attempt.value;
    // A request that a link has held may still be on its way.
    await this.round();
    const hasTakenEffect = await expectUnchanged(this).then(
      () => false,
      (error: unknown) => isUnmet(error) || Promise.reject(error as Error),
    );
    this.note(`that has failed, and ${hasTakenEffect ? 'has taken effect' : 'is sent again'}`);
    return hasTakenEffect ? undefined : send();
  }

  /** Runs a statement of a fault's own, which may fail. */
  async runIfPossible(text: string): Promise<void> {
    this.script.push(`${text};`);
    const running = this.dnodes.find(({ isRunning }) => isRunning)!;
    const { isAnswered } = await this.#tolerate(() => this.#send(text, ROOT, running));
    if (!isAnswered) this.note('that has failed');
  }

  async #sendLoad(text: string, dnode: LocalDnode): Promise<Rows | undefined> {
    const attempt = await this.#tolerate(() => this.#send(text, `${LOADER}:${PASSWORD}`, dnode));
    return attempt.isAnswered ? (attempt.value.data ?? []) : undefined;
  }

  /** Like `#tolerate`, but after a failure it waits for the end of the fault. */
  async #attempt<T>(send: () => Promise<T>) {
    const attempt = await this.#tolerate(send);
    if (!attempt.isAnswered) await this.#recovery;
    return attempt;
  }

  /** Throws the request's failure, unless a fault may have caused it. */
  async #tolerate<T>(send: () => Promise<T>) {
    const faultsBefore = this.#faults - (this.#recovery === undefined ? 0 : 1);
    try {
      return { isAnswered: true, value: await send() } as const;
    } catch (error) {
      if (this.#faults === faultsBefore || !isUnmet(error)) throw error;
      return { isAnswered: false } as const;
    }
  }

  /** Like `run`, but returns the warning, or ''. No fault may overlap it. */
  async warningOf(text: string): Promise<string> {
    this.script.push(`${text};`);
    const warning = warningIn(await this.#send(text, ROOT));
    if (warning !== '') this.note(warning);
    return warning;
  }

  /** Runs a statement that can be undone. `table` is the one that it names. */
  async change(text: string, effect: Effect, table = 'm'): Promise<void> {
    this.script.push(`${text};`);
    const response = await this.once(() => this.#send(text, ROOT));
    // Follows the rule `changesNeedNoMnode`. The mnode itself drops a column, and lists that in the same commit.
    const isRefused = response === undefined || warningIn(response).includes('cannot be undone');
    const isKept = !isRefused || effect.kind === 'column';
    expect(isKept || this.isUnderFault, `${text} can be undone`).toBe(true);

    const ids = await this.#newChangeIds(text);
    const id = isKept ? ids.pop() : undefined;
    // A statement that finds no rows need not be listed.
    const isEmpty = 'rows' in effect && effect.rows.every((row) => row.table.state !== 'live');
    expect(id !== undefined || isEmpty || !isKept, `${text} is listed`).toBe(true);
    // An attempt that has failed may have left an entry, which `undo last` would choose.
    if (ids.length > 0) await this.#recovery;
    for (const stray of ids) await this.run(`purge change ${stray}`);
    if (id === undefined) return;
    const named = this.reference.lastNamed(table);
    this.reference.changes.add({ id, named, wasTried: false, ...effect });
  }

  /** Ascending. */
  async #newChangeIds(text: string): Promise<number[]> {
    const attempt = await this.#attempt(() => this.list('show dropped'));
    const listed = attempt.isAnswered ? attempt.value : await this.list('show dropped');
    const ids = listed.filter(({ sql }) => sql === text).map(({ id }) => Number(id));
    const newer = ids.filter((id) => id > this.#lastChangeId).sort((a, b) => a - b);
    this.#lastChangeId = newer.at(-1) ?? this.#lastChangeId;
    return newer;
  }

  /** Times are numbers. */
  async read(text: string, login = ROOT): Promise<Rows> {
    return (await this.#send(text, login)).data ?? [];
  }

  async list(text: string): Promise<Record<string, unknown>[]> {
    const { head = [], data = [] } = await this.#send(text, ROOT);
    return data.map((row) => Object.fromEntries(head.map((name, at) => [name, row[at]])));
  }

  /** Resolves with the response and its text. A lost connection fails an `expect`. */
  async post(
    path: string,
    body: string,
    login = ROOT,
    dnode = this.dnode,
  ): Promise<[Response, string]> {
    const headers = { authorization: `Basic ${btoa(login)}` };
    try {
      const response = await fetch(dnode.rest + path, { method: 'POST', headers, body });
      return [response, await response.text()];
    } catch (error) {
      return expect.fail(`${body}: ${String(error)}: ${String((error as Error).cause)}`);
    }
  }

  async #send(text: string, login: string, dnode = this.dnode): Promise<SqlResponse> {
    const [{ headers }, json] = await this.post('/rest/sqlt/d?dialect=3', text, login, dnode);
    const body = JSON.parse(json) as SqlResponse;
    if (body.status !== 'succ')
      expect.fail(`${text}: ${body.desc}: ${headers.get('x-taos-detail')}`);
    return body;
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

function warningIn(response: SqlResponse): string {
  return String(Reflect.get(response, 'warning') ?? '');
}

/** Whether an `expect` has failed. */
function isUnmet(error: unknown): boolean {
  return error instanceof Error && error.name === 'AssertionError';
}

export function literal(time: number): string {
  return `'${new Date(time).toISOString().slice(0, 19).replace('T', ' ')}'`;
}
