import { ErrorCode, TaosError, decodeBatch } from '@tdnode/common';
import type { FeedMessage, FeedRows } from '../sql/read-feed.ts';
import type { SqlClient } from '../sql/sql-client.ts';
import { invalidCall, publicError } from './errors.ts';
import { rowsOf, type RowFormat } from './rows.ts';
import type { Message, SubscribeOptions, Subscription } from './types.ts';

type BoundSource = Omit<SubscribeOptions, 'sql' | 'parameters'> & {
  readonly sql: string | Uint8Array;
};

/** A program's view of `SqlClient.subscribe`. */
export class RowSubscription<T> implements Subscription<T> {
  token = '';
  readonly #messages: AsyncGenerator<FeedMessage, void>;
  readonly #format: RowFormat;
  readonly #closing = new AbortController();

  constructor(
    client: SqlClient,
    { sql, topic, from, resume }: BoundSource,
    format: RowFormat,
    onClose: () => void,
  ) {
    const { signal } = this.#closing;
    signal.addEventListener('abort', onClose);
    this.#format = format;
    this.#messages = client.subscribe({
      sql,
      parameters: { topic, from, resume, values: 'batch' },
      signal,
    });
  }

  /** Resolves when the server has fixed the position from which rows are delivered. */
  async start(): Promise<void> {
    try {
      const first = await this.#messages.next();
      if (first.done === true) throw invalidCall('the connection is closed');
      this.token = first.value.token;
    } catch (error) {
      this.close();
      if (error instanceof TaosError && error.code === ErrorCode.RPC_INVALID_MSG_TYPE)
        throw invalidCall('subscriptions need the REST port, such as 6041, instead of serverPort');
      throw error;
    }
  }

  async *[Symbol.asyncIterator](): AsyncGenerator<Message<T>, void> {
    try {
      for await (const message of this.#messages) {
        if (message.type === 'rows') yield this.#decode(message);
        this.token = message.token;
      }
    } catch (error) {
      throw publicError(error);
    } finally {
      this.close();
    }
  }

  close(): void {
    this.#closing.abort();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.close();
  }

  #decode({ batch, column_meta, precision, source, token }: FeedRows): Message<T> {
    const columns = column_meta.map(([name, type, bytes]) => ({ name, type, bytes }));
    const aligned = new Uint8Array(Buffer.from(batch!, 'base64'));
    const rows = rowsOf(decodeBatch(aligned), { columns, precision }, this.#format);
    return { rows: rows as T[], source, token };
  }
}
