import { StopController, TaosError, postgresTypes, type Claim } from '@tdnode/common';
import { OPEN_TYPE, splitStatements, type StatementText } from '@tdnode/sql';
import { inSlices } from '../insert/steps.ts';
import { Portal, SYNTAX_BYTES, parameterTypesOf, type ParsedStatement } from '../session/portal.ts';
import type { Session } from '../session/session.ts';
import { prepare } from '../statements/prepare.ts';
import type { ResultShape } from '../statements/statement.ts';
import { declaredType } from '../types/parameters.ts';
import { PostgresError, SqlState, protocolViolation } from '../wire/errors.ts';
import type { MessageBody } from '../wire/message-body.ts';
import { decodeBinding, needsTypes, readBinding, type Binding } from './bind-message.ts';
import type { Channel } from './channel.ts';
import type { Executor } from './executor.ts';
import { signatureOf, writeDescription } from './result-messages.ts';

/** The upper limit of maxSQLLength, here for all statements of a message together. */
const MAX_TEXT_LENGTH = 1024 * 1024;
/** A Bind message cannot have more. */
const MAX_PARAMETERS = 65_535;
/** The memory of one item of `splitStatements`. */
const PART_BYTES = 128;
/** Further statements of a query string are parsed twice, since short ones take far more than `SYNTAX_BYTES`. */
const MAX_KEPT_STATEMENTS = 256;

/** Handles the messages of the simple and the extended query protocol. Errors are the caller's. */
export class QueryMessages {
  readonly #session: Session;
  readonly #channel: Channel;
  readonly #executor: Executor;
  /** The syntax of the current message. */
  readonly #queryText: Claim;
  /** The statement that the position of an error refers to. */
  #subject: Pick<ParsedStatement, 'source' | 'start'> | undefined;

  constructor(session: Session, channel: Channel, executor: Executor) {
    this.#session = session;
    this.#channel = channel;
    this.#executor = executor;
    this.#queryText = session.account.claim();
  }

  /** Where the error of the last message is in the client's text: in characters, from 1. */
  positionOf(error: unknown): number | undefined {
    if (
      !(error instanceof TaosError) ||
      error.position === undefined ||
      this.#subject === undefined
    )
      return undefined;
    const { source, start } = this.#subject;
    return source.slice(0, start + error.position).replaceAll(/[\udc00-\udfff]/g, '').length + 1;
  }

  /** Forgets the last statement's text. */
  release(): void {
    this.#subject = undefined;
    this.#queryText.set(0);
  }

  async query(body: MessageBody): Promise<void> {
    const { statements, transaction, account } = this.#session;
    const source = readText(body);
    body.end();
    statements.close('');
    await this.#queryText.wait(source.length * SYNTAX_BYTES);
    const parts = splitStatements(source);
    if (parts.length > 1)
      await this.#queryText.wait(this.#queryText.bytes + parts.length * PART_BYTES);
    if (parts.length === 0) this.#channel.out.begin('I').end();
    for (const { parameterCount } of parts)
      if (parameterCount > 0) throw noParameter(parameterCount);
    // All are parsed before the first runs, since a stray `;` may have cut the condition of a delete.
    const kept: ParsedStatement[] = [];
    for (const part of parts) {
      if (kept.length > 0 && account.isDue()) await account.pause();
      const statement = await this.#prepare(source, part, []);
      if (kept.length < MAX_KEPT_STATEMENTS) kept.push(statement);
    }
    transaction.isImplicit = parts.length > 1;
    try {
      for (const [i, part] of parts.entries()) {
        if (i > 0 && account.isDue()) await account.pause();
        await this.#runSimple(kept[i] ?? (await this.#prepare(source, part, [])));
      }
    } finally {
      transaction.endImplicit();
    }
  }

  async parse(body: MessageBody): Promise<void> {
    const { statements } = this.#session;
    const name = body.string();
    if (name === '') statements.close(name);
    const source = readText(body);
    const oids = body.list(() => declaredType(body.int32() >>> 0));
    body.end();
    const [part, second] = splitStatements(source);
    if (second !== undefined)
      throw new PostgresError(
        SqlState.syntaxError,
        'cannot insert multiple commands into a prepared statement',
      );
    const count = part?.parameterCount ?? 0;
    if (count > MAX_PARAMETERS) throw noParameter(count);
    while (oids.length < count) oids.push(OPEN_TYPE);
    const bytes = source.length * SYNTAX_BYTES + oids.length * 16;
    await this.#queryText.wait(bytes);
    const statement = await this.#prepare(source, part, oids);
    this.#session.requireUsable(statement.prepared);
    this.#queryText.set(0);
    statements.add(name, bytes, () => statement);
    this.#channel.out.begin('1').end();
  }

  bind(body: MessageBody): Promise<void> | void {
    const name = body.string();
    const statement = this.#session.statements.get(body.string());
    this.#session.requireUsable(statement.prepared);
    const binding = readBinding(body, statement);
    if (!needsTypes(binding, statement)) return this.#addPortal(name, statement, binding);
    return this.#infer(statement).then(() => this.#addPortal(name, statement, binding));
  }

  describe(body: MessageBody): Promise<void> {
    const { isPortal, name } = readTarget(body);
    return isPortal ? this.#describePortal(name) : this.#describeStatement(name);
  }

  execute(body: MessageBody): Promise<void> {
    const { name, limit } = readExecute(body);
    return this.#executor.execute(this.#portal(name), limit, 'never');
  }

  close(body: MessageBody): void {
    const { isPortal, name } = readTarget(body);
    (isPortal ? this.#session.portals : this.#session.statements).close(name);
    this.#channel.out.begin('3').end();
  }

  async #prepare(
    source: string,
    part: StatementText | undefined,
    declaredOids: readonly number[],
  ): Promise<ParsedStatement> {
    const session = this.#session;
    const start = part?.start ?? 0;
    this.#subject = { source, start };
    const prepared =
      part && (await inSlices(prepare(part, session), session.account, this.#channel.closed));
    return { prepared, source, start, declaredOids, described: undefined };
  }

  async #runSimple(statement: ParsedStatement): Promise<void> {
    const { portals } = this.#session;
    this.#subject = statement;
    const portal = portals.add('', 0, () => new Portal(statement, [], []));
    try {
      await this.#executor.execute(portal, Infinity, 'ifRows');
    } finally {
      portals.close('');
    }
    if (this.#channel.isFull) await this.#channel.flush();
  }

  #addPortal(name: string, statement: ParsedStatement, binding: Binding): void {
    const { parameters, bytes } = decodeBinding(binding, statement);
    const { resultFormats } = binding;
    // A named portal can keep its statement in memory after that is closed.
    const keptBytes = name === '' ? 0 : statement.source.length * SYNTAX_BYTES;
    this.#session.portals.add(
      name,
      bytes + resultFormats.length * 8 + keptBytes,
      () => new Portal(statement, parameters, resultFormats),
    );
    this.#channel.out.begin('2').end();
  }

  /** Returns the columns. The first call fixes the parameters' types, since the client encodes by them. */
  async #infer(statement: ParsedStatement): Promise<ResultShape | undefined> {
    this.#subject = statement;
    const types = parameterTypesOf(statement);
    const signal = new StopController();
    const shape = await this.#executor.supervise(signal, async () =>
      statement.prepared?.describe(types, signal),
    );
    statement.inferredOids ??= types.oids;
    return shape;
  }

  #portal(name: string): Portal {
    const portal = this.#session.portals.get(name);
    this.#subject = portal.statement;
    return portal;
  }

  async #describeStatement(name: string): Promise<void> {
    const statement = this.#session.statements.get(name);
    this.#session.requireUsable(statement.prepared);
    const shape = await this.#infer(statement);
    const oids = statement.inferredOids!;
    const { out } = this.#channel;
    out.begin('t').int16(oids.length);
    for (const oid of oids) out.int32(oid === OPEN_TYPE ? postgresTypes.text.oid : oid);
    out.end();
    writeDescription(out, shape, []);
    statement.described = signatureOf(shape);
  }

  /**
   * Nearly always, the portal's Execute follows, and its result has the columns without a second
   * planning. The client expects no answer before its next Flush or Sync, so this can wait.
   */
  async #describePortal(name: string): Promise<void> {
    const portal = this.#portal(name);
    const channel = this.#channel;
    const next = channel.peek() ?? (await channel.wait());
    const execute = next.type === 'E' ? readExecute(next.body.copy()) : undefined;
    if (execute?.name === name) {
      channel.take();
      return this.#executor.execute(portal, execute.limit, 'always');
    }
    this.#session.requireUsable(portal.statement.prepared);
    this.#executor.describe(portal, await this.#executor.supervise(portal, () => portal.shape()));
  }
}

function noParameter(number: number): PostgresError {
  return new PostgresError(SqlState.undefinedParameter, `there is no parameter $${number}`);
}

function readText(body: MessageBody): string {
  const text = body.string();
  if (text.length <= MAX_TEXT_LENGTH) return text;
  throw new PostgresError(
    SqlState.programLimitExceeded,
    `the query has ${text.length} characters, ${MAX_TEXT_LENGTH} are allowed`,
  );
}

function readTarget(body: MessageBody): { isPortal: boolean; name: string } {
  const kind = String.fromCharCode(body.byte());
  if (kind !== 'P' && kind !== 'S')
    throw protocolViolation(`expected P for a portal or S for a statement, found "${kind}"`);
  const name = body.string();
  body.end();
  return { isPortal: kind === 'P', name };
}

function readExecute(body: MessageBody): { name: string; limit: number } {
  const name = body.string();
  const limit = body.int32();
  body.end();
  return { name, limit: limit > 0 ? limit : Infinity };
}
