/** A steady writer and reader on a supertable `meters`, for tests that move or copy its data meanwhile. */
import { deepStrictEqual } from 'node:assert';
import { sql, type ServerClient } from './server-client.ts';
import { pause, until } from './wait.ts';

const START = Date.now() - 30 * 86_400_000;

/** Creates `meters` with the child tables `t0`, `t1`, … in an existing database. */
export async function createMeters(dnode: ServerClient, db: string, tables: number): Promise<void> {
  await sql(dnode, `create table ${db}.meters (ts timestamp, v int) tags (g int)`);
  const clauses = Array.from(
    { length: tables },
    (_, i) => `${db}.t${i} using ${db}.meters tags (${i})`,
  );
  for (let at = 0; at < tables; at += 200)
    await sql(dnode, `create table ${clauses.slice(at, at + 200).join(' ')}`);
}

/** Every schema, tag value and row of a database, by table name. */
export async function contentsOf(
  dnode: ServerClient,
  db: string,
): Promise<Record<string, unknown>> {
  const contents: Record<string, unknown> = {};
  const supertables = await sql(dnode, `show ${db}.stables`);
  const tables = await sql(dnode, `show ${db}.tables`);
  const sorted = (rows: readonly unknown[]): string[] =>
    rows.map((row) => JSON.stringify(row)).sort();
  for (const [name] of [...supertables, ...tables.filter((row) => !row[3])]) {
    const path = `${db}.${String(name)}`;
    const columns = await sql(dnode, `describe ${path}`);
    const tags = columns.filter((column) => column[3] === 'TAG').map(([tag]) => tag);
    contents[String(name)] = {
      columns,
      children:
        tags.length === 0
          ? []
          : sorted(await sql(dnode, `select tbname, ${tags.join()} from ${path}`)),
      rows: sorted(await sql(dnode, `select * from ${path}`)),
    };
  }
  return {
    ...contents,
    '': sorted(tables.map(([name, , columns, supertable]) => [name, columns, supertable])),
  };
}

/** In each round, one statement writes a row to every table. The reader checks that each complete round has every row once. */
export class MeterLoad {
  /** Statements that failed. */
  readonly errors: string[] = [];
  /** Results that were wrong. */
  readonly wrong: string[] = [];
  rounds = 0;
  readonly #dnodes: readonly ServerClient[];
  readonly #db: string;
  readonly #tables: number;
  readonly #pauseMs: number;
  #running: Promise<unknown> | undefined;
  #isStopping = false;
  #reads = 0;

  /** Statements go to each of `dnodes` in turn. A failed write is repeated. */
  constructor(dnodes: readonly ServerClient[], db: string, tables: number, pauseMs = 5) {
    this.#pauseMs = pauseMs;
    this.#dnodes = dnodes;
    this.#db = db;
    this.#tables = tables;
  }

  /** Resolves after the first few rounds. */
  async start(): Promise<void> {
    this.#isStopping = false;
    const repeat = async (step: () => Promise<void>): Promise<void> => {
      while (!this.#isStopping) await step().then(() => pause(this.#pauseMs));
    };
    this.#running = Promise.all([repeat(() => this.#write()), repeat(() => this.#read())]);
    await this.more();
  }

  /** Resolves after a few more rounds. */
  async more(): Promise<void> {
    const wanted = this.rounds + 5;
    await until(async () => this.rounds >= wanted);
  }

  /** Ends the load. */
  async stop(): Promise<void> {
    this.#isStopping = true;
    await this.#running;
  }

  /** Ends the load, and expects that no result was wrong and that every table has every row. */
  async finish(): Promise<void> {
    await this.more();
    await this.stop();
    deepStrictEqual(this.wrong, []);
    const { rounds } = this;
    for (const dnode of this.#dnodes) {
      const rows = () =>
        sql(
          dnode,
          `select count(*), sum(v) from ${this.#db}.meters where ts < ${START + rounds * 1000} group by g`,
        );
      await until(async () =>
        deepStrictEqual(
          await rows(),
          Array.from({ length: this.#tables }, (_, g) => [rounds, (rounds * (rounds - 1)) / 2, g]),
        ),
      );
    }
  }

  async #write(): Promise<void> {
    const row = `values (${START + this.rounds * 1000}, ${this.rounds})`;
    const clauses = Array.from({ length: this.#tables }, (_, i) => `${this.#db}.t${i} ${row}`);
    if (
      (await this.#send(this.rounds + this.errors.length, `insert into ${clauses.join(' ')}`)) !==
      undefined
    )
      this.rounds++;
  }

  async #read(): Promise<void> {
    // A follower may lag behind the writes of other dnodes, but each dnode has acknowledged one of the last rounds itself.
    const rounds = Math.max(0, this.rounds + 1 - this.#dnodes.length);
    const rows = await this.#send(
      this.#reads++,
      `select count(*) from ${this.#db}.meters where ts < ${START + rounds * 1000}`,
    );
    const count = Number(rows?.[0]?.[0] ?? 0);
    if (rows !== undefined && count !== rounds * this.#tables)
      this.wrong.push(`${count} rows after ${rounds} rounds`);
  }

  async #send(index: number, text: string): Promise<readonly (readonly unknown[])[] | undefined> {
    const dnode = this.#dnodes[index % this.#dnodes.length]!;
    const answer = await dnode
      .sql(text)
      .catch((error: unknown) => ({ desc: String(error), data: undefined }));
    if (answer.data !== undefined) return answer.data;
    this.errors.push(`${text.slice(0, 40)}: ${answer.desc}`);
    await pause(100);
    return undefined;
  }
}
