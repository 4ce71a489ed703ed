/**
 * One connection of a TDengine 3 connector (Java, Node, Python, Go, Rust, Node-RED): statements, results that it fetches
 * block by block, and line protocol (docs/protocol/websocket.md).
 */
import { randomBytes } from 'node:crypto';
import {
  ErrorCode,
  TaosError,
  isStringType,
  sentenceOf,
  type Batch,
  type Clock,
  type Precision,
  loginAs,
} from '@tdnode/common';
import type { ResultColumn, Session, SqlConnection } from '@tdnode/rpc';
import { printName } from '@tdnode/sql';
import type { SqlService, WebSocketListener, WebSocketPeer } from '@tdnode/taosc';
import { LineParser, type TimeUnit } from '../line-protocol/line-parser.ts';
import { pointOfJson, pointOfLine } from '../opentsdb/put.ts';
import { addPoint } from '../points/add-point.ts';
import type { PointBatch } from '../points/point-batch.ts';
import type { InsertServices } from '../prepared/prepared-insert.ts';
import type { PointStore } from '../store/point-store.ts';
import {
  BinaryAction,
  fetchAnswer,
  readBinary,
  readText,
  statementOf,
  textAnswer,
  type BinaryMessage,
  type TextMessage,
} from './messages.ts';
import { PreparedStatements, type Members } from './prepared-statements.ts';
import { rawBlockOf, widthOf } from './raw-block.ts';

/** What a session works with. */
export interface SocketServices extends InsertServices {
  readonly sql: SqlService;
  readonly store: PointStore;
  readonly clock: Clock;
  readonly timezone: string;
}

/** The version that connectors ask for; they refuse servers below 3.3.2.0. */
const VERSION = '3.3.8.0';
/** Results that a connection may leave open. */
const MAX_RESULTS = 1000;
const precisions: readonly Precision[] = ['ms', 'us', 'ns'];
/** Option numbers of `options_connection`. */
const TIMEZONE_OPTION = 1;

interface OpenResult {
  readonly columns: readonly ResultColumn[];
  readonly batches: AsyncIterator<Batch>;
}

interface Login {
  readonly user: string;
  readonly password: string;
  db: string | undefined;
  timezone: string | undefined;
}

/** A connector's connection; see the head of this file. */
export class TaosSession implements WebSocketListener {
  readonly #peer: WebSocketPeer;
  readonly #services: SocketServices;
  readonly #abort = new AbortController();
  readonly #results = new Map<number, OpenResult>();
  readonly #connection: SqlConnection;
  readonly #statements: PreparedStatements;
  #login: Login | undefined;
  #lastResult = 0;
  /** Messages are answered one after the other, as they came. */
  #turn: Promise<void> = Promise.resolve();

  constructor(peer: WebSocketPeer, services: SocketServices) {
    this.#peer = peer;
    this.#services = services;
    const { mnode, vnodes } = services;
    this.#statements = new PreparedStatements({
      mnode,
      vnodes,
      session: () => this.#session(this.#requireLogin()),
      query: (sql) => this.#query(Buffer.from(sql)),
      free: (id) => this.#free(id),
    });
    this.#connection = { token: randomBytes(8).toString('hex'), program: 'websocket', pid: 0 };
  }

  message(data: string | Uint8Array): Promise<void> {
    this.#turn = this.#after(this.#turn, data);
    return this.#turn;
  }

  async #after(turn: Promise<void>, data: string | Uint8Array): Promise<void> {
    await turn;
    if (this.#abort.signal.aborted) return;
    if (typeof data === 'string') await this.#onText(data);
    else await this.#onBytes(data);
  }

  closed(): void {
    this.#abort.abort();
    for (const id of this.#results.keys()) this.#free(id);
  }

  async #onText(data: string): Promise<void> {
    const message = readText(data);
    if (message === undefined) {
      this.#peer.close(1007, 'expected a JSON object with an action');
      return;
    }
    const begun = this.#services.clock.monotonic();
    const answer = (more: Members): string =>
      textAnswer(message.action, message.requestId, this.#services.clock.monotonic() - begun, more);
    try {
      const more = await this.#act(message);
      if (more !== undefined) await this.#peer.send(answer(more));
    } catch (error) {
      await this.#peer.send(answer(failureOf(error)));
    }
  }

  /** Does what a text asks for; returns the members of its answer, undefined where there is none. */
  async #act({ action, args }: TextMessage): Promise<Members | undefined> {
    switch (action) {
      case 'version':
        return { version: VERSION };
      case 'conn':
        await this.#connect(args);
        return { version: VERSION };
      case 'check_server_status':
        return { status: 2, details: '' };
      default:
    }
    const login = await this.#stillLoggedIn();
    if (PreparedStatements.knows(action)) return this.#statements.act(action, args);
    switch (action) {
      case 'options_connection': {
        const options = Array.isArray(args['options']) ? (args['options'] as unknown[]) : [];
        for (const { option, value } of options as { option: unknown; value: unknown }[])
          if (option === TIMEZONE_OPTION)
            login.timezone = typeof value === 'string' ? value : undefined;
        return {};
      }
      case 'query':
        return this.#query(Buffer.from(textOf(args['sql'])));
      case 'free_result':
        this.#free(Number(args['id']));
        return undefined;
      case 'get_current_db':
        return { db: login.db ?? '' };
      case 'get_server_info':
        return { info: VERSION };
      case 'insert':
        return this.#insert(args, login);
      default:
        throw new TaosError(ErrorCode.COM_OPS_NOT_SUPPORT, undefined, {
          detail: `the action ${action} is not supported`,
        });
    }
  }

  async #connect(args: Members): Promise<void> {
    const text = (name: string): string | undefined => {
      const value = args[name];
      return typeof value === 'string' && value !== '' ? value : undefined;
    };
    const given = text('bearer_token') ?? text('password') ?? '';
    const { user, password } = loginAs(text('user') ?? '', given);
    await this.#peer.login(user, password);
    const login = { user, password, db: undefined, timezone: text('tz') };
    this.#login = login;
    const db = text('db');
    if (db !== undefined) await this.#query(Buffer.from(`use ${printName(db)}`));
  }

  #requireLogin(): Login {
    if (this.#login !== undefined) return this.#login;
    throw new TaosError(ErrorCode.RPC_AUTH_REQUIRED, undefined, { detail: 'send conn first' });
  }

  /** A connection ends with its token or password, not only when it is made anew. */
  async #stillLoggedIn(): Promise<Login> {
    const login = this.#requireLogin();
    await this.#peer.login(login.user, login.password);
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
      more = await this.#actOnBytes(message);
    } catch (error) {
      more = failureOf(error);
    }
    const elapsed = clock.monotonic() - begun;
    const name = binaryNames[message.action] ?? 'unknown';
    await this.#peer.send(textAnswer(name, message.requestId, elapsed, more));
  }

  async #actOnBytes(message: BinaryMessage): Promise<Members> {
    await this.#stillLoggedIn();
    switch (message.action) {
      case BinaryAction.query:
        return this.#query(statementOf(message.body));
      case BinaryAction.setTags:
      case BinaryAction.bind:
      case BinaryAction.bind2:
        return this.#statements.bind(message);
      default:
        throw new TaosError(ErrorCode.COM_OPS_NOT_SUPPORT, undefined, {
          detail: `the binary action ${message.action} is not supported`,
        });
    }
  }

  #session({ user, db, timezone }: Login): Session {
    return { user, db, timezone: timezone ?? this.#services.timezone };
  }

  async #query(sql: Uint8Array): Promise<Members> {
    const login = this.#requireLogin();
    const { timezone } = login;
    const answer = await this.#services.sql.execute(sql, {
      user: login.user,
      password: login.password,
      pathDb: login.db,
      ...(timezone === undefined ? {} : { timezone }),
      signal: this.#abort.signal,
      clientAddress: this.#peer.clientAddress,
      connection: this.#connection,
    });
    if (answer.kind === 'affected') {
      if (answer.db !== undefined) login.db = answer.db;
      return { is_update: true, affected_rows: answer.rows, id: 0, ...noFields };
    }
    if (this.#results.size >= MAX_RESULTS) this.#free(this.#results.keys().next().value!);
    const id = ++this.#lastResult;
    const { columns, batches, precision } = answer;
    this.#results.set(id, { columns, batches: iteratorOf(batches) });
    return {
      is_update: false,
      affected_rows: 0,
      id,
      fields_count: columns.length,
      fields_names: columns.map(({ name }) => name),
      fields_types: columns.map(({ type }) => type),
      fields_lengths: columns.map((column) =>
        isStringType(column.type) ? column.bytes : widthOf(column),
      ),
      precision: precisions.indexOf(precision),
      fields_precisions: columns.map(() => 0),
      fields_scales: columns.map(() => 0),
    };
  }

  async #fetch(message: BinaryMessage, begun: number): Promise<void> {
    const result = this.#results.get(message.resultId);
    const { clock } = this.#services;
    const answer = (what: Parameters<typeof fetchAnswer>[2]): Promise<void> =>
      this.#peer.send(fetchAnswer(message, clock.monotonic() - begun, what));
    if (result === undefined) {
      await answer({ code: 0xffff, message: 'result is nil' });
      return;
    }
    try {
      for (;;) {
        const next = await result.batches.next();
        if (next.done === true) {
          this.#results.delete(message.resultId);
          await answer({});
          return;
        }
        if (next.value.rows === 0) continue;
        await answer({ block: rawBlockOf(next.value, result.columns) });
        return;
      }
    } catch (error) {
      this.#results.delete(message.resultId);
      const { code, message: text } = failureOf(error);
      await answer({ code, message: text });
    }
  }

  /** A result that nobody fetches any more ends its query. */
  #free(id: number): void {
    const result = this.#results.get(id);
    this.#results.delete(id);
    void result?.batches.return?.().catch(() => undefined); // an error of what nobody reads concerns nobody
  }

  /** Line protocol, OpenTSDB's lines or its JSON into the database in use. */
  async #insert(args: Members, login: Login): Promise<Members> {
    const { store, clock } = this.#services;
    if (login.db === undefined) throw new TaosError(ErrorCode.TSC_DB_NOT_SELECTED);
    const data = Buffer.from(textOf(args['data']));
    const unit = unitOf(textOf(args['precision']));
    const read = readerOf(Number(args['protocol']), data, unit, clock.now());
    const { rows, refusals } = await store.write(login.db, read, this.#session(login));
    const [first] = refusals;
    if (first !== undefined)
      throw new TaosError(ErrorCode.TSC_INVALID_OPERATION, undefined, {
        detail: `${rows} points are stored, ${refusals.length} refused: line ${first.line}: ${first.reason}`,
      });
    return { affected_rows: rows };
  }
}

function textOf(value: unknown): string {
  return typeof value === 'string' ? value : '';
}

/** What answers to binary messages call their actions. */
const binaryNames: Readonly<Record<number, string>> = {
  [BinaryAction.setTags]: 'set_tags',
  [BinaryAction.bind]: 'bind',
  [BinaryAction.query]: 'binary_query',
  [BinaryAction.bind2]: 'stmt2_bind',
};

const noFields = {
  fields_count: 0,
  fields_names: null,
  fields_types: null,
  fields_lengths: null,
  precision: 0,
  fields_precisions: null,
  fields_scales: null,
};

function iteratorOf(batches: AsyncIterable<Batch> | Iterable<Batch>): AsyncIterator<Batch> {
  if (Symbol.asyncIterator in batches) return batches[Symbol.asyncIterator]();
  return (async function* () {
    yield* batches;
  })();
}

function failureOf(error: unknown): { readonly code: number; readonly message: string } {
  const code = error instanceof TaosError ? error.code : ErrorCode.TSC_APP_ERROR;
  if (!(error instanceof TaosError)) return { code, message: sentenceOf(error) };
  const { message, detail } = error;
  return { code, message: detail === undefined ? message : `${message}: ${detail}` };
}

/** Spellings of the precision of line protocol; without one it is nanoseconds. */
function unitOf(text: string): TimeUnit {
  const units: Readonly<Record<string, TimeUnit>> = {
    u: 'us',
    us: 'us',
    ms: 'ms',
    s: 's',
    m: 'm',
    h: 'h',
  };
  return units[text] ?? 'ns';
}

/** 1: line protocol, 2: `put` lines without the word, 3: JSON of OpenTSDB. */
function readerOf(
  protocol: number,
  data: Buffer,
  unit: TimeUnit,
  nowMs: number,
): (batch: PointBatch) => void {
  if (protocol === 1) return (batch) => new LineParser().parse(data, unit, nowMs, batch);
  const points =
    protocol === 2
      ? data
          .toString()
          .split('\n')
          .map((line) => (line.trim() === '' ? undefined : pointOfLine(`put ${line}`)))
      : ([JSON.parse(data.toString())].flat() as unknown[]).map(pointOfJson);
  return (batch) =>
    points.forEach((point, i) => {
      if (typeof point === 'string') batch.refuse(i + 1, point);
      else if (point !== undefined) addPoint(batch, point, i + 1);
    });
}
