/** A consumer group on the topic of a whole database, and what it must have received. */
import { until, sql } from '@tdnode/testkit';
import { expect } from 'vitest';
import type { Taosd } from '../harness.ts';
import { SteadyConsumer } from '../../../websocket/test/steady-consumer.ts';
import type { Client } from './client.ts';
import type { Database, Model, Write } from './model.ts';

/** How long the group may take to catch up after the last fault. */
const CATCH_UP_MS = 180_000;

/** Two consumers of one group. */
export class Consumers {
  readonly #db: Database;
  readonly #consumers: readonly SteadyConsumer[];
  /** The timestamp of each row version, in the order of first delivery. */
  readonly #received = new Map<number, number>();

  /** Creates the topic and starts reading it. */
  static async start(dnodes: readonly Taosd[], db: Database): Promise<Consumers> {
    await sql(dnodes[0]!, `create topic ${db.name} as database ${db.name}`);
    return new Consumers(dnodes, db);
  }

  private constructor(dnodes: readonly Taosd[], db: Database) {
    this.#db = db;
    this.#consumers = [0, 1].map(
      () =>
        new SteadyConsumer(dnodes, db.name, (rows) => {
          for (const { values } of rows) this.#received.set(Number(values[1]), Number(values[0]));
        }),
    );
  }

  /** Every acknowledged or stored row has arrived, in order per table, and none that the database does not have. */
  async verify(client: Client): Promise<void> {
    const { model } = client;
    const all = model.writes.filter(({ supertable }) => supertable.db === this.#db);
    // Rows of a table that is dropped before they are read are skipped.
    const kept = all.filter(({ table, supertable }) => table.isUsable && supertable.isUsable);
    const problems = async (): Promise<string[]> => {
      const gaps = this.#consumers.flatMap((one) => one.gaps);
      const found = gaps.length > 0 ? gaps : await this.#problems(client, kept);
      return found.length === 0
        ? []
        : [...found.slice(0, 10), ...this.#consumers.map((one) => one.lastError)];
    };
    await until(async () => expect(await problems()).toEqual([]), CATCH_UP_MS);
    const sent = new Map(all.map((write) => [write.id, write]));
    expect([...this.#received].filter(([id, ts]) => sent.get(id)?.ts !== ts)).toEqual([]);
    const last = new Map<unknown, number>();
    for (const { table, statement, isCertain } of Array.from(this.#received.keys(), (id) =>
      sent.get(id)!,
    )) {
      if (!isCertain) continue;
      expect(statement, `the order of ${table.name}`).toBeGreaterThanOrEqual(last.get(table) ?? 0);
      last.set(table, statement);
    }
    expect(this.#received.size).toBeGreaterThan(0);
  }

  async stop(): Promise<void> {
    await Promise.all(this.#consumers.map((one) => one.stop()));
  }

  async #problems(client: Client, writes: readonly Write[]): Promise<string[]> {
    const stored = new Map<number, number>();
    for (const { path } of new Set(writes.map(({ supertable }) => supertable))) {
      const rows = await client.query(`select ts, v from ${path}`);
      if (rows === undefined) return [`${path} cannot be read`];
      for (const [ts, v] of rows) stored.set(Number(ts), Number(v));
    }
    return writes.flatMap(({ id, ts, table, isCertain }) => {
      const row = `row ${id} of ${this.#db.name}.${table.name}`;
      if (this.#received.has(id))
        return isRolledBack(client.model, ts, stored) ? [`${row} arrived, but is not stored`] : [];
      return isCertain || stored.get(ts) === id ? [`${row} has not arrived`] : [];
    });
  }
}

function isRolledBack(model: Model, ts: number, stored: ReadonlyMap<number, number>): boolean {
  return !stored.has(ts) && !model.isOld(ts) && !model.deleted.has(ts);
}
