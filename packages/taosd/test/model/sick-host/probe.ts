import type { Taosd } from '../../harness.ts';
import { send, type Site } from './site.ts';

/** One success for each replica, in case the requests take turns among them. */
const SUCCESSES_IN_A_ROW = 3;

/** `serial` is new for each attempt. */
type Statements = (site: Site, serial: number) => string[];

/** Every kind of request, for every vgroup. The rows are newer than those of any `History`. */
const KINDS: Readonly<Record<string, Statements>> = {
  insert: ({ tables }) => tables.map(({ name }) => `insert into d.${name} values (now, 0)`),
  'select of a table': ({ tables }) => tables.map(({ name }) => `select count(*) from d.${name}`),
  'select of a supertable': () => ['select count(*) from d.s'],
  delete: () => ['delete from d.s where ts > now - 1h'],
  'new table': (_, serial) => [`insert into d.n${serial} using d.growing tags (0) values (now, 0)`],
  DDL: (_, serial) => [
    `create table d.p${serial} (ts timestamp, v int)`,
    `alter table d.p${serial} add column w int`,
    `drop table d.p${serial}`,
  ],
  show: () => ['show cluster dnodes', 'show d.vgroups', 'show d.tables', 'show queries'],
};

let lastSerial = 0;

/** Measures how one kind of request through one sound dnode recovers from a fault, which begins when the probe is created. */
export class Probe {
  readonly name: string;
  /** The time from the fault to the first success after the last failure, or the longest request if that is more. */
  recoveryMs = 0;
  lastError: string | undefined;
  readonly #dnode: Taosd;
  readonly #statements: () => string[];
  readonly #faultAt = performance.now();
  /** The start of each attempt since the last failure. */
  #successes: number[] = [];

  private constructor(site: Site, dnode: Taosd, kind: string) {
    this.name = `${kind} through dnode ${site.idOf(dnode)}`;
    this.#dnode = dnode;
    this.#statements = () => KINDS[kind]!(site, ++lastSerial);
  }

  static ofEachKind(site: Site, dnode: Taosd): Probe[] {
    return Object.keys(KINDS).map((kind) => new Probe(site, dnode, kind));
  }

  /** Whether the latest attempts have succeeded, and began after `time`. */
  worksSince(time: number): boolean {
    return this.#successes.filter((start) => start > time).length >= SUCCESSES_IN_A_ROW;
  }

  /** Waits as long as the fault may last, so a request that stays with a silent replica counts as an outage. */
  async attempt(): Promise<void> {
    const start = performance.now();
    for (const text of this.#statements()) {
      const sentAt = performance.now();
      const { status, desc } = await send(this.#dnode, text);
      this.#recordOutage(sentAt);
      if (status === 'succ') continue;
      this.lastError = `${text}: ${desc}`;
      this.#successes = [];
      return;
    }
    const followsFailure = this.lastError !== undefined && this.#successes.length === 0;
    if (followsFailure) this.#recordOutage(this.#faultAt);
    this.#successes.push(start);
  }

  #recordOutage(since: number): void {
    this.recoveryMs = Math.max(this.recoveryMs, performance.now() - since);
  }
}
