import { PostgresError, SqlState } from '../wire/errors.ts';
import type { Settings } from './settings.ts';

/** What a transaction needs from its session. */
export interface TransactionHost {
  current: Settings;
  warn(sqlState: SqlState, message: string): void;
  closePortals(): void;
}

/** The state at `begin` or at a savepoint. */
interface Mark {
  readonly name: string | undefined;
  readonly settings: Settings;
  readonly startedWrites: number;
  readonly finishedWrites: number;
}

const MAX_SAVEPOINTS = 1000;

/**
 * The transaction block of a session. Every write takes effect at once, so a block only tracks
 * errors, settings and portals, and refuses to pretend that it has undone a write.
 */
export class Transaction {
  /** As ReadyForQuery reports it: idle, in a block, or in a block that has failed. */
  status: 'I' | 'T' | 'E' = 'I';
  /** Set during a query string of several statements, which share local settings and cursors. */
  isImplicit = false;
  /** The session's writing statements so far. */
  startedWrites = 0;
  finishedWrites = 0;
  readonly #host: TransactionHost;
  /** That of `begin`, and then those of the savepoints. */
  readonly #marks: Mark[] = [];

  constructor(host: TransactionHost) {
    this.#host = host;
  }

  /** Whether a transaction outlasts the current statement. */
  get isOpen(): boolean {
    return this.status !== 'I' || this.isImplicit;
  }

  /** Ends a query string. A block that it has begun goes on. */
  endImplicit(): void {
    this.isImplicit = false;
    if (this.status === 'I') this.#host.current = this.#host.current.atEnd();
  }

  begin(): void {
    if (this.status !== 'I')
      return this.#host.warn(
        SqlState.activeSqlTransaction,
        'there is already a transaction in progress',
      );
    this.#mark(undefined, this.#host.current.atEnd());
    this.#host.current = this.#host.current.atBegin();
    this.status = 'T';
  }

  /** Records an error, which undoes the settings since the last savepoint. */
  fail(): void {
    if (this.status !== 'T') return;
    this.status = 'E';
    this.#host.current = this.#marks.at(-1)!.settings;
  }

  /** Ends the block, also if it throws. Returns the command tag: a failed block cannot commit. */
  end(wanted: 'COMMIT' | 'ROLLBACK'): string {
    const [first] = this.#marks.splice(0);
    if (first === undefined) {
      this.#host.warn(SqlState.noActiveSqlTransaction, 'there is no transaction in progress');
      this.#host.current = this.#host.current.atEnd();
      return wanted;
    }
    const tag = this.status === 'E' ? 'ROLLBACK' : wanted;
    this.status = 'I';
    this.#host.closePortals();
    if (tag === 'COMMIT') this.#host.current = this.#host.current.atEnd();
    else this.#returnTo(first);
    return tag;
  }

  savepoint(name: string): void {
    this.requireBlock('SAVEPOINT');
    if (this.#marks.length > MAX_SAVEPOINTS)
      throw new PostgresError(
        SqlState.programLimitExceeded,
        `a transaction may have ${MAX_SAVEPOINTS} savepoints: release some`,
      );
    this.#mark(name, this.#host.current);
  }

  release(name: string): void {
    this.#marks.length = this.#indexOf(name, 'RELEASE SAVEPOINT');
  }

  rollbackTo(name: string): void {
    this.#marks.length = this.#indexOf(name, 'ROLLBACK TO SAVEPOINT') + 1;
    this.status = 'T';
    this.#returnTo(this.#marks.at(-1)!);
  }

  /** Throws PostgresError outside a block. */
  requireBlock(command: string): void {
    if (this.status === 'I')
      throw new PostgresError(
        SqlState.noActiveSqlTransaction,
        `${command} can only be used in transaction blocks`,
      );
  }

  #mark(name: string | undefined, settings: Settings): void {
    const { startedWrites, finishedWrites } = this;
    this.#marks.push({ name, settings, startedWrites, finishedWrites });
  }

  #indexOf(name: string, command: string): number {
    this.requireBlock(command);
    const index = this.#marks.findLastIndex((mark) => mark.name === name);
    if (index >= 0) return index;
    throw new PostgresError(
      SqlState.invalidSavepointSpecification,
      `savepoint "${name}" does not exist`,
    );
  }

  #returnTo(mark: Mark): void {
    this.#host.current = mark.settings;
    const count = this.finishedWrites - mark.finishedWrites;
    if (count > 0)
      throw new PostgresError(
        SqlState.featureNotSupported,
        `cannot roll back: ${count === 1 ? 'the write stays' : `the ${count} writes stay`}, because TDnode carries out each statement at once`,
      );
    // An error here would hide the write's own error in most drivers.
    if (this.startedWrites > mark.startedWrites)
      this.#host.warn(
        SqlState.featureNotSupported,
        'whatever the failed write had already stored stays',
      );
  }
}
