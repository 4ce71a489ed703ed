/**
 * Clients that keep writing and reading while hosts fail and vgroups change. They have a database of
 * their own, so that they can send many requests between two checks. Each client owns one table, and
 * sends each request to any dnode. So a read must show all that was acknowledged or seen before.
 */
import { Dice, pause } from '@tdnode/testkit';
import { expect } from 'vitest';
import type { Rows } from './contents.ts';

export const LOAD_DB = 'load_db';
const TABLES = 4;
/** A client waits up to this long before each write. */
const MAX_PAUSE_MS = 700;

/** Resolves with undefined if a fault has made the request fail. */
export type Send = (text: string, dice: Dice) => Promise<Rows | undefined>;

/** What one table may contain. Each write has a new number, as its value or as the tag `k`. */
class LoadTable {
  readonly name: string;
  /** The values of rows that were acknowledged or seen. */
  rows = new Set<number>();
  /** The tag that was acknowledged or seen last. */
  tag: number;
  /** Writes without an answer. Each may take effect at any later time, or never. */
  readonly openRows = new Set<number>();
  readonly openTags = new Set<number>();
  /** All tags that were sent, in order. */
  readonly sentTags: number[] = [];
  /** From a takeover until the table is found by its tag. */
  mayHaveLost = false;

  constructor(number: number) {
    this.name = `t${number}`;
    this.tag = number;
  }

  /** What follows `create table`. */
  get definition(): string {
    return `${LOAD_DB}.${this.name} using ${LOAD_DB}.s tags (${this.tag})`;
  }

  seeRows(values: readonly number[]): void {
    const lost = [...this.rows].filter((value) => !values.includes(value));
    expect(lost, `the lost rows of ${this.name}`).toEqual([]);
    const unknown = values.filter((value) => !this.rows.has(value) && !this.openRows.delete(value));
    expect(unknown, `the rows of ${this.name} that nobody wrote`).toEqual([]);
    this.rows = new Set(values);
  }

  seeTag(tag: number): void {
    if (this.openTags.delete(tag)) this.tag = tag;
    expect(tag, `the tag of ${this.name}`).toBe(this.tag);
  }
}

export class Load {
  /** Three replicas have `quorum 2`. Two have `quorum 1`, so that a takeover can lose their writes. */
  readonly replicas: number;
  readonly #send: Send;
  readonly #dice: Dice;
  readonly #tables = Array.from({ length: TABLES }, (_, number) => new LoadTable(number));
  readonly #firstTime: number;
  #nextNumber = TABLES;
  #takeovers = 0;

  constructor(
    send: Send,
    { seed, replicas, now }: { seed: number; replicas: number; now: number },
  ) {
    this.replicas = replicas;
    this.#send = send;
    this.#dice = new Dice(seed);
    this.#firstTime = now;
  }

  /** The statements that create the database. */
  get definitions(): string[] {
    const tables = this.#tables.map(({ definition }) => definition);
    return [
      `create database ${LOAD_DB} vgroups 2 replica ${this.replicas} quorum ${this.replicas - 1}`,
      `create stable ${LOAD_DB}.s (ts timestamp, v int) tags (k int)`,
      `create table ${tables.join(' ')}`,
    ];
  }

  /** The clients run until `work` has ended. Some then change to a new table. */
  async during(work: () => Promise<unknown>): Promise<void> {
    let isOver = false;
    const client = async (table: LoadTable): Promise<void> => {
      for (;;) {
        await pause(this.#dice.below(MAX_PAUSE_MS));
        if (isOver) return;
        // A write would hide what a takeover has left.
        if (!table.mayHaveLost)
          await (this.#dice.oneIn(2) ? this.#insert(table) : this.#setTag(table));
        await this.#read(table);
      }
    };
    await Promise.all([work().finally(() => (isOver = true)), ...this.#tables.map(client)]);
    for (const table of this.#dice.subset(this.#tables)) await this.#replace(table);
  }

  async check(): Promise<void> {
    for (const table of this.#tables) await this.#read(table);
  }

  /** Returns a function to call after a takeover: the tables may then have lost any write from now on. */
  remember(): () => void {
    const earlier = this.#tables.map((table) => ({
      table,
      rows: new Set(table.rows),
      tags: [table.tag, ...table.openTags],
      sent: table.sentTags.length,
    }));
    return () => {
      this.#takeovers++;
      for (const { table, rows, tags, sent } of earlier) {
        for (const value of table.rows) if (!rows.has(value)) table.openRows.add(value);
        for (const tag of [...tags, ...table.sentTags.slice(sent)]) table.openTags.add(tag);
        table.rows = rows;
        table.mayHaveLost = true;
      }
    };
  }

  /** The mnode keeps the tags of a new table in another way than those that are set later. */
  async #replace(table: LoadTable): Promise<void> {
    await this.#read(table);
    const next = new LoadTable(this.#nextNumber++);
    for (const text of [`create table ${next.definition}`, `drop table ${LOAD_DB}.${table.name}`])
      expect(await this.#send(text, this.#dice), `the result of ${text}`).toBeDefined();
    this.#tables[this.#tables.indexOf(table)] = next;
  }

  async #insert(table: LoadTable): Promise<void> {
    const value = this.#nextNumber++;
    const text = `insert into ${LOAD_DB}.${table.name} values (${this.#firstTime + value}, ${value})`;
    const isAnswered = (await this.#send(text, this.#dice)) !== undefined;
    (isAnswered ? table.rows : table.openRows).add(value);
  }

  async #setTag(table: LoadTable): Promise<void> {
    const tag = this.#nextNumber++;
    const text = this.#dice.oneIn(4)
      ? `alter table ${LOAD_DB}.${table.name} set tag k = ${tag}`
      : `update ${LOAD_DB}.s set k = ${tag} where tbname = '${table.name}'`;
    table.sentTags.push(tag);
    if ((await this.#send(text, this.#dice)) === undefined) table.openTags.add(tag);
    else table.tag = tag;
  }

  async #read(table: LoadTable): Promise<void> {
    await this.#findByTag(table);
    const rows = await this.#send(`select v from ${LOAD_DB}.${table.name}`, this.#dice);
    if (rows !== undefined) table.seeRows(rows.map(([value]) => Number(value)));
  }

  /** This select asks only the vgroups that the mnode lists for the tag's value. */
  async #findByTag(table: LoadTable): Promise<void> {
    const { name, tag } = table;
    const takeovers = this.#takeovers;
    const select = `select tags tbname from ${LOAD_DB}.s where k = ${tag}`;
    const found = await this.#send(select, this.#dice);
    if (found === undefined) return;
    if (found.length > 0) {
      expect(found, select).toEqual([[name]]);
      table.mayHaveLost = false;
      return;
    }

    // The table must have another tag, from a write without an answer or from before a takeover.
    const [[current] = []] =
      (await this.#send(`select tags k from ${LOAD_DB}.${name}`, this.#dice)) ?? [];
    if (current === undefined || takeovers !== this.#takeovers) return;
    expect(current, `${select} has missed ${name}, whose tag`).not.toBe(tag);
    table.seeTag(Number(current));
    await this.#findByTag(table);
  }
}
