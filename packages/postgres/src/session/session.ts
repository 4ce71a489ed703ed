import {
  POSTGRES_DIALECT,
  parseMissingHistory,
  ROOT_USER,
  type Account,
  type StopSignal,
} from '@tdnode/common';
import type { SqlConnection } from '@tdnode/contracts';
import type { DataService, RequestContext } from '@tdnode/coordinator';
import type { PreparedStatement, StatementHost } from '../statements/statement.ts';
import { detached } from '../statements/words.ts';
import { PostgresError, SqlState, type ErrorFields } from '../wire/errors.ts';
import type { ParsedStatement, Portal } from './portal.ts';
import { Registry } from './registry.ts';
import { databaseOfPath, pathItem } from './search-path.ts';
import { SETTINGS, domainOf, settingValue } from './setting-table.ts';
import { Settings, isTransactionMode } from './settings.ts';
import { startupSettings } from './startup-settings.ts';
import { Transaction, type TransactionHost } from './transaction.ts';
import { serverZoneSetting } from './zone-setting.ts';

/** A client that has logged in. */
export interface Login {
  readonly service: DataService;
  readonly user: string;
  readonly password: string;
  readonly database: string | undefined;
  readonly startupParameters: ReadonlyMap<string, string>;
  /** `ip:port` */
  readonly clientAddress: string;
  /** What a cancel request must repeat. */
  readonly key: { readonly pid: number; readonly secret: number };
}

/** Where a session reports what is not the result of a statement. */
export interface SessionEvents {
  onWarning(warning: ErrorFields): void;
  readonly onBug: (error: unknown) => void;
}

const MAX_STATEMENTS = 10_000;
/** Each may hold a running query. */
const MAX_PORTALS = 100;
/** They can be on the search path, but the mnode does not have them. */
const SYSTEM_DATABASES = ['information_schema', 'performance_schema'];

/** The state of one client: settings, transaction, prepared statements and portals. */
export class Session implements StatementHost, TransactionHost {
  readonly service: DataService;
  readonly account: Account;
  readonly transaction = new Transaction(this);
  readonly statements: Registry<ParsedStatement>;
  readonly portals: Registry<Portal>;
  current = new Settings(new Map());
  readonly #login: Login;
  readonly #events: SessionEvents;
  readonly #token: string;
  /** What has been derived from one instance of `current`. */
  #derived:
    | { from: Settings; database: string | undefined; all: Map<string, string> | undefined }
    | undefined;

  /** The caller must call `close`. */
  constructor(login: Login, events: SessionEvents) {
    this.#login = login;
    this.#events = events;
    this.#token = `postgres-${login.key.pid}`;
    this.service = login.service;
    this.account = login.service.openAccount(login.user);
    this.statements = new Registry(
      {
        noun: 'prepared statement',
        maxCount: MAX_STATEMENTS,
        missing: SqlState.invalidSqlStatementName,
        duplicate: SqlState.duplicatePreparedStatement,
      },
      this.account,
    );
    this.portals = new Registry<Portal>(
      {
        noun: 'portal',
        maxCount: MAX_PORTALS,
        missing: SqlState.invalidCursorName,
        duplicate: SqlState.duplicateCursor,
        close: (portal) => void portal.close()?.catch(events.onBug),
      },
      this.account,
    );
  }

  /** Applies the startup parameters. Rejects with TaosError. */
  async start(): Promise<void> {
    const { user, clientAddress, startupParameters } = this.#login;
    const { timezone } = this.service.greet({ user, clientAddress, connection: this.connection });
    const initial = new Map([
      ['timezone', serverZoneSetting(timezone)],
      ['session_authorization', user],
      ['is_superuser', user === ROOT_USER ? 'on' : 'off'],
      ...startupSettings(startupParameters),
    ]);
    this.current = new Settings(initial);
    await this.#checkPath(this.current.get('search_path'));
  }

  /** The session as `show connections` lists it. */
  get connection(): SqlConnection {
    const program = this.current.get('application_name') || 'postgres';
    return { token: this.#token, program, pid: 0 };
  }

  get user(): string {
    return this.#login.user;
  }

  get pid(): number {
    return this.#login.key.pid;
  }

  get database(): string | undefined {
    return this.#derive().database;
  }

  set database(name: string | undefined) {
    this.current = this.current.with('search_path', pathItem(name ?? 'public'));
  }

  /** It has no timeout, which would also count the time for which a portal waits for its client. */
  context(signal: StopSignal): RequestContext {
    const { user, password, clientAddress } = this.#login;
    const { database: pathDb, connection } = this;
    const timezone = this.current.get('timezone');
    const chosen = this.current.get('missing_history');
    const missingHistory = chosen === 'user' ? undefined : parseMissingHistory(chosen);
    return {
      user,
      password,
      pathDb,
      timezone,
      dialect: POSTGRES_DIALECT,
      missingHistory,
      signal,
      clientAddress,
      connection,
    };
  }

  settings(): ReadonlyMap<string, string> {
    return (this.#derive().all ??= new Map(
      Array.from(SETTINGS.keys(), (key) => [key, this.current.get(key)]),
    ));
  }

  /** Rejects with TaosError. Outside a transaction, a local value ends at once. */
  async assign(key: string, text: string | undefined, isLocal: boolean): Promise<string> {
    const { caveats } = domainOf(key);
    const value =
      text === undefined ? this.current.initial(key) : detached(settingValue(key, text));
    if (key === 'search_path') await this.#checkPath(value);
    const endsWithTransaction = isLocal || isTransactionMode(key);
    if (endsWithTransaction && !this.transaction.isOpen) return value;
    this.current = this.current.with(key, value, endsWithTransaction);
    const caveat = caveats?.get(value);
    if (caveat !== undefined) this.warn(SqlState.warning, caveat);
    return value;
  }

  /** Rejects with TaosError unless the user can use the database that a search path selects. */
  async #checkPath(path: string): Promise<void> {
    const { user, database: connected } = this.#login;
    const database = databaseOfPath(path, connected);
    if (database === undefined || database === connected || SYSTEM_DATABASES.includes(database))
      return;
    await this.service.catalog(user).requireDatabase(database);
  }

  /** Throws PostgresError if the transaction has failed, and the statement does not end it. */
  requireUsable(statement: PreparedStatement | undefined): void {
    if (
      this.transaction.status === 'E' &&
      statement !== undefined &&
      statement.endsFailure !== true
    )
      throw new PostgresError(
        SqlState.inFailedSqlTransaction,
        'current transaction is aborted, commands ignored until end of transaction block',
      );
  }

  /** Records that a write starts. Throws PostgresError in a read-only transaction. */
  startWrite(): void {
    if (this.current.get('transaction_read_only') === 'on')
      throw new PostgresError(
        SqlState.readOnlySqlTransaction,
        'cannot write in a read-only transaction',
      );
    this.transaction.startedWrites++;
  }

  warn(sqlState: SqlState, message: string): void {
    if (this.current.get('client_min_messages') !== 'error')
      this.#events.onWarning({ sqlState, message });
  }

  /** Closes the portals that end with a transaction. */
  closePortals(): void {
    this.portals.closeAll((portal) => portal.isHeld);
  }

  close(): void {
    this.portals.closeAll();
    this.account.close();
  }

  #derive(): { database: string | undefined; all: Map<string, string> | undefined } {
    if (this.#derived?.from !== this.current) {
      const database = databaseOfPath(this.current.get('search_path'), this.#login.database);
      this.#derived = { from: this.current, database, all: undefined };
    }
    return this.#derived;
  }
}
