import { once } from 'node:events';
import {
  TaosError,
  assert,
  errorMessageOf,
  type Account,
  type Clock,
  type MqttBroker,
} from '@tdnode/common';
import { sourceStateOf } from '@tdnode/contracts';
import { filterText, parseStored } from '@tdnode/sql';
import type { RunTransfer, TransferRun } from '@tdnode/streams';
import type { DataService } from '@tdnode/coordinator';
import { Connection } from './broker/connection.ts';
import { brokerNamed } from './broker/endpoint.ts';
import { MessageStore, type RunParts } from './message-store.ts';
import type { Message } from './message.ts';
import { LogTables } from './rejected/log-tables.ts';
import { SourceStatus } from './source-status.ts';
import { LastTimes } from './store/arrival-times.ts';

/** How often `mqtt_log` is compared with the source's database, and read again. */
const CHECK_LOG_MS = 60_000;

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
    const times = lastTimes.getOrInsertComputed(db, () => new LastTimes());
    using account = services.data.openAccount(user, run.signal);
    try {
      await runSource(services, run, account, times);
    } catch (error) {
      if (!run.signal.aborted || !(error instanceof TaosError)) throw error;
    }
  };
}

async function runSource(
  { data, clock, brokers }: SourceServices,
  run: TransferRun,
  account: Account,
  lastTimes: LastTimes,
): Promise<void> {
  const { definition, signal } = run;
  const { db, user, clusterId } = definition;
  const source = parseStored(definition);
  assert(source.kind === 'createSource', 'a source is defined by create source');
  const state = sourceStateOf(definition, clusterId);
  const { clientId, session, revision } = state;
  const connect = async (isPersistent: boolean): Promise<Connection> => {
    const broker = brokerNamed(brokers(), source.broker);
    return Connection.open({ broker, clientId, isPersistent, account, clock, signal });
  };
  run.setState('connecting');
  if (session === 'ending') {
    // A clean session replaces the stored one, and ends with its connection.
    await (await connect(false)).close();
    run.report({ revision });
    if (!signal.aborted) await once(signal, 'abort');
    return;
  }

  const database = await data.catalog(user).requireDatabase(db);
  const tables = new LogTables(data, definition, clientId);
  const status = new SourceStatus(run);
  const target = { data, db, user };
  const parts = { run, source, state, status, target, database, tables, lastTimes, account, clock };
  const hadSession = session === 'inherited' || (await tables.exists('rejected'));
  const connection = await connect(true).catch(async (error: unknown) => {
    if (!signal.aborted) await workWithoutBroker(parts);
    throw error;
  });
  try {
    await new ConnectedRun(parts, connection).run(hadSession);
  } finally {
    await connection.close();
  }
}

/** Rejected messages are counted, replayed and discarded also while the broker is down. */
async function workWithoutBroker(parts: RunParts): Promise<void> {
  const { run, state } = parts;
  const store = new MessageStore(parts, run.signal);
  await store.refresh();
  while (store.orderState === 'due') await store.advanceOrder();
  if (store.orderState === 'done') run.report({ revision: state.revision });
}

/** Subscribes, and acknowledges each batch once it is stored. */
class ConnectedRun {
  readonly #parts: RunParts;
  readonly #connection: Connection;
  readonly #store: MessageStore;
  /** `current`: it is subscribed and has no order left, and has reported that. */
  #phase: 'subscribing' | 'subscribed' | 'current' = 'subscribing';
  #waitingSinceMs: number | undefined;

  constructor(parts: RunParts, connection: Connection) {
    this.#parts = parts;
    this.#connection = connection;
    this.#store = new MessageStore(parts, connection.ended);
  }

  /** Ends only by throwing. */
  async run(hadSession: boolean): Promise<void> {
    const { run, account, clock } = this.#parts;
    const connection = this.#connection;
    const store = this.#store;
    const timer = clock.every(
      CHECK_LOG_MS,
      () => void this.#prepareLog().then(() => this.#readLog()),
    );
    try {
      await this.#start(hadSession);
      run.setLag(undefined);
      for (;;) {
        // A replay takes turns with new messages, for which the broker has only so much room.
        if (store.orderState === 'due') await store.advanceOrder();
        this.#reportRevision();
        if (store.orderState !== 'due' || connection.hasMessages)
          await this.#receive(await connection.take());
        if (account.isDue()) await account.pause();
      }
    } finally {
      timer.cancel();
      run.setLag(this.#waitingSinceMs ?? clock.now());
    }
  }

  async #receive(messages: readonly Message[]): Promise<void> {
    const { run, source, status, account } = this.#parts;
    account.resume();
    if (messages.length === 0) return;
    run.setLag((this.#waitingSinceMs = messages[0]!.receivedMs));
    const live = messages.filter(({ isRetained }) => !isRetained);
    if (live.length < messages.length) status.countIgnored(messages.length - live.length);
    const unsafe = live.find(({ qos }) => qos < source.qos);
    if (unsafe !== undefined) status.noteQos0(unsafe.topic);
    if (live.length > 0) await this.#store.store(live);
    this.#connection.acknowledge(messages);
    run.setLag((this.#waitingSinceMs = undefined));
  }

  async #start(hadSession: boolean): Promise<void> {
    const {
      source: { broker, topic, qos },
      state,
      status,
    } = this.#parts;
    const connection = this.#connection;
    const preparing = this.#prepareLog();
    const reading = this.#readLog();
    const onGranted = async (warning: string | undefined): Promise<void> => {
      // Only now, so that a topic of both filters has no gap.
      await Promise.all([connection.unsubscribe(state.formerFilters), preparing, reading]);
      if (connection.ended.aborted) return;
      status.setRunning(
        `MQTT ${connection.version === 5 ? '5' : '3.1.1'}, client id ${state.clientId}`,
      );
      status.setProblem('subscription', warning);
      this.#phase = 'subscribed';
      this.#reportRevision();
    };
    connection.subscribe(filterText(topic), qos, (warning) => void onGranted(warning));
    await preparing;
    if (!hadSession || connection.isResumed || qos === 0) return;
    const reason = `broker ${broker} has lost the session: messages since the last connection are missing`;
    await this.#store.reject([{ message: undefined, reason, marks: '' }]);
  }

  /** `alter source` waits for this. */
  #reportRevision(): void {
    if (this.#phase !== 'subscribed' || this.#store.orderState !== 'done') return;
    this.#phase = 'current';
    this.#parts.run.report({ revision: this.#parts.state.revision });
  }

  /** Valid messages do not need the log, so its failure does not stop them. */
  async #prepareLog(): Promise<void> {
    try {
      await this.#parts.tables.prepare();
    } catch (error) {
      this.#parts.run.noteError(`cannot create or replicate mqtt_log: ${errorMessageOf(error)}`);
    }
  }

  async #readLog(): Promise<void> {
    await this.#store.refresh();
    // An order may have become due.
    this.#connection.wake();
  }
}
