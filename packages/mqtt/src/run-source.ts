import { hash } from 'node:crypto';
import {
  TaosError,
  assert,
  backoffMs,
  errorMessageOf,
  sleep,
  type Account,
  type Clock,
  type MqttBroker,
} from '@tdnode/common';
import type { DbMeta, TransferDefinition } from '@tdnode/contracts';
import { parseStored, type CreateSource } from '@tdnode/sql';
import type { RunTransfer, TransferRun } from '@tdnode/streams';
import type { DataService } from '@tdnode/taosc';
import { Connection } from './broker/connection.ts';
import { brokerNamed } from './broker/endpoint.ts';
import { Decoder } from './decode/decoder.ts';
import { filterText } from './decode/scope.ts';
import { printable, type Message } from './message.ts';
import { ArrivalTimes, LEAD_MS_MAX, LastTimes } from './store/arrival-times.ts';
import { RejectedLog, type Rejection } from './store/rejected-log.ts';
import type { Target } from './store/target.ts';
import { writeMessages } from './store/write-messages.ts';

const RETRY = { firstMs: 100, maxMs: 2000 };
/** How often the log of rejected messages is compared with the source's database. */
const PREPARE_LOG_MS = 60_000;
/** Times of arrival that are further ahead of the clock are reported. */
const REPORTED_LEAD_MS = 1000;
const AHEAD =
  "times of arrival run ahead of the clock: more than 1000 rows per second and table need a time of their own, or a database with precision 'us'";

/** What sources need of their dnode. */
export interface SourceServices {
  readonly data: DataService;
  readonly clock: Clock;
  /** The current brokers, which a reload of taos.cfg changes. */
  readonly brokers: () => readonly MqttBroker[];
}

/** Returns the function that runs a source for as long as one connection lasts. */
export function sourceRunner(services: SourceServices): RunTransfer {
  const lastTimes = new Map<string, LastTimes>();
  return async (run) => {
    const { db, user } = run.definition;
    if (!lastTimes.has(db)) lastTimes.set(db, new LastTimes());
    const account = services.data.openAccount(user);
    try {
      await new SourceRun(services, run, account).run(lastTimes.get(db)!);
    } catch (error) {
      if (!run.signal.aborted || !(error instanceof TaosError)) throw error;
    } finally {
      account.close();
    }
  };
}

/** 23 letters and digits, which every broker must accept (MQTT-3.1.3-5). */
function clientIdOf({ clusterId, uid, created }: TransferDefinition): string {
  return `tdnode${hash('sha256', `${clusterId} ${uid} ${created}`)}`.slice(0, 23);
}

class SourceRun {
  readonly #services: SourceServices;
  readonly #run: TransferRun;
  readonly #account: Account;
  readonly #source: CreateSource;
  readonly #clientId: string;
  readonly #target: Target;
  readonly #decoder: Decoder;
  readonly #log: RejectedLog;
  /** About the subscription; it shows whenever no write is failing. */
  #warning: string | undefined;
  #databaseCreated: number | undefined;

  constructor(services: SourceServices, run: TransferRun, account: Account) {
    const { data, clock } = services;
    const { name, db, user } = run.definition;
    const source = parseStored(run.definition);
    assert(source.kind === 'createSource', 'a source is defined by create source');
    this.#services = services;
    this.#run = run;
    this.#account = account;
    this.#source = source;
    this.#clientId = clientIdOf(run.definition);
    this.#target = { data, db, user };
    this.#decoder = new Decoder(source, account);
    this.#log = new RejectedLog(data, clock, { name, db, clientId: this.#clientId });
  }

  /** Ends only by throwing. */
  async run(lastTimes: LastTimes): Promise<void> {
    const { clock, brokers } = this.#services;
    const run = this.#run;
    run.setState('connecting');
    const { precision } = (await this.#database()).options;
    const times = new ArrivalTimes(this.#target, precision, lastTimes);
    const hadSession = await this.#log.exists();
    const connection = await Connection.open({
      broker: brokerNamed(brokers(), this.#source.broker),
      clientId: this.#clientId,
      isPersistent: true,
      account: this.#account,
      clock,
      signal: run.signal,
    });
    const timer = setInterval(() => void this.#prepareLog(), PREPARE_LOG_MS);
    let waitingSince: number | undefined;
    try {
      await this.#start(connection, hadSession);
      for (;;) {
        run.setLag((waitingSince = undefined));
        const messages = await connection.take();
        run.setLag((waitingSince = messages[0]!.receivedMs));
        this.#account.resume();
        const live = messages.filter(({ isRetained }) => !isRetained);
        if (live.length > 0) await this.#store(live, times, connection.ended);
        connection.acknowledge(messages);
        if (this.#account.isDue()) await this.#account.pause();
      }
    } finally {
      clearInterval(timer);
      run.setLag(waitingSince ?? clock.now());
      await connection.close();
    }
  }

  /** A run outlasts its dropped database by a moment, and must not write to a new one of that name. */
  async #database(): Promise<DbMeta> {
    const { data, db, user } = this.#target;
    const database = await data.catalog(user).requireDatabase(db);
    if (database.created !== (this.#databaseCreated ??= database.created))
      throw new Error(`database ${db} was dropped and created again`);
    return database;
  }

  async #start(connection: Connection, hadSession: boolean): Promise<void> {
    const { broker, topic, qos } = this.#source;
    const preparing = this.#prepareLog();
    const report = async (warning: string | undefined): Promise<void> => {
      await preparing;
      if (connection.ended.aborted) return;
      const version = connection.version === 5 ? '5' : '3.1.1';
      this.#run.setState('running', `MQTT ${version}, client id ${this.#clientId}`);
      this.#run.setProblem((this.#warning = warning));
    };
    connection.subscribe(filterText(topic), qos, (warning) => void report(warning));
    await preparing;
    if (!hadSession || connection.isResumed || qos === 0) return;
    const reason = `broker ${broker} has lost the session: messages since the last connection are missing`;
    await this.#reject([{ message: undefined, reason }], connection.ended);
  }

  /** Valid messages do not need the log, so its failure does not stop them. */
  async #prepareLog(): Promise<void> {
    try {
      await this.#log.prepare();
    } catch (error) {
      this.#run.noteError(`cannot create or replicate mqtt_log: ${errorMessageOf(error)}`);
    }
  }

  async #store(
    messages: readonly Message[],
    times: ArrivalTimes,
    ended: AbortSignal,
  ): Promise<void> {
    const decoded = this.#decoder.decode(messages);
    const latestMs = await this.#retry(() => times.assign(messages, decoded), ended);
    const leadMs = latestMs - this.#services.clock.now();
    if (leadMs > REPORTED_LEAD_MS) this.#run.noteError(AHEAD);
    if (leadMs > LEAD_MS_MAX) {
      this.#run.setProblem(AHEAD);
      await sleep(leadMs - LEAD_MS_MAX, ended);
      ended.throwIfAborted();
      this.#run.setProblem(this.#warning);
    }
    const { rows, reasons } = await this.#retry(
      () => this.#database().then(() => writeMessages(this.#target, decoded)),
      ended,
    );
    if (reasons.size > 0)
      await this.#reject(
        Array.from(reasons, ([i, reason]) => ({ message: messages[i], reason })),
        ended,
      );
    this.#decoder.release();
    const bytes = messages.reduce((sum, message) => sum + message.bytes, 0);
    this.#run.count({ messages: messages.length, rows, bytes, rejected: reasons.size });
  }

  async #reject(rejections: readonly Rejection[], ended: AbortSignal): Promise<void> {
    const { message, reason } = rejections.at(-1)!;
    this.#run.noteError(
      message === undefined
        ? reason
        : printable(`rejected a message of ${message.topic}: ${reason}`),
    );
    await this.#retry(this.#log.writeOf(rejections), ended);
  }

  /** Repeats a step that the server fails, for as long as its messages can be acknowledged. */
  async #retry<T>(step: () => Promise<T>, ended: AbortSignal): Promise<T> {
    for (let failures = 0; ;) {
      try {
        const result = await step();
        if (failures > 0) this.#run.setProblem(this.#warning);
        return result;
      } catch (error) {
        if (!(error instanceof TaosError)) throw error;
        this.#run.setProblem(`messages wait to be stored: ${errorMessageOf(error)}`);
        await sleep(backoffMs(RETRY, ++failures), ended);
        ended.throwIfAborted();
      }
    }
  }
}
