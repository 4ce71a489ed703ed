import type { Duplex } from 'node:stream';
import { ErrorCode, TaosError, describeUnexpected, type Logger } from '@tdnode/common';
import type { RunningWork } from '@tdnode/coordinator';
import { Session, type Login } from '../session/session.ts';
import { SETTINGS, durationMs } from '../session/setting-table.ts';
import type { Settings } from '../session/settings.ts';
import { PostgresError, SqlState, errorFields, protocolViolation } from '../wire/errors.ts';
import type { Message } from '../wire/message-reader.ts';
import { Channel } from './channel.ts';
import { Executor, canceled } from './executor.ts';
import { QueryMessages } from './query-messages.ts';

/** The result of a login, and the dependencies of its session. */
export interface ConnectionOptions extends Login {
  /** What the client has sent after its login. */
  readonly unread: Buffer;
  /** The coordinator's list of connections. */
  readonly work: RunningWork;
  /** Called before each statement. A refusal ends the session, and any other error the statement. */
  readonly recheckLogin?: () => Promise<void> | undefined;
  readonly logger: Logger;
}

/** The types of the messages that a client may send after its login. */
const MESSAGE_TYPES = 'QPBDECHSFXdcf';
/** The time slice is checked after this many messages without a wait, which spares short queries. */
const UNCHECKED_MESSAGES = 8;
const SHUTDOWN = 'the server is shutting down';

/** Serves one client from AuthenticationOk on. It handles its messages strictly in order. */
export class Connection {
  readonly #options: ConnectionOptions;
  readonly #session: Session;
  readonly #channel: Channel;
  readonly #executor: Executor;
  readonly #queries: QueryMessages;
  /** The settings of which the client has been told. */
  #reported: Settings | undefined;
  /** After an error in the extended protocol, messages are ignored until Sync. */
  #isSkipping = false;
  #isWorking = true;
  #isEnding = false;

  constructor(socket: Duplex, options: ConnectionOptions) {
    this.#options = options;
    this.#session = new Session(options, {
      onWarning: (warning) => this.#channel.out.error('WARNING', warning),
      onBug: (error) => this.#logIfBug(error),
    });
    const channel = new Channel(
      socket,
      options.unread,
      this.#session.account,
      options.service.scratch,
    );
    this.#channel = channel;
    this.#executor = new Executor(this.#session, channel, () =>
      options.recheckLogin?.()?.catch((error: Error) => {
        if (!(error instanceof TaosError && error.code === ErrorCode.RPC_AUTH_FAILURE)) throw error;
        channel.close(error);
      }),
    );
    this.#queries = new QueryMessages(this.#session, channel, this.#executor);
    channel.closed.addEventListener('abort', () =>
      this.#executor.stop(channel.closed.reason as Error),
    );
    void this.#run();
  }

  /** Whether closing it would interrupt neither a statement nor a transaction. */
  get isIdle(): boolean {
    return !this.#isWorking && this.#session.transaction.status === 'I';
  }

  /** Closes the connection to make room for that of another host. */
  evict(): void {
    this.#terminate(
      'the port is full, and this host has the most sessions',
      SqlState.tooManyConnections,
    );
  }

  /** Stops the running statement, if there is one. */
  cancel(): void {
    if (this.#isWorking) this.#executor.stop(canceled('user request'));
  }

  /** Closes the connection once its running query has finished. */
  end(): void {
    this.#isEnding = true;
    if (!this.#isWorking) this.#terminate(SHUTDOWN);
  }

  async #run(): Promise<void> {
    const { work, user, clientAddress: address, key } = this.#options;
    const client = { user, address, ...this.#session.connection };
    const detach = work.attach(client, () => this.#terminate('of kill connection'));
    try {
      await this.#session.start();
      this.#reportSettings();
      this.#channel.out.begin('K').int32(key.pid).int32(key.secret).end();
      await this.#ready();
      await this.#serve();
    } catch (error) {
      this.#logIfBug(error);
      this.#channel.close(error as Error);
    } finally {
      this.#isWorking = false;
      this.#session.close();
      detach();
    }
  }

  /** Rejects when the connection ends. */
  async #serve(): Promise<never> {
    const channel = this.#channel;
    const { account } = this.#session;
    for (let streak = 0; ; streak++) {
      let message = channel.peek();
      if (message === undefined) {
        message = await this.#idle();
        streak = 0;
      }
      channel.take();
      const { type } = message;
      if (!MESSAGE_TYPES.includes(type))
        throw protocolViolation(`invalid message type ${type.charCodeAt(0)}`);
      if (type === 'S' || type === 'X') this.#isSkipping = false;
      if (streak >= UNCHECKED_MESSAGES && account.isDue()) await account.pause();
      if (this.#isSkipping) continue;
      const endsQuery = type === 'S' || type === 'Q' || type === 'F';
      try {
        const pending = this.#handle(message);
        if (pending !== undefined) await pending;
      } catch (error) {
        this.#report(error);
        this.#isSkipping = !endsQuery;
      }
      this.#queries.release();
      if (endsQuery) await this.#ready();
      else if (type === 'H' || this.#isSkipping || channel.isFull) await channel.flush();
    }
  }

  #handle({ type, body }: Message): Promise<void> | void {
    switch (type) {
      case 'Q':
        return this.#queries.query(body);
      case 'P':
        return this.#queries.parse(body);
      case 'B':
        return this.#queries.bind(body);
      case 'D':
        return this.#queries.describe(body);
      case 'E':
        return this.#queries.execute(body);
      case 'C':
        return this.#queries.close(body);
      case 'H':
      case 'S':
        return body.end();
      case 'F':
        throw new PostgresError(
          SqlState.featureNotSupported,
          'FunctionCall messages are not supported',
        );
      case 'X':
        return this.#channel.close();
      default: // the rest of a COPY that has failed
    }
  }

  /** Waits for the next message. */
  async #idle(): Promise<Message> {
    this.#isWorking = false;
    if (this.#isEnding) this.end();
    const { current, transaction } = this.#session;
    const [setting, sqlState] =
      transaction.status === 'I'
        ? ['idle_session_timeout', SqlState.idleSessionTimeout]
        : ['idle_in_transaction_session_timeout', SqlState.idleInTransactionSessionTimeout];
    const ms = durationMs(current.get(setting));
    const timer =
      ms > 0 ? setTimeout(() => this.#terminate(`of ${setting}`, sqlState), ms) : undefined;
    try {
      return await this.#channel.wait();
    } finally {
      clearTimeout(timer);
      this.#isWorking = true;
    }
  }

  async #ready(): Promise<void> {
    const { status } = this.#session.transaction;
    if (status === 'I') this.#session.closePortals();
    this.#reportSettings();
    this.#channel.out.begin('Z').byte(status.charCodeAt(0)).end();
    await this.#channel.flush();
    this.#executor.endQuery();
    if (this.#isEnding) this.#terminate(SHUTDOWN);
  }

  #reportSettings(): void {
    const { current } = this.#session;
    if (current === this.#reported) return;
    for (const [key, { name, isReported }] of SETTINGS)
      if (isReported && current.get(key) !== this.#reported?.get(key))
        this.#channel.out.begin('S').string(name).string(current.get(key)).end();
    this.#reported = current;
    const { work, user, clientAddress: address } = this.#options;
    work.recordActivity({ user, address, ...this.#session.connection });
  }

  #report(error: unknown): void {
    this.#logIfBug(error);
    this.#session.transaction.fail();
    this.#channel.out.error('ERROR', {
      ...errorFields(error),
      position: this.#queries.positionOf(error),
    });
  }

  #terminate(because: string, sqlState: SqlState = SqlState.adminShutdown): void {
    this.#channel.close(new PostgresError(sqlState, `terminating connection because ${because}`));
  }

  #logIfBug(error: unknown): void {
    if (error instanceof TaosError) return;
    const { logger, clientAddress } = this.#options;
    logger.error(
      'HTP',
      `the PostgreSQL session of ${clientAddress} failed: ${describeUnexpected(error)}`,
    );
  }
}
