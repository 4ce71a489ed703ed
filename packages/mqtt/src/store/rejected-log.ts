import {
  ErrorCode,
  ROOT_USER,
  TaosError,
  cutText,
  invalidOperation,
  ticksOfStored,
  type Clock,
} from '@tdnode/common';
import { readPoints, type Point } from '@tdnode/protocols';
import { printLiteral } from '@tdnode/sql';
import { readScalarTime, type DataService } from '@tdnode/taosc';
import { EXCERPT_BYTES, excerptOf, printable, type Message } from '../message.ts';
import { contextOf } from './target.ts';

const DB = 'mqtt_log';
const SUPERTABLE = 'rejected';
const COLUMNS = `ts timestamp, mqtt_topic varchar(3072), payload varchar(${2 * EXCERPT_BYTES + 2}), bytes int, reason varchar(4096)`;
/** A source's table is cut to this many rows before it exceeds twice as many. */
const KEPT_ROWS = 1000;

/** A rejected message, or a loss of unknown messages. */
export interface Rejection {
  readonly message: Message | undefined;
  readonly reason: string;
}

/** The source that a log is for. */
interface LoggedSource {
  readonly name: string;
  readonly db: string;
  readonly clientId: string;
}

/**
 * The rejected messages of one source, in a table that is named like its client id. The table is
 * created after the first connection, so it also records that the broker should have a session.
 * All methods throw TaosError.
 */
export class RejectedLog {
  readonly #data: DataService;
  readonly #clock: Clock;
  readonly #source: LoggedSource;
  #lastMicroseconds = 0;
  /** Since the table was last cut, which an earlier run may not have done. */
  #addedRows = KEPT_ROWS;

  constructor(data: DataService, clock: Clock, source: LoggedSource) {
    this.#data = data;
    this.#clock = clock;
    this.#source = source;
  }

  async exists(): Promise<boolean> {
    const catalog = this.#data.catalog(ROOT_USER);
    if ((await catalog.database(DB)) === undefined) return false;
    return (await catalog.tables(DB, [this.#source.clientId])).length > 0;
  }

  /** Creates what is missing, with at least the replicas and the quorum of the source's database. */
  async prepare(): Promise<void> {
    const catalog = this.#data.catalog(ROOT_USER);
    const { replica, quorum } = (await catalog.requireDatabase(this.#source.db)).options;
    if (!(await this.exists())) await this.#create(replica, quorum);
    const own = (await catalog.requireDatabase(DB)).options;
    if (own.replica < replica || own.quorum < quorum)
      await this.#run(
        `alter database ${DB} replica ${Math.max(own.replica, replica)} quorum ${Math.max(own.quorum, quorum)}`,
      );
  }

  /** Returns the step that stores rejections. It can be repeated without storing them twice. */
  writeOf(rejections: readonly Rejection[]): () => Promise<void> {
    const points = rejections.slice(-KEPT_ROWS).map((rejection) => this.#pointOf(rejection));
    return async () => {
      if (!(await this.exists())) await this.prepare();
      if (this.#addedRows + points.length > KEPT_ROWS) await this.#cut();
      const context = { user: ROOT_USER, needsDatabase: true };
      const [refusal] = (await this.#data.writePoints(DB, readPoints(points), context)).refusals;
      if (refusal !== undefined)
        throw invalidOperation(
          'cannot keep a rejected message',
          `${DB}.${SUPERTABLE}: ${refusal.reason}`,
        );
      this.#addedRows += points.length;
    };
  }

  async #create(replica: number, quorum: number): Promise<void> {
    const options = `replica ${replica} quorum ${quorum} days 10 keep 30 cache 1 blocks 6 precision 'us'`;
    const tag = printLiteral({ form: 'string', text: this.#source.name });
    const createTable = `create table if not exists ${DB}.${this.#source.clientId} using ${DB}.${SUPERTABLE} tags (${tag})`;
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

  #pointOf({ message, reason }: Rejection): Point {
    const { name, clientId } = this.#source;
    const ms = message?.receivedMs ?? this.#clock.now();
    this.#lastMicroseconds = Math.max(ms * 1000, this.#lastMicroseconds + 1);
    return {
      measurement: SUPERTABLE,
      table: clientId,
      tags: [['source', name]],
      time: BigInt(this.#lastMicroseconds) * 1000n,
      fields: [
        ['mqtt_topic', message === undefined ? null : cutText(message.topic, 1024)],
        ['payload', message === undefined ? null : excerptOf(message)],
        ['bytes', message?.bytes ?? null],
        ['reason', printable(reason)],
      ],
    };
  }

  async #cut(): Promise<void> {
    const table = `${DB}.${this.#source.clientId}`;
    const sql = `select ts from ${table} order by ts desc limit 1 offset ${KEPT_ROWS}`;
    const time = await readScalarTime((await this.#data.query(sql, contextOf(ROOT_USER))).batches);
    if (time !== undefined)
      await this.#run(`delete from ${table} where ts <= ${ticksOfStored(time)}`);
    this.#addedRows = 0;
  }

  async #run(sql: string): Promise<void> {
    await this.#data.execute(Buffer.from(sql), contextOf(ROOT_USER));
  }
}
