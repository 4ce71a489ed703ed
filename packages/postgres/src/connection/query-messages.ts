import { StopController, TaosError, postgresTypes, type Claim } from '@tdnode/common';
import { splitStatements, type Parameter } from '@tdnode/sql';
import { Portal, SYNTAX_BYTES, parameterBytes, type ParsedStatement } from '../session/portal.ts';
import type { Session } from '../session/session.ts';
import { prepare } from '../statements/prepare.ts';
import { decodeParameter, isUntyped, parameterType } from '../types/parameters.ts';
import type { Format } from '../types/value-encoder.ts';
import { PostgresError, SqlState, protocolViolation } from '../wire/errors.ts';
import type { MessageBody } from '../wire/message-body.ts';
import type { Channel } from './channel.ts';
import type { Executor } from './executor.ts';
import { formatsOf, signatureOf, writeDescription } from './result-messages.ts';

/** The upper limit of maxSQLLength, here for all statements of a message together. */
const MAX_TEXT_LENGTH = 1024 * 1024;
/** A Bind message cannot have more. */
const MAX_PARAMETERS = 65_535;
/** The memory of the decoded parameters of one portal, which also bounds the time to decode them. */
const MAX_PARAMETER_BYTES = 32 * 1024 * 1024;
/** The memory of one item of `splitStatements`. */
const PART_BYTES = 128;

type Part = ReturnType<typeof splitStatements>[number];

/** Handles the messages of the simple and the extended query protocol. Errors are the caller's. */
export class QueryMessages {
  readonly #session: Session;
  readonly #channel: Channel;
  readonly #executor: Executor;
  /** The text of a running simple query. */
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
    const { statements, portals, account } = this.#session;
    const source = readText(body);
    body.end();
    statements.close('');
    this.#queryText.set(source.length * SYNTAX_BYTES);
    const parts = splitStatements(source);
    this.#queryText.set(this.#queryText.bytes + parts.length * PART_BYTES);
    if (parts.length === 0) this.#channel.out.begin('I').end();
    for (const { parameterCount } of parts)
      if (parameterCount > 0) throw noParameter(parameterCount);
    if (parts.length > 1) await this.#checkSyntax(source, parts);
    for (const part of parts) {
      if (part !== parts[0] && account.isDue()) await account.pause();
      const portal = portals.add('', 0, () => new Portal(this.#prepare(source, part, []), [], []));
      try {
        await this.#executor.execute(portal, Infinity, 'ifRows');
      } finally {
        portals.close('');
      }
      if (this.#channel.isFull) await this.#channel.flush();
    }
  }

  parse(body: MessageBody): void {
    const { statements } = this.#session;
    const name = body.string();
    if (name === '') statements.close(name);
    const source = readText(body);
    const oids = body.list(() => body.int32() >>> 0);
    body.end();
    const [part, second] = splitStatements(source);
    if (second !== undefined)
      throw new PostgresError(
        SqlState.syntaxError,
        'cannot insert multiple commands into a prepared statement',
      );
    const count = part?.parameterCount ?? 0;
    if (count > MAX_PARAMETERS) throw noParameter(count);
    while (oids.length < count) oids.push(0);
    statements.add(name, source.length * SYNTAX_BYTES + oids.length * 8, () =>
      this.#prepare(source, part, oids),
    );
    this.#channel.out.begin('1').end();
  }

  bind(body: MessageBody): void {
    const { statements, portals } = this.#session;
    const name = body.string();
    const statement = statements.get(body.string());
    this.#session.requireUsable(statement.prepared);
    const { parameters, bytes } = readParameters(body, statement.parameterOids);
    const formats = readFormats(body);
    body.end();
    // A named portal can keep its statement in memory after that is closed.
    const keptBytes = name === '' ? 0 : statement.source.length * SYNTAX_BYTES;
    portals.add(
      name,
      bytes + formats.length * 8 + keptBytes,
      () => new Portal(statement, parameters, formats),
    );
    this.#channel.out.begin('2').end();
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

  /**
   * Parses all statements before the first runs, since a stray `;` may have cut the condition of a
   * delete. Their trees are not kept, so that only one is in memory at a time.
   */
  #checkSyntax(source: string, parts: readonly Part[]): Promise<void> {
    const { account } = this.#session;
    const signal = new StopController();
    return this.#executor.supervise(signal, async () => {
      for (const { text, firstWord, start } of parts) {
        if (account.isDue()) await account.pause();
        signal.throwIfAborted();
        this.#subject = { source, start };
        await prepare(text, firstWord, this.#session).checkSyntax?.(signal);
      }
    });
  }

  #prepare(
    source: string,
    part: Part | undefined,
    parameterOids: readonly number[],
  ): ParsedStatement {
    const start = part?.start ?? 0;
    this.#subject = { source, start };
    const prepared = part && prepare(part.text, part.firstWord, this.#session);
    this.#session.requireUsable(prepared);
    return { prepared, source, start, parameterOids, described: undefined };
  }

  #portal(name: string): Portal {
    const portal = this.#session.portals.get(name);
    this.#subject = portal.statement;
    return portal;
  }

  async #describeStatement(name: string): Promise<void> {
    const statement = this.#session.statements.get(name);
    const { prepared, parameterOids } = statement;
    this.#subject = statement;
    this.#session.requireUsable(prepared);
    const signal = new StopController();
    const shape = await this.#executor.supervise(signal, async () =>
      prepared?.describe(parameterOids.map(parameterType), signal),
    );
    const { out } = this.#channel;
    out.begin('t').int16(parameterOids.length);
    for (const oid of parameterOids) out.int32(isUntyped(oid) ? postgresTypes.text.oid : oid);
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

function readFormats(body: MessageBody): Format[] {
  return body.list(() => {
    const code = body.uint16();
    if (code > 1) throw protocolViolation(`unsupported format code ${code}`);
    return code === 0 ? 'text' : 'binary';
  });
}

function readParameters(
  body: MessageBody,
  oids: readonly number[],
): { parameters: Parameter[]; bytes: number } {
  const given = readFormats(body);
  const count = body.uint16();
  if (count !== oids.length)
    throw protocolViolation(
      `the Bind message supplies ${count} parameters, but the statement requires ${oids.length}`,
    );
  let bytes = 0;
  const parameters = formatsOf(given, count, 'parameters').map((format, i) => {
    try {
      const parameter = decodeParameter(oids[i]!, format, body.value());
      bytes += parameterBytes(parameter);
      if (bytes <= MAX_PARAMETER_BYTES) return parameter;
    } catch (cause) {
      if (!(cause instanceof PostgresError)) throw cause;
      throw new PostgresError(cause.sqlState, `parameter $${i + 1}: ${cause.message}`, { cause });
    }
    throw new PostgresError(
      SqlState.programLimitExceeded,
      `the parameters take more than ${MAX_PARAMETER_BYTES} bytes of memory`,
    );
  });
  return { parameters, bytes };
}
