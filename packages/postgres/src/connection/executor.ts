import {
  ErrorCode,
  TaosError,
  asCancelRequest,
  timeZone,
  type StopController,
} from '@tdnode/common';
import type { Portal } from '../session/portal.ts';
import type { Session } from '../session/session.ts';
import { durationMs } from '../session/setting-table.ts';
import type { Outcome, ResultShape } from '../statements/statement.ts';
import { ValueEncoder, requireIntervalStyle } from '../types/value-encoder.ts';
import { PostgresError, SqlState, StaleShapeError } from '../wire/errors.ts';
import type { Channel } from './channel.ts';
import { receiveCopy, sendCopy } from './copy-messages.ts';
import { formatsOf, signatureOf, writeDescription, writeRows } from './result-messages.ts';

/** When an execution describes its result first. Without rows, `always` sends NoData. */
export type Describing = 'never' | 'ifRows' | 'always';

/** Runs a session's portals, one at a time, and sends their results. */
export class Executor {
  readonly #session: Session;
  readonly #channel: Channel;
  readonly #recheckLogin: () => Promise<void> | undefined;
  #running: StopController | undefined;
  /** Why the current query must stop. It also applies to its statements that have not started. */
  #stopReason: Error | undefined;

  constructor(session: Session, channel: Channel, recheckLogin: () => Promise<void> | undefined) {
    this.#session = session;
    this.#channel = channel;
    this.#recheckLogin = recheckLogin;
  }

  /** Stops all work until `endQuery`. */
  stop(reason: Error): void {
    this.#stopReason = reason;
    this.#running?.abort(reason);
  }

  /** Forgets a `stop`, at ReadyForQuery. */
  endQuery(): void {
    this.#stopReason = undefined;
  }

  /** Runs work that `stop` and `statement_timeout` end through `signal`. An error also aborts it. */
  async supervise<T>(signal: StopController, work: () => Promise<T>): Promise<T> {
    const timeoutMs = durationMs(this.#session.current.get('statement_timeout'));
    const timer =
      timeoutMs > 0
        ? setTimeout(() => signal.abort(canceled('statement timeout')), timeoutMs)
        : undefined;
    this.#running = signal;
    try {
      await this.#recheckLogin();
      if (this.#stopReason !== undefined) throw this.#stopReason;
      signal.throwIfAborted();
      return await work();
    } catch (error) {
      signal.abort(error as Error);
      // The coordinator takes every abort for a disconnect.
      throw error instanceof TaosError && error.code === ErrorCode.TSC_QUERY_CANCELLED
        ? signal.reason
        : error;
    } finally {
      clearTimeout(timer);
      this.#running = undefined;
    }
  }

  /** Sends a portal's columns, and remembers them. */
  describe(portal: Portal, shape: ResultShape | undefined): void {
    writeDescription(this.#channel.out, shape, portal.formats);
    portal.described = signatureOf(shape);
    portal.statement.described = portal.described;
  }

  /** Starts or continues a portal, and sends at most `limit` rows. */
  execute(portal: Portal, limit: number, describing: Describing): Promise<void> {
    this.#session.requireUsable(portal.statement.prepared);
    return this.supervise(portal, () => this.#execute(portal, limit, describing));
  }

  async #execute(portal: Portal, limit: number, describing: Describing): Promise<void> {
    const session = this.#session;
    const channel = this.#channel;
    const { prepared } = portal.statement;
    if (prepared === undefined) {
      if (describing === 'always') this.describe(portal, undefined);
      return void channel.out.begin('I').end();
    }
    if (portal.outcome !== undefined && portal.outcome.kind !== 'rows')
      throw new PostgresError(
        SqlState.objectNotInPrerequisiteState,
        'the portal has already been run',
      );
    if (portal.rows !== undefined) await portal.rows.checkRights?.();
    const isWrite = portal.outcome === undefined && prepared.isWrite;
    if (isWrite) session.startWrite();
    const outcome = portal.outcome ?? (await portal.start(session.account));
    if (isWrite && outcome.kind !== 'copyIn') session.transaction.finishedWrites++;

    const shape = outcome.kind === 'rows' ? outcome.result : undefined;
    if (describing === 'always' || (describing === 'ifRows' && shape !== undefined))
      this.describe(portal, shape);
    else {
      portal.described ??= portal.statement.described;
      if (portal.described !== undefined && portal.described !== signatureOf(shape))
        throw new StaleShapeError(isWrite);
    }

    const tag = await this.#transfer(portal, outcome, limit);
    if (outcome.kind === 'copyIn') session.transaction.finishedWrites++;
    if (tag === undefined) channel.out.begin('s').end();
    else channel.out.begin('C').string(tag).end();
  }

  /** Returns the command tag, or undefined if the portal is suspended at its limit. */
  async #transfer(portal: Portal, outcome: Outcome, limit: number): Promise<string | undefined> {
    switch (outcome.kind) {
      case 'done':
        return outcome.tag;
      case 'copyIn':
        return `COPY ${await receiveCopy(outcome, this.#channel, portal)}`;
      case 'copyOut':
        return `COPY ${await sendCopy(outcome, this.#channel, portal, this.#session.account)}`;
      case 'rows': {
        const rows = await this.#sendRows(portal, outcome.result, limit);
        if (rows === limit) return undefined;
        return typeof outcome.tag === 'function'
          ? outcome.tag(rows)
          : (outcome.tag ?? `SELECT ${rows}`);
      }
    }
  }

  async #sendRows(
    portal: Portal,
    { columns, precision }: ResultShape,
    limit: number,
  ): Promise<number> {
    const channel = this.#channel;
    const { account, current } = this.#session;
    const zone = timeZone(current.get('timezone'));
    const formats = formatsOf(portal.formats, columns.length, 'columns');
    columns.forEach((column, i) =>
      requireIntervalStyle(column, formats[i]!, current.get('intervalstyle')),
    );
    const encoders = columns.map(
      (column, i) => new ValueEncoder(column, precision, zone, formats[i]!),
    );
    let sent = 0;
    while (sent < limit) {
      const batch = await portal.rows!.next(limit - sent);
      if (batch === undefined) break;
      portal.throwIfAborted();
      writeRows(channel.out, batch, encoders);
      sent += batch.rows;
      if (!channel.isFull) continue;
      await channel.flush();
      if (account.isDue()) await account.pause();
    }
    return sent;
  }
}

/** PostgreSQL's error for a statement that was stopped. */
export function canceled(cause: 'user request' | 'statement timeout'): PostgresError {
  const message = `canceling statement due to ${cause}`;
  return asCancelRequest(new PostgresError(SqlState.queryCanceled, message));
}
