import { findZone, timeZone } from '@tdnode/common';
import type { SqlCallResult } from '@tdnode/contracts';
import { outlineOf } from '@tdnode/sql';
import { SqlClient, type SqlSettings } from '../sql/sql-client.ts';
import { cancelled } from '../sql/transport.ts';
import { bindHere } from './bind-here.ts';
import { clientOptionsOf } from './client-options.ts';
import { checkOptions, invalidCall, publicError, shown } from './errors.ts';
import { boundValuesOf } from './parameters.ts';
import { columnsOf, rowsOf } from './rows.ts';
import { RowSubscription } from './subscription.ts';
import { describeTarget } from './target.ts';
import type {
  ConnectOptions,
  Connection,
  Outcome,
  Parameter,
  QueryOptions,
  Rows,
  StatementOptions,
  SubscribeOptions,
  Subscription,
  Writer,
  WriterOptions,
} from './types.ts';
import { BatchWriter } from './writer.ts';

/**
 * Connects to a server's REST port, such as `http://localhost:6041`, and checks the login. With the
 * URLs of several dnodes, the connection fails over between them.
 */
export async function connect(
  url: string | readonly string[],
  options: ConnectOptions = {},
): Promise<Connection> {
  // Writers parse times in the client, while the server parses those in statements. Both must use
  // the same zone, even if the server's zone changes later.
  const client = new SqlClient({
    ...clientOptionsOf(url, options),
    keepsZone: true,
    isDriver: true,
  });
  try {
    const welcome = await client.connect();
    return new ClientConnection(client, options, options.timezone ?? welcome.timezone);
  } catch (error) {
    await client.close();
    throw publicError(error);
  }
}

/** A `SqlClient` with JavaScript's values in place of literals and batches. */
class ClientConnection implements Connection {
  readonly #client: SqlClient;
  readonly #timezone: string;
  readonly #bigintAsNumber: boolean | undefined;
  readonly #warn: (message: string) => void;
  readonly #writers = new Set<Writer>();
  readonly #subscriptions = new Set<Subscription<unknown>>();
  #closing: Promise<void> | undefined;

  constructor(client: SqlClient, options: ConnectOptions, timezone: string) {
    this.#client = client;
    this.#timezone = timezone;
    this.#bigintAsNumber = options.bigintAsNumber;
    this.#warn = options.onWarning ?? ((message) => process.emitWarning(message, 'TdnodeWarning'));
  }

  query<T>(
    sql: string,
    parameters?: readonly Parameter[],
    options: QueryOptions = {},
  ): Promise<Rows<T>> {
    return this.#run(sql, parameters, options, async (result) => {
      const rows: T[] = [];
      for await (const batch of this.#batchesOf<T>(result, options))
        for (const row of batch) rows.push(row);
      const columns = result.kind === 'rows' ? columnsOf(result) : [];
      return Object.defineProperty(rows, 'columns', { value: columns }) as Rows<T>;
    });
  }

  execute(
    sql: string,
    parameters?: readonly Parameter[],
    options: StatementOptions = {},
  ): Promise<Outcome> {
    return this.#run(sql, parameters, options, async (result) => {
      if (result.kind === 'affected')
        return { affectedRows: result.rows, discardedRows: result.discarded ?? 0 };
      // Only the end of its rows shows that the statement has succeeded.
      for await (const _ of result.batches) continue;
      return { affectedRows: 0, discardedRows: 0 };
    });
  }

  async *stream<T>(
    sql: string,
    parameters?: readonly Parameter[],
    options: QueryOptions = {},
  ): AsyncGenerator<T, void> {
    const { signal } = settingsOf(options);
    // Until its first rows have come, a read can start again on another dnode.
    const { batches, first } = await this.#run(sql, parameters, options, async (result) => {
      const opened = this.#batchesOf<T>(result, options);
      return { batches: opened, first: await opened.next() };
    });
    try {
      for (let next = first; next.done !== true; next = await batches.next())
        for (const row of next.value) {
          if (signal?.aborted === true) throw cancelled(signal);
          yield row;
        }
    } catch (error) {
      throw publicError(error);
    } finally {
      await batches.return();
    }
  }

  writer(table: string, options: WriterOptions = {}): Promise<Writer> {
    return this.#call(async () => {
      const client = this.#client;
      const target = await describeTarget(client, table, timeZone(this.#timezone));
      const onEnd = (): void => void this.#writers.delete(writer);
      const writer = new BatchWriter({ client, warn: this.#warn, onEnd }, target, options);
      this.#writers.add(writer);
      return writer;
    });
  }

  subscribe<T>(source: string | SubscribeOptions): Promise<Subscription<T>> {
    return this.#call(async () => {
      const options = typeof source === 'string' ? { sql: source } : source;
      checkOptions(options, ['sql', 'parameters', 'topic', 'from', 'resume']);
      const { sql: written = '', parameters, ...start } = options;
      const values = boundValuesOf(written, parameters);
      const sql = values ? await bindHere(this.#client, written, values) : written;
      const format = { bigintAsNumber: this.#bigintAsNumber };
      const onClose = (): void => void this.#subscriptions.delete(subscription);
      const subscription = new RowSubscription<T>(this.#client, { sql, ...start }, format, onClose);
      this.#subscriptions.add(subscription);
      await subscription.start();
      return subscription;
    });
  }

  close(): Promise<void> {
    this.#closing ??= this.#close();
    return this.#closing;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  async #close(): Promise<void> {
    for (const subscription of this.#subscriptions) subscription.close();
    const flushes = [...this.#writers].map((writer) => writer.close());
    await Promise.allSettled(flushes);
    await this.#client.close();
    // A writer's failure is thrown only now, so that no socket stays open.
    await Promise.all(flushes);
  }

  #run<T>(
    sql: string,
    parameters: readonly Parameter[] | undefined,
    options: QueryOptions,
    read: (result: SqlCallResult) => Promise<T>,
  ): Promise<T> {
    return this.#call(() => {
      const values = boundValuesOf(sql, parameters);
      if (outlineOf(sql).verb === 'subscribe')
        throw invalidCall('the result of this statement never ends: use subscribe()');
      return this.#client.consume(sql, { ...settingsOf(options), values }, (result) => {
        if (result.warning !== undefined) this.#warn(result.warning);
        return read(result);
      });
    });
  }

  async #call<T>(work: () => Promise<T>): Promise<T> {
    if (this.#closing !== undefined) throw invalidCall('the connection is closed');
    try {
      return await work();
    } catch (error) {
      throw publicError(error);
    }
  }

  async *#batchesOf<T>(
    result: SqlCallResult,
    { rowMode }: QueryOptions,
  ): AsyncGenerator<T[], void> {
    if (result.kind === 'affected') return;
    const format = { rowMode, bigintAsNumber: this.#bigintAsNumber };
    for await (const batch of result.batches) yield rowsOf(batch, result, format) as T[];
  }
}

function settingsOf(options: QueryOptions): SqlSettings {
  checkOptions(options, ['signal', 'repeatable', 'rowMode', 'timezone']);
  const { signal, repeatable, timezone } = options;
  if (timezone !== undefined && findZone(timezone) === undefined)
    throw invalidCall(`there is no time zone ${shown(timezone)}`);
  if (signal !== undefined && typeof signal.aborted !== 'boolean')
    throw invalidCall('signal is an AbortSignal, such as AbortSignal.timeout(5000)');
  return { signal: signal as AbortSignal | undefined, isRepeatable: repeatable === true, timezone };
}
