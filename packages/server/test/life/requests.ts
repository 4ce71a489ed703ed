import { SqlType } from '@tdnode/common';
import type { LocalDnode } from '@tdnode/testcluster';
import type { Dice, SqlResponse } from '@tdnode/testkit';
import { expect } from 'vitest';
import { expectUnchanged, inMs, type Rows } from './contents.ts';
import type { Effect, Reference } from './reference.ts';

const ROOT = 'root:taosdata';
export const PASSWORD = 'Secret-12345';
/** The load has its own user, so that root's `undo last` ignores its changes. */
export const LOADER = 'loader';

/** The part of a `World` that requests need. */
interface Surroundings {
  readonly reference: Reference;
  readonly script: string[];
  readonly dnodes: readonly LocalDnode[];
  readonly cluster: { readonly first: LocalDnode };
  note(text: string): void;
  round(): Promise<void>;
  read(text: string, login?: string): Promise<Rows>;
}

/** Sends a history's requests. One may fail only if a fault overlaps it, and a change then still takes effect exactly once. */
export class Requests {
  /** Whether a fault overlaps the current change. That must then be atomic, so it names one table. */
  isUnderFault = false;
  readonly #world: Surroundings;
  #chosen: LocalDnode | undefined;
  /** While there is a fault: resolves when the cluster serves again. */
  #recovery: Promise<void> | undefined;
  #faults = 0;
  #lastChangeId = 0;

  constructor(world: Surroundings) {
    this.#world = world;
  }

  /** The dnode that gets the requests. */
  get dnode(): LocalDnode {
    return this.#chosen ?? this.#world.cluster.first;
  }

  get #running(): LocalDnode {
    return this.#world.dnodes.find(({ isRunning }) => isRunning)!;
  }

  chooseDnode(dice: Dice): void {
    this.#chosen = dice.pick(this.#world.dnodes);
  }

  /** Sends no more requests to a dnode that has left the cluster. */
  avoid(dnode: LocalDnode): void {
    if (this.#chosen === dnode) this.#chosen = undefined;
  }

  /** Requests may fail until `fault` has resolved, which it does once the cluster serves again. */
  async mayFailDuring(fault: () => Promise<void>): Promise<void> {
    this.#faults++;
    this.#recovery = fault();
    await this.#recovery;
    this.#recovery = undefined;
  }

  /** Runs a statement of the script. When this resolves, it has taken effect once. */
  async run(text: string): Promise<Rows> {
    this.#world.script.push(`${withoutPadding(text)};`);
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
    await this.#world.round();
    const hasTakenEffect = await expectUnchanged(this.#world).then(
      () => false,
      (error: unknown) => isUnmet(error) || Promise.reject(error as Error),
    );
    this.#world.note(
      `that has failed, and ${hasTakenEffect ? 'has taken effect' : 'is sent again'}`,
    );
    return hasTakenEffect ? undefined : send();
  }

  /** Runs a statement of a fault's own, which may fail. */
  async runIfPossible(text: string): Promise<void> {
    this.#world.script.push(`${text};`);
    const running = this.#running;
    const { isAnswered } = await this.#tolerate(() => this.#send(text, ROOT, running));
    if (!isAnswered) this.#world.note('that has failed');
  }

  /** Sends a request of the load to any dnode. Resolves with undefined if a fault has made it fail. */
  async sendLoad(text: string, dice: Dice): Promise<Rows | undefined> {
    const dnode = dice.pick(this.#world.dnodes)!;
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
    this.#world.script.push(`${text};`);
    const warning = warningIn(await this.#send(text, ROOT));
    if (warning !== '') this.#world.note(warning);
    return warning;
  }

  /** Runs a statement that can be undone. `table` is the one that it names. */
  async change(text: string, effect: Effect, table = 'm'): Promise<void> {
    this.#world.script.push(`${text};`);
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
    const named = this.#world.reference.lastNamed(table);
    this.#world.reference.changes.add({ id, named, wasTried: false, ...effect });
  }

  /** Runs a statement that could be undone, and purges its change. No fault may overlap it. */
  async runFinally(text: string): Promise<void> {
    await this.run(text);
    for (const id of await this.#newChangeIds(text)) await this.run(`purge change ${id}`);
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

  /** Like `read`, through a dnode that runs. */
  async readFromRunning(text: string): Promise<Rows> {
    return (await this.#send(text, ROOT, this.#running)).data ?? [];
  }

  /** Times are numbers of ms. */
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
      expect.fail(`${withoutPadding(text)}: ${body.desc}: ${headers.get('x-taos-detail')}`);
    return withTimesInMs(body);
  }
}

function withoutPadding(text: string): string {
  return text.replaceAll(/'[^' ]{100,}'/gu, ({ length }) => `'${length - 2} random characters'`);
}

function withTimesInMs(body: SqlResponse): SqlResponse {
  const isTime = body.column_meta?.map(([, type]) => type === SqlType.TIMESTAMP);
  const data = body.data?.map((row) =>
    row.map((cell, at) => (isTime?.[at] === true && cell !== null ? inMs(Number(cell)) : cell)),
  );
  return data === undefined ? body : { ...body, data };
}

function warningIn(response: SqlResponse): string {
  return String(Reflect.get(response, 'warning') ?? '');
}

/** Whether an `expect` has failed. */
export function isUnmet(error: unknown): boolean {
  return error instanceof Error && error.name === 'AssertionError';
}
