import { hash } from 'node:crypto';
import {
  ErrorCode,
  ROOT_USER,
  SAFE_QUORUM,
  SAFE_REPLICA,
  TaosError,
  invalidOperation,
  syncsEachWrite,
} from '@tdnode/common';
import type { TransferDefinition } from '@tdnode/contracts';
import { readPoints, type Point } from '@tdnode/protocols';
import { build, printLiteral, printStatement, type Expression } from '@tdnode/sql';
import type { DataService } from '@tdnode/coordinator';
import { EXCERPT_BYTES } from '../message.ts';
import { contextOf, selectRows, type Cell } from '../store/target.ts';

const DB = 'mqtt_log';
const SUPERTABLE = 'rejected';
const COLUMNS = `ts timestamp, mqtt_topic varchar(3072), payload varchar(${2 * EXCERPT_BYTES + 2}), bytes int, reason varchar(4096)`;
const GENERATED_ID = /^tdnode[\da-f]{17}$/;
/** The log has the only copy of messages that the broker was told are stored, whatever the defaults are. */
const SYNCED = 'wal 2 fsync 0';

/** The supertables of `mqtt_log`. See docs/internals/formats/mqtt-log.md. */
export type LogTable = 'rejected' | 'kept' | 'tally';

/** One source's child tables in `mqtt_log`. All methods throw TaosError. */
export class LogTables {
  readonly #data: DataService;
  readonly #source: TransferDefinition;
  readonly #names: Readonly<Record<LogTable, string>>;

  constructor(data: DataService, source: TransferDefinition, clientId: string) {
    // Neither part changes in a restore.
    const id = hash('md5', `${source.name} ${source.created}`);
    const rejected = GENERATED_ID.test(clientId)
      ? clientId
      : `rejected_${hash('md5', id + clientId)}`;
    this.#data = data;
    this.#source = source;
    this.#names = { rejected, kept: `kept_${id}`, tally: `tally_${id}` };
  }

  /** `rejected` is created after the first connection, so it also records that the broker should have a session. */
  async exists(table: LogTable): Promise<boolean> {
    const catalog = this.#data.catalog(ROOT_USER);
    if ((await catalog.database(DB)) === undefined) return false;
    return (await catalog.tables(DB, [this.#names[table]])).length > 0;
  }

  /** Creates what is missing, with at least the replicas and the quorum of the source's database. */
  async prepare(): Promise<void> {
    const catalog = this.#data.catalog(ROOT_USER);
    const { replica, quorum } = (await catalog.requireDatabase(this.#source.db)).options;
    if (!(await this.exists('rejected'))) await this.#create(replica, quorum);
    const own = (await catalog.requireDatabase(DB)).options;
    const wantedReplica = Math.max(own.replica, replica);
    const wantedQuorum = safeQuorum(wantedReplica, Math.max(own.quorum, quorum));
    if (own.replica < wantedReplica || own.quorum < wantedQuorum || !syncsEachWrite(own))
      await this.#run(
        `alter database ${DB} replica ${wantedReplica} quorum ${wantedQuorum} ${SYNCED}`,
      );
  }

  /** A row for `write`. */
  point(
    table: LogTable,
    timeUs: number,
    fields: Readonly<Record<string, string | number | null>>,
  ): Point {
    return {
      measurement: table,
      table: this.#names[table],
      tags: [['source', this.#source.name]],
      time: BigInt(timeUs) * 1000n,
      fields: Object.entries(fields),
    };
  }

  async write(points: readonly Point[]): Promise<void> {
    if (!(await this.exists('rejected'))) await this.prepare();
    const context = { user: ROOT_USER, needsDatabase: true };
    const [refusal] = (await this.#data.writePoints(DB, readPoints(points), context)).refusals;
    if (refusal !== undefined)
      throw invalidOperation('cannot keep a rejected message', `${DB}: ${refusal.reason}`);
  }

  /** A missing table has no rows. */
  async *select(
    items: readonly Expression[],
    table: LogTable,
    clauses?: build.Clauses,
  ): AsyncGenerator<Cell[]> {
    if (!(await this.exists(table))) return;
    const target = { data: this.#data, db: DB, user: ROOT_USER };
    const from = build.table({ db: DB, name: this.#names[table] });
    yield* selectRows(target, build.select(items, from, clauses));
  }

  /** The first row of `select`, with 0 for NULL; empty if there is none. */
  async numbers(
    items: readonly Expression[],
    table: LogTable,
    clauses?: build.Clauses,
  ): Promise<number[]> {
    for await (const row of this.select(items, table, clauses)) return row.map(Number);
    return [];
  }

  async delete(table: LogTable, fromUs: number, throughUs: number): Promise<void> {
    if (fromUs > throughUs || !(await this.exists(table))) return;
    const where = build.between(build.column('ts'), fromUs, throughUs);
    const statement = build.deleteFrom({ db: DB, name: this.#names[table] }, where);
    const context = { ...contextOf(ROOT_USER), isUnlisted: true };
    await this.#data.executeParsed(statement, printStatement(statement), context);
  }

  async #create(replica: number, quorum: number): Promise<void> {
    const options = `replica ${replica} quorum ${safeQuorum(replica, quorum)} ${SYNCED} days 10 keep 30 cache 1 blocks 6 precision 'us'`;
    const tag = printLiteral({ form: 'string', text: this.#source.name });
    const createTable = `create table if not exists ${DB}.${this.#names.rejected} using ${DB}.${SUPERTABLE} tags (${tag})`;
    await this.#run(`create database if not exists ${DB} ${options}`);
    await this.#run(
      `create stable if not exists ${DB}.${SUPERTABLE} (${COLUMNS}) tags (source varchar(256))`,
    );
    try {
      await this.#run(createTable);
    } catch (error) {
      if (!(error instanceof TaosError) || error.code !== ErrorCode.MND_NO_ENOUGH_DNODES)
        throw error;
      // The first vgroup needs all its dnodes online. `prepare` adds the replicas when it can.
      await this.#run(`alter database ${DB} replica 1 quorum 1`);
      await this.#run(createTable);
    }
  }

  async #run(sql: string): Promise<void> {
    await this.#data.execute(Buffer.from(sql), contextOf(ROOT_USER));
  }
}

/** All sources share the log, so one with `replica 3 quorum 1` must not endanger the messages of the others. */
function safeQuorum(replica: number, quorum: number): number {
  return replica < SAFE_REPLICA ? quorum : SAFE_QUORUM;
}
