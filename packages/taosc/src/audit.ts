/**
 * The trail in the log of who changed users, databases, dnodes and settings, and of who was not let in. Refusals are counted, and
 * written at most once in ten seconds an address, since anybody can cause them.
 */
import type { Clock, Logger } from '@tdnode/common';
import { RareLog } from '@tdnode/rpc';
import { printStatement, type Statement } from '@tdnode/sql';
import { quotedUser } from './login-length.ts';
import { recordedText } from './recorded-text.ts';

/** Bytes of a statement that go to the log. */
const TEXT_BYTES = 1024;

/** See the head of this file. */
export class Audit {
  readonly #logger: Logger;
  readonly #rare: RareLog;
  #refusedLogins = 0;

  constructor(logger: Logger, clock: Clock) {
    this.#logger = logger;
    this.#rare = new RareLog(logger, 'DND', clock);
  }

  /** Logins that were refused for their user or password since the start. */
  get refusedLogins(): number {
    return this.#refusedLogins;
  }

  /** A login was refused; `address` is `ip:port`. */
  refused(user: string, address: string): void {
    this.#refusedLogins++;
    const host = address.slice(0, Math.max(0, address.lastIndexOf(':')));
    this.#rare.warn(host, `a login from ${host} was refused: user ${quotedUser(user)}`);
  }

  /** A statement was carried out. */
  administered(
    statement: Statement,
    text: string,
    { user, clientAddress }: { readonly user: string; readonly clientAddress: string },
  ): void {
    const isOwn = clientAddress === ''; // the server's
    const done = isOwn ? undefined : doneBy(statement, text);
    if (done === undefined) return;
    this.#logger.info('DND', `user ${user} at ${clientAddress}: ${done}`);
  }
}

/** The statement as the log has it; undefined if it only reads, or is about one table. */
function doneBy(statement: Statement, text: string): string | undefined {
  switch (statement.kind) {
    case 'createUser':
      return `create user ${statement.name}${changeOf(statement)}`;
    case 'alterUser':
      return `alter user ${statement.name}${changeOf(statement)}`;
    case 'grant':
    case 'revoke':
    case 'createToken':
    case 'alterToken':
    case 'dropToken':
      return printStatement(statement);
    case 'dropUser':
    case 'createDatabase':
    case 'alterDatabase':
    case 'dropDatabase':
    case 'createDnode':
    case 'alterDnode':
    case 'dropDnode':
    case 'dropVgroup':
    case 'createTopic':
    case 'dropTopic':
    case 'dropConsumerGroup':
    case 'dropStream':
    case 'createAlert':
    case 'dropAlert':
    case 'undrop':
    case 'purge':
    case 'backup':
    case 'restore':
    case 'splitVgroup':
    case 'balanceDatabase':
    case 'compactDatabase':
    case 'compactVnodes':
    case 'alterLocal':
    case 'kill':
      return recordedText(Buffer.from(text), TEXT_BYTES);
    case 'select':
    case 'explain':
    case 'subscribe':
    case 'insert':
    case 'insertSelect':
    case 'delete':
    case 'createStable':
    case 'createTable':
    case 'createChildTables':
    case 'createStream':
    case 'dropTable':
    case 'alterTable':
    case 'describe':
    case 'use':
    case 'syncDatabase':
    case 'flushDatabase':
    case 'checkDatabase':
    case 'show':
    case 'showCreateDatabase':
    case 'showCreateTable':
    case 'showCreateUser':
    case 'createAccount':
    case 'alterAccount':
    case 'dropAccount':
    case 'resetQueryCache':
    case 'verifyBackup':
    case 'explainBalance':
      return undefined;
  }
}

/** What of a user was changed, without his password. */
function changeOf(statement: Extract<Statement, { kind: 'createUser' | 'alterUser' }>): string {
  if (statement.kind === 'createUser' || statement.password !== undefined) return ' pass ***';
  return statement.privilege === undefined ? '' : ` privilege ${statement.privilege.text}`;
}
