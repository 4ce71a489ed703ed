/**
 * One connection of a TDengine 3 connector (Java, Node, Python, Go, Rust, Node-RED): statements,
 * results that it fetches block by block, and line protocol
 * (docs/internals/protocols/websocket.md).
 */
import { randomBytes } from 'node:crypto';
import {
  ErrorCode,
  StopController,
  TaosError,
  timeZone,
  type Account,
  type Clock,
  type MissingHistory,
  type SqlDialect,
} from '@tdnode/common';
import type { SqlConnection } from '@tdnode/contracts';
import { refuseSubscribe, type WebSocketListener, type WebSocketPeer } from '@tdnode/http';
import { printName } from '@tdnode/sql';
import type { DataService } from '@tdnode/coordinator';
import type { BoundValue } from '@tdnode/sql';
import { logIn, recheckLogin, type Credentials } from './login.ts';
import {
  BinaryAction,
  SERVER_VERSION,
  blockResponse,
  binaryActionNames,
  failureOf,
  textFailureOf,
  fetchResponse,
  readBinary,
  readText,
  statementOf,
  textResponse,
  textOf,
  type BinaryMessage,
  type Failure,
  type Members,
  type TextMessage,
} from './messages.ts';
import { OpenResults } from './open-results.ts';
import { PreparedStatements } from './prepared-statements.ts';
import { fieldsOf, sizesOf } from './raw-block.ts';
import { RequestQueue } from './request-queue.ts';
import { pointsOfInsert } from './schemaless.ts';

/** The dependencies of a session. */
export interface SocketServices {
  readonly data: DataService;
  readonly clock: Clock;
}

/** Option numbers of `options_connection`. */
const TIMEZONE_OPTION = 1;

interface Login extends Credentials {
  db: string | undefined;
  timezone: string | undefined;
  /** From the URL; undefined: the user's, or else the server's for drivers. */
  readonly dialect: SqlDialect | undefined;
  readonly timeoutSeconds: number | undefined;
  readonly missingHistory: MissingHistory | undefined;
}

/** Handles the requests of one connection in order. */
export class TaosSession implements WebSocketListener {
  readonly #peer: WebSocketPeer;
  readonly #services: SocketServices;
  readonly #abort = new StopController();
  readonly #requests = new RequestQueue();
  readonly #results = new OpenResults();
  readonly #connection: SqlConnection;
  readonly #statements: PreparedStatements;
  #login: Login | undefined;
  /** Pays for open results and prepared statements. It belongs to the first user to log in. */
  #account: Account | undefined;

  readonly #failureOf = (error: unknown): Failure => failureOf(this.#peer.asExpected(error));

  constructor(peer: WebSocketPeer, services: SocketServices) {
    this.#peer = peer;
    this.#services = services;
    this.#statements = new PreparedStatements({
      data: services.data,
      account: () => this.#requireAccount(),
      login: () => this.#requireLogin(),
      dialect: () => services.data.dialectOf({ ...this.#requireLogin(), isDriver: true }),
      query: (sql, values) => this.#query(Buffer.from(sql), values),
      free: (id) => this.#results.free(id),
    });
    this.#connection = { token: randomBytes(8).toString('hex'), program: 'websocket', pid: 0 };
  }

  message(data: string | Uint8Array): Promise<void> {
    return this.#requests.add(() =>
      typeof data === 'string' ? this.#onText(data) : this.#onBytes(data),
    );
  }

  closed(): void {
    this.#requests.close();
    this.#abort.abort(new TaosError(ErrorCode.TSC_QUERY_CANCELLED));
    this.#results.freeAll();
    this.#account?.close();
  }

  async #onText(data: string): Promise<void> {
    const message = readText(data);
    if (message === undefined) {
      this.#peer.close(1007, 'expected a JSON object with an action');
      return;
    }
    const begun = this.#services.clock.monotonic();
    const encodeResponse = (more: Members): string =>
      textResponse(
        message.action,
        message.requestId,
        this.#services.clock.monotonic() - begun,
        more,
      );
    try {
      const more = await this.#handleText(message, begun);
      if (more !== undefined) await this.#peer.send(encodeResponse(more));
    } catch (error) {
      await this.#peer.send(encodeResponse(textFailureOf(message, this.#peer.asExpected(error))));
    }
  }

  /** Handles a JSON request. Returns the members of its response, or undefined if it has none. */
  async #handleText(message: TextMessage, begun: number): Promise<Members | undefined> {
    const { action, args } = message;
    switch (action) {
      case 'version':
        return { version: SERVER_VERSION };
      case 'conn':
        await this.#connect(args);
        return { version: SERVER_VERSION };
      case 'check_server_status':
        return { status: 2, details: '' };
      // These have no response, so they must not fail, even without a valid login.
      case 'free_result':
        this.#results.free(Number(args['id']));
        return undefined;
      case 'close':
        this.#statements.close(Number(args['stmt_id']));
        return undefined;
      default:
    }
    const login = await this.#stillLoggedIn();
    if (PreparedStatements.handles(action)) return this.#statements.handle(message);
    switch (action) {
      case 'options_connection': {
        const options = Array.isArray(args['options']) ? (args['options'] as unknown[]) : [];
        for (const { option, value } of options as { option: unknown; value: unknown }[])
          if (option === TIMEZONE_OPTION)
            login.timezone = zoneName(value) ?? this.#peer.sqlParameters().zone?.name;
        return {};
      }
      case 'query':
        return this.#query(Buffer.from(textOf(args['sql'])));
      case 'fetch': {
        const id = Number(args['id']);
        const block = await this.#results.next(id);
        return {
          id,
          completed: block === undefined,
          ...(block === undefined ? { rows: 0, lengths: null } : sizesOf(block)),
        };
      }
      case 'fetch_block': {
        const id = Number(args['id']);
        const block = this.#results.current(id);
        await this.#peer.send(blockResponse(id, this.#services.clock.monotonic() - begun, block));
        return undefined;
      }
      case 'get_current_db':
        return { db: login.db ?? '' };
      case 'get_server_info':
        return { info: SERVER_VERSION };
      case 'insert':
        return this.#insert(args, login);
      default:
        throw new TaosError(ErrorCode.COM_OPS_NOT_SUPPORT, undefined, {
          detail: `the action ${action} is not supported`,
        });
    }
  }

  async #connect(args: Members): Promise<void> {
    const { user, password } = await logIn(this.#peer, args);
    const { dialect, zone, timeoutSeconds, missingHistory } = this.#peer.sqlParameters();
    const login = {
      user,
      password,
      db: undefined,
      timezone: zoneName(args['tz']) ?? zone?.name,
      dialect,
      timeoutSeconds,
      missingHistory,
    };
    this.#login = login;
    const db = textOf(args['db']);
    if (db !== '') await this.#query(Buffer.from(`use ${printName(db)}`));
  }

  #requireLogin(): Login {
    if (this.#login !== undefined) return this.#login;
    throw new TaosError(ErrorCode.RPC_AUTH_REQUIRED, undefined, { detail: 'send conn first' });
  }

  #requireAccount(): Account {
    this.#abort.throwIfAborted();
    return (this.#account ??= this.#services.data.openAccount(this.#requireLogin().user));
  }

  async #stillLoggedIn(): Promise<Login> {
    const login = this.#requireLogin();
    await recheckLogin(this.#peer, login);
    return login;
  }

  async #onBytes(data: Uint8Array): Promise<void> {
    const message = readBinary(data);
    if (message === undefined) {
      this.#peer.close(1007, 'a binary message needs a header of 26 bytes');
      return;
    }
    const { clock } = this.#services;
    const begun = clock.monotonic();
    if (message.action === BinaryAction.fetch) {
      await this.#fetch(message, begun);
      return;
    }
    let more: Members;
    try {
      more = await this.#handleBinary(message);
    } catch (error) {
      const isBind = PreparedStatements.binds(message.action);
      more = { ...this.#failureOf(error), ...(isBind ? { stmt_id: message.resultId } : {}) };
    }
    const elapsed = clock.monotonic() - begun;
    const name = binaryActionNames[message.action] ?? 'unknown';
    await this.#peer.send(textResponse(name, message.requestId, elapsed, more));
  }

  async #handleBinary(message: BinaryMessage): Promise<Members> {
    await this.#stillLoggedIn();
    if (message.action === BinaryAction.query) return this.#query(statementOf(message.body));
    if (PreparedStatements.binds(message.action)) return this.#statements.bind(message);
    throw new TaosError(ErrorCode.COM_OPS_NOT_SUPPORT, undefined, {
      detail: `the binary action ${message.action} is not supported`,
    });
  }

  async #query(sql: Uint8Array, values?: readonly BoundValue[]): Promise<Members> {
    const login = this.#requireLogin();
    const { timezone } = login;
    this.#peer.recordSql?.(login.user, sql);
    refuseSubscribe(sql); // connectors fetch a result to its end
    const result = await this.#services.data.execute(
      sql,
      {
        user: login.user,
        password: login.password,
        pathDb: login.db,
        dialect: login.dialect,
        isDriver: true,
        timeoutSeconds: login.timeoutSeconds,
        missingHistory: login.missingHistory,
        ...(timezone === undefined ? {} : { timezone }),
        signal: this.#abort,
        clientAddress: this.#peer.clientAddress,
        connection: this.#connection,
        responseFormat: 3,
      },
      values,
    );
    const warned = result.warning === undefined ? undefined : { warning: result.warning };
    if (result.kind === 'affected') {
      if (result.db !== undefined) login.db = result.db;
      return { is_update: true, affected_rows: result.rows, id: 0, ...noFields, ...warned };
    }
    const id = this.#results.open(result, this.#requireAccount());
    const { columns, precision } = result;
    const members = { is_update: false, affected_rows: 0, id, ...fieldsOf(columns, precision) };
    return warned === undefined ? members : { ...members, ...warned };
  }

  async #fetch(message: BinaryMessage, begun: number): Promise<void> {
    const outcome = await this.#stillLoggedIn()
      .then(() => this.#results.take(message.resultId))
      .then((block) => (block === undefined ? {} : { block }), this.#failureOf);
    await this.#peer.send(
      fetchResponse(message, this.#services.clock.monotonic() - begun, outcome),
    );
  }

  /** Writes points into the database in use. */
  async #insert(args: Members, { user, db }: Login): Promise<Members> {
    const { data, clock } = this.#services;
    if (db === undefined) throw new TaosError(ErrorCode.TSC_DB_NOT_SELECTED);
    const { rows, refusals } = await data.writePoints(db, pointsOfInsert(args, clock.now()), {
      user,
    });
    const [first] = refusals;
    if (first !== undefined)
      throw new TaosError(ErrorCode.TSC_INVALID_OPERATION, undefined, {
        detail: `${rows} points are stored, ${refusals.length} refused: line ${first.line}: ${first.reason}`,
      });
    return { affected_rows: rows };
  }
}

const noFields = {
  fields_count: 0,
  fields_names: null,
  fields_types: null,
  fields_lengths: null,
  precision: 0,
  fields_precisions: null,
  fields_scales: null,
};

/** The time zone that a message names, if any. Throws 512 for an unknown one. */
function zoneName(value: unknown): string | undefined {
  return typeof value === 'string' && value !== '' ? timeZone(value).name : undefined;
}
