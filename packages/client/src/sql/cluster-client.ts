import { ErrorCode, TaosError, type Clock, type SqlDialect } from '@tdnode/common';
import {
  NetworkError,
  type RowWrite,
  type RowsWritten,
  type SqlCallResult,
} from '@tdnode/contracts';
import type { ClientTls } from '@tdnode/rpc';
import { collectRows } from './collect-rows.ts';
import { SqlClient, type SqlSettings } from './sql-client.ts';

/** The seed nodes, credentials and retry settings of a `ClusterClient`. */
export interface ClusterClientOptions {
  /** The `fqdn:serverPort` of the dnodes to use until `discover` is called. */
  readonly endPoints: readonly string[];
  readonly user: string;
  readonly password: string;
  /** The program name that `show connections` lists. */
  readonly program: string;
  /** The dialect that the program's SQL is written for. */
  readonly dialect: SqlDialect;
  readonly clock: Clock;
  readonly tls?: ClientTls | undefined;
  /** How long a statement is retried. Defaults to 60 s. */
  readonly retryTimeoutMs?: number;
  /** Sleeps for `ms`. */
  readonly pause: (ms: number) => Promise<void>;
  /** Called the first time that a dnode is unreachable, if the client knows other dnodes. */
  readonly onUnreachable?: (endPoint: string, error: TaosError) => void;
}

/** Per-statement settings of a `ClusterClient`. */
export interface ClusterSettings extends SqlSettings {
  /**
   * The index in `endPoints` of the dnode to try first, modulo the number of dnodes. Defaults to
   * round-robin.
   */
  readonly dnodeIndex?: number;
  /** Overrides the client's setting. */
  readonly retryTimeoutMs?: number;
}

interface Member {
  readonly endPoint: string;
  readonly client: SqlClient;
  /** Until this time on the monotonic clock, the dnode is tried last. */
  unreachableUntil: number;
}

const RETRY_TIMEOUT_MS = 60_000;
/** Short, so that a tool started against an unreachable host fails quickly. */
const DISCOVERY_TIMEOUT_MS = 3_000;
/** How long an unreachable dnode is tried last. */
const UNREACHABLE_MS = 2_000;
const PAUSE_MS = 200;

/** Errors during a failover or move, after which the same statement may succeed. */
const TRANSIENT_CODES: ReadonlySet<number> = new Set([
  ErrorCode.RPC_NOT_READY,
  ErrorCode.RPC_REDIRECT,
  ErrorCode.RPC_NETWORK_UNAVAIL,
  ErrorCode.RPC_TOO_SLOW,
  ErrorCode.APP_NOT_READY,
  ErrorCode.MND_NOT_READY,
  ErrorCode.MND_VGROUP_NOT_READY,
  ErrorCode.VND_IS_BALANCING,
  ErrorCode.VND_IS_CLOSING,
  ErrorCode.VND_IS_FLOWCTRL,
  ErrorCode.VND_NOT_SYNCED,
  ErrorCode.SYN_NOT_ENABLED,
  ErrorCode.SYN_CONFIRM_EXPIRED,
]);

/**
 * Spreads a tool's statements and typed writes over the dnodes of a cluster, and retries them while
 * the cluster fails over. It starts from the given endpoints and discovers the others with
 * `show dnodes`.
 *
 * Any statement may be executed twice, so callers must send only idempotent ones: DDL with
 * `if not exists`, rows with explicit timestamps, and reads. A result stream is not retried once
 * its header has arrived.
 */
export class ClusterClient {
  readonly #options: ClusterClientOptions;
  #members: Member[];
  #nextIndex = 0;

  constructor(options: ClusterClientOptions) {
    this.#options = options;
    this.#members = options.endPoints.map((endPoint) => this.#member(endPoint));
  }

  /** The dnodes in use. */
  get endPoints(): readonly string[] {
    return this.#members.map(({ endPoint }) => endPoint);
  }

  /**
   * Lists the cluster's ready dnodes and switches to those that are reachable from here, if there
   * are any. Returns the endpoints of the unreachable ones.
   */
  async discover(): Promise<readonly string[]> {
    const answer = await this.execute('show dnodes', { retryTimeoutMs: DISCOVERY_TIMEOUT_MS });
    const { columns, rows } = await collectRows(answer);
    const at = columns.findIndex(({ name }) => name === 'end_point');
    const stateAt = columns.findIndex(({ name }) => name === 'status');
    const ready = rows.filter((row) => row[stateAt] === 'ready').map((row) => String(row[at]));
    const unreachable: string[] = [];
    const found: Member[] = [];
    for (const endPoint of ready) {
      const member =
        this.#members.find((known) => known.endPoint === endPoint) ?? this.#member(endPoint);
      const isReachable = await member.client.execute('select server_status()').then(
        () => true,
        () => false,
      );
      if (isReachable) found.push(member);
      else unreachable.push(endPoint);
    }
    if (found.length > 0) {
      const others = this.#members.filter((member) => !found.includes(member));
      this.#members = found;
      await Promise.all(others.map(({ client }) => client.close()));
    }
    return unreachable;
  }

  /** Runs an idempotent statement, retrying transient errors for `retryTimeoutMs`. */
  execute(sql: string | Uint8Array, settings: ClusterSettings = {}): Promise<SqlCallResult> {
    return this.#retry(settings, (client) => client.execute(sql, settings));
  }

  /** Writes typed rows, which may be sent twice, retrying transient errors for `retryTimeoutMs`. */
  writeRows(write: RowWrite, settings: ClusterSettings = {}): Promise<RowsWritten> {
    return this.#retry(settings, (client) => client.writeRows(write, settings.signal));
  }

  async #retry<T>(settings: ClusterSettings, call: (client: SqlClient) => Promise<T>): Promise<T> {
    const { clock, pause } = this.#options;
    const usual = this.#options.retryTimeoutMs ?? RETRY_TIMEOUT_MS;
    const { dnodeIndex = this.#nextIndex++, retryTimeoutMs = usual } = settings;
    const end = clock.monotonic() + retryTimeoutMs;
    for (;;) {
      let failure: TaosError | undefined;
      for (const member of this.#inOrder(dnodeIndex)) {
        try {
          return await call(member.client);
        } catch (error) {
          failure = this.#requireTransient(member, error);
          if (settings.signal?.aborted === true) throw failure;
        }
      }
      if (failure === undefined || clock.monotonic() >= end) throw failure ?? noDnode();
      await pause(PAUSE_MS);
    }
  }

  /** Closes all connections. */
  async close(): Promise<void> {
    await Promise.all(this.#members.map(({ client }) => client.close()));
  }

  #member(endPoint: string): Member {
    const { user, password, tls, program, dialect } = this.#options;
    const client = new SqlClient({ endPoint, user, password, tls, program, dialect });
    return { endPoint, client, unreachableUntil: 0 };
  }

  /** Returns the dnodes in round-robin order, with the unreachable ones last. */
  #inOrder(dnodeIndex: number): readonly Member[] {
    const members = this.#members;
    if (members.length === 1) return members;
    const first = dnodeIndex % members.length;
    const rotated = [...members.slice(first), ...members.slice(0, first)];
    const now = this.#options.clock.monotonic();
    return rotated.sort(
      (a, b) => Number(a.unreachableUntil > now) - Number(b.unreachableUntil > now),
    );
  }

  /**
   * Returns `error` if it is transient, after marking the dnode unreachable if it is a network
   * error. Throws `error` otherwise.
   */
  #requireTransient(member: Member, error: unknown): TaosError {
    if (!(error instanceof TaosError) || !TRANSIENT_CODES.has(error.code)) throw error;
    if (error instanceof NetworkError) {
      const now = this.#options.clock.monotonic();
      const isFirstFailure = member.unreachableUntil === 0 && this.#members.length > 1;
      if (isFirstFailure) this.#options.onUnreachable?.(member.endPoint, error);
      member.unreachableUntil = now + UNREACHABLE_MS;
    }
    return error;
  }
}

function noDnode(): TaosError {
  return new TaosError(ErrorCode.RPC_NETWORK_UNAVAIL, undefined, { detail: 'no dnode is known' });
}
