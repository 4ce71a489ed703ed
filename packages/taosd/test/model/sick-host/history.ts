import { until, type Dice } from '@tdnode/testkit';
import type { Taosd } from '../../harness.ts';
import { UNKNOWN, findViolation, type Effect, type Request } from './linearizable.ts';
import { send, type Site, type Table } from './site.ts';

const ROW_NUMBERS = [0, 1];
const SHOWN_REQUESTS = 30;
/** Random requests are given up early, so that the clients stay active during a fault. */
const RANDOM_TIMEOUT_MS = 3000;
const DAY_MS = 86_400_000;

/** Each history has its own timestamps, which no late write of an earlier one can reach. */
let nextTimestamp = Date.now() - DAY_MS;

interface Options {
  readonly timeoutMs?: number;
  readonly isBySupertable?: boolean;
}

/** Sends requests for a few rows of one table, and records them. Each request resolves with whether it succeeded. */
export class History {
  readonly #site: Site;
  readonly #table: string;
  readonly #firstTimestamp = nextTimestamp;
  readonly #requests: (Request & { readonly dnodeId: number })[] = [];
  #lastValue = 0;

  constructor(site: Site, { name }: Table) {
    this.#site = site;
    this.#table = name;
    nextTimestamp += ROW_NUMBERS.length;
  }

  insert(dnode: Taosd, options: Options = {}, rowNumbers = ROW_NUMBERS): Promise<boolean> {
    const value = ++this.#lastValue;
    const rows = Object.fromEntries(rowNumbers.map((row) => [row, value]));
    const values = rowNumbers.map((row) => `(${this.#firstTimestamp + row}, ${value})`);
    const text = `insert into d.${this.#table} values ${values.join(' ')}`;
    return this.#write(dnode, text, { kind: 'insert', rows }, options);
  }

  delete(dnode: Taosd, options: Options = {}): Promise<boolean> {
    return this.#write(dnode, `delete ${this.#from(options)}`, { kind: 'delete' }, options);
  }

  async read(dnode: Taosd, options: Options = {}): Promise<boolean> {
    const text = `select ts, v ${this.#from(options)}`;
    const start = performance.now();
    const { status, data = [] } = await send(dnode, text, options.timeoutMs);
    const end = performance.now();
    if (status !== 'succ') return false;
    const rows = Object.fromEntries(
      data.map(([ts, v]) => [Number(ts) - this.#firstTimestamp, Number(v)]),
    );
    this.#requests.push({ kind: 'read', rows, start, end, dnodeId: this.#site.idOf(dnode) });
    return true;
  }

  randomRequest(dnode: Taosd, dice: Dice): Promise<boolean> {
    const options = { timeoutMs: RANDOM_TIMEOUT_MS, isBySupertable: dice.oneIn(3) };
    const { run } = dice.weighted([
      { weight: 7, run: () => this.read(dnode, options) },
      { weight: 3, run: () => this.insert(dnode, options, [dice.pick(ROW_NUMBERS)!]) },
      { weight: 1, run: () => this.insert(dnode, options) },
      { weight: 1, run: () => this.delete(dnode, options) },
    ]);
    return run();
  }

  /** Ends the history with a read through every dnode. No write may still be awaiting its response. */
  async expectLinearizable(): Promise<void> {
    for (const dnode of this.#site.dnodes) await until(() => this.read(dnode));
    const violation = findViolation(this.#requests);
    if (violation === undefined) return;
    const lines = this.#requests
      .filter(({ start }) => start <= violation.end)
      .slice(-SHOWN_REQUESTS)
      .map((request) => {
        const { start, end, dnodeId, kind } = request;
        const rows = kind === 'delete' ? '' : JSON.stringify(request.rows);
        const mark = request === violation ? ' <- no order explains this' : '';
        return `${start.toFixed(1)} to ${end.toFixed(1)} ms, dnode ${dnodeId}: ${kind} ${rows}${mark}`;
      });
    throw new Error(`d.${this.#table} is not linearizable:\n${lines.join('\n')}`);
  }

  async #write(
    dnode: Taosd,
    text: string,
    effect: Effect,
    { timeoutMs }: Options,
  ): Promise<boolean> {
    const start = performance.now();
    const { status } = await send(dnode, text, timeoutMs);
    const end = status === 'succ' ? performance.now() : UNKNOWN;
    this.#requests.push({ ...effect, start, end, dnodeId: this.#site.idOf(dnode) });
    return status === 'succ';
  }

  #from({ isBySupertable = false }: Options): string {
    const range = `ts >= ${this.#firstTimestamp} and ts < ${this.#firstTimestamp + ROW_NUMBERS.length}`;
    if (isBySupertable) return `from d.s where tbname in ('${this.#table}') and ${range}`;
    return `from d.${this.#table} where ${range}`;
  }
}
