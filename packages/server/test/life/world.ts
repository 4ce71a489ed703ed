import { LocalCluster, type LocalDnode } from '@tdnode/testcluster';
import { FastClock, NO_FAILOVER, until, type SqlResponse } from '@tdnode/testkit';
import { expect } from 'vitest';
import { withBackups } from '../../../pipes/test/pair.ts';
import { DAY, KEEP_DAYS, Reference, TIME_OF_DAY, type Effect } from './reference.ts';

/** Far below the election timeout. */
const ROUND_MS = 2600;
/** A stream needs about five. Further ones would only time out the requests that are under way. */
const ROUNDS_MAX = 40;
/** Longer than any history. */
const GRACE_SECONDS = (300 * DAY) / 1000;
const WAL_SEGMENT_BYTES = 4096;
export const ROOT = 'root:taosdata';

export type Rows = NonNullable<SqlResponse['data']>;

export interface WorldOptions {
  readonly dnodes: number;
  /** The database's option. */
  readonly update: number;
  /** Whether a wait fails after its rounds, although a busy machine may only need more time. */
  readonly isImpatient: boolean;
}

/** A cluster, its reference, and the script of what was done to both. */
export class World {
  readonly options: WorldOptions;
  readonly cluster: LocalCluster;
  readonly reference: Reference;
  readonly script: string[] = [];
  #lastChangeId = 0;

  constructor(options: WorldOptions) {
    const clock = new FastClock();
    const start = Math.ceil(clock.now() / DAY) * DAY + TIME_OF_DAY;
    clock.advance(start - clock.now());
    const settings = {
      ...NO_FAILOVER,
      ...withBackups(),
      numOfMnodes: 1,
      balance: 0,
      splitGrace: 1,
      dropGrace: GRACE_SECONDS,
      maxFirstStreamCompDelay: 1000,
    };
    this.options = options;
    this.reference = new Reference(start, options.update);
    this.cluster = new LocalCluster({ clock, settings, walSegmentBytes: WAL_SEGMENT_BYTES });
  }

  get dnode(): LocalDnode {
    return this.cluster.first;
  }

  /** Results go to the database `r`, so that pipes and backups have only the source. */
  async open(): Promise<void> {
    const { dnodes, update } = this.options;
    for (let i = 0; i < dnodes; i++) await this.cluster.join();
    this.note(`${dnodes} dnodes at ${literal(this.reference.now)}`);
    await this.run(
      `create database d days 1 update ${update} wal_retention_period ${GRACE_SECONDS}`,
    );
    await this.run('create database r');
    await this.run(
      `create stable m (ts timestamp, v bigint, w int) tags (site varchar(8)) keep ${KEEP_DAYS}`,
    );
  }

  /** Adds what is no SQL to the script. */
  note(text: string): void {
    this.script.push(`-- ${text}`);
  }

  /** Runs a statement of the script. */
  run(text: string): Promise<Rows> {
    this.script.push(`${text};`);
    return this.read(text);
  }

  /** Like `run`, but returns the warning, or ''. */
  async warningOf(text: string): Promise<string> {
    this.script.push(`${text};`);
    return String(Reflect.get(await this.#send(text, ROOT), 'warning') ?? '');
  }

  /** Runs a statement that can be undone. `table` is the one that it names. */
  async change(text: string, effect: Effect, table = 'm'): Promise<void> {
    await this.run(text);
    const listed = (await this.list('show dropped')).find(({ sql }) => sql === text);
    const id = Number(listed?.['id'] ?? 0);
    // A statement that finds no rows is not listed.
    if (id <= this.#lastChangeId) return;
    this.#lastChangeId = id;
    const named = this.reference.lastNamed(table);
    this.reference.changes.add({ id, named, wasTried: false, ...effect });
  }

  /** Times are numbers. */
  async read(text: string, login = ROOT): Promise<Rows> {
    return (await this.#send(text, login)).data ?? [];
  }

  async list(text: string): Promise<Record<string, unknown>[]> {
    const { head = [], data = [] } = await this.#send(text, ROOT);
    return data.map((row) => Object.fromEntries(head.map((name, at) => [name, row[at]])));
  }

  post(path: string, body: string, login = ROOT): Promise<Response> {
    const headers = { authorization: `Basic ${btoa(login)}` };
    return fetch(this.dnode.rest + path, { method: 'POST', headers, body });
  }

  async #send(text: string, login: string): Promise<SqlResponse> {
    const response = await this.post('/rest/sqlt/d?dialect=3', text, login);
    const body = (await response.json()) as SqlResponse;
    if (body.status !== 'succ')
      expect.fail(`${text}: ${body.desc}: ${response.headers.get('x-taos-detail')}`);
    return body;
  }

  /** Lets some seconds pass, and the dnodes do all that becomes due. */
  async round(): Promise<void> {
    // In one jump, a peer would miss so many status reports that a move to it is given up.
    const jumps = this.options.dnodes > 1 ? 2 : 1;
    for (let jump = 0; jump < jumps; jump++) {
      this.cluster.clock.advance(ROUND_MS / jumps);
      await this.cluster.advance(0);
    }
  }

  /** Repeats a check after each round, while an `expect` in it fails. */
  async settle(check: () => Promise<void>): Promise<void> {
    for (let round = 0; round < ROUNDS_MAX; round++) {
      try {
        await check();
        return;
      } catch (error) {
        const isUnmet = error instanceof Error && error.name === 'AssertionError';
        if (!isUnmet) throw error;
      }
      await this.round();
    }
    await (this.options.isImpatient ? check() : until(check));
  }
}

export function literal(time: number): string {
  return `'${new Date(time).toISOString().slice(0, 19).replace('T', ' ')}'`;
}
