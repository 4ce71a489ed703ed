import type { Clock, Logger } from '@tdnode/common';
import { RateLimitedLog } from '@tdnode/rpc';
import { printStatement, type Statement } from '@tdnode/sql';
import { quotedUser } from './login-length.ts';
import { recordedText } from './recorded-text.ts';

/** The maximum number of bytes of a statement in the log. */
const TEXT_BYTES = 1024;

interface AuditedClient {
  readonly user: string;
  readonly clientAddress: string;
}

/**
 * Writes the audit trail to the log: administrative statements, such as changes to users,
 * databases, dnodes and settings, statements that remove data, and refused logins. Any client can cause a refusal, so all are
 * counted, but at most one per host is logged every ten seconds.
 */
export class Audit {
  readonly #logger: Logger;
  readonly #rateLimitedLog: RateLimitedLog;
  #refusedLogins = 0;

  constructor(logger: Logger, clock: Clock) {
    this.#logger = logger;
    this.#rateLimitedLog = new RateLimitedLog(logger, 'DND', clock);
  }

  /** The number of logins refused for a wrong user or password since startup. */
  get refusedLogins(): number {
    return this.#refusedLogins;
  }

  /** Records a refused login. `address` is `ip:port`. */
  recordRefusedLogin(user: string, address: string, reason?: string): void {
    this.#refusedLogins++;
    const host = address.slice(0, Math.max(0, address.lastIndexOf(':')));
    const cause = reason ?? `user ${quotedUser(user)}`;
    this.#rateLimitedLog.warn(host, `a login from ${host} was refused: ${cause}`);
  }

  /** Logs a successful statement if it is administrative and came from a client. */
  recordStatement(statement: Statement, text: string, client: AuditedClient): void {
    const isInternal = client.clientAddress === ''; // issued by the server itself
    const auditText = isInternal ? undefined : auditTextOf(statement, text);
    if (auditText !== undefined) this.record(auditText, client);
  }

  /** Logs what a client has done. */
  record(text: string, { user, clientAddress }: AuditedClient): void {
    this.#logger.info('DND', `user ${user} at ${clientAddress}: ${text}`);
  }
}

/* oxlint-disable max-lines-per-function -- one case for each statement */
/**
 * The audit text of a statement, or undefined if it is not audited, such as reads, writes and most
 * table DDL.
 */
function auditTextOf(statement: Statement, text: string): string | undefined {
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
    case 'dropTable':
    case 'delete':
    case 'update':
    case 'dropTables':
    case 'createDnode':
    case 'alterCluster':
    case 'alterDnode':
    case 'dropDnode':
    case 'dropVgroup':
    case 'createStream':
    case 'createTopic':
    case 'dropTopic':
    case 'dropConsumerGroup':
    case 'dropStream':
    case 'createView':
    case 'dropView':
    case 'createRollup':
    case 'alterRollup':
    case 'dropRollup':
    case 'createAlert':
    case 'alterAlert':
    case 'dropAlert':
    case 'createSource':
    case 'createPipe':
    case 'alterSource':
    case 'alterTransfer':
    case 'dropTransfer':
    case 'alterInflow':
    case 'dropInflow':
    case 'renameDatabase':
    case 'renameTable':
    case 'undrop':
    case 'undo':
    case 'purge':
    case 'purgeChange':
    case 'recalculate':
    case 'backup':
    case 'restore':
    case 'splitVgroup':
    case 'balanceDatabase':
    case 'trimDatabase':
    case 'compactDatabase':
    case 'compactVnodes':
    case 'alterLocal':
    case 'kill':
      return recordedText(Buffer.from(text), TEXT_BYTES);
    case 'checkPipe':
      return statement.repair === undefined ? undefined : printStatement(statement);
    case 'alterTable': {
      // A shorter `keep` or `ttl` deletes rows.
      const { action } = statement;
      const setsExpiry = action.kind === 'setOptions' && (action.keep ?? action.ttl) !== undefined;
      return setsExpiry ? recordedText(Buffer.from(text), TEXT_BYTES) : undefined;
    }
    case 'select':
    case 'explain':
    case 'subscribe':
    case 'insert':
    case 'insertSelect':
    case 'createStable':
    case 'createTable':
    case 'createChildTables':
    case 'createIndex':
    case 'dropIndex':
    case 'describe':
    case 'use':
    case 'syncDatabase':
    case 'flushDatabase':
    case 'checkDatabase':
    case 'show':
    case 'showCreateRollup':
    case 'showCreateView':
    case 'showCreateDatabase':
    case 'showCreateTable':
    case 'showCreateUser':
    case 'showTags':
    case 'createAccount':
    case 'alterAccount':
    case 'dropAccount':
    case 'resetQueryCache':
    case 'verifyBackup':
    case 'explainBalance':
    case 'explainChange':
    case 'explainDrop':
      return undefined;
  }
}

/** Describes a change to a user, with the password masked. */
function changeOf(statement: Extract<Statement, { kind: 'createUser' | 'alterUser' }>): string {
  if (statement.kind === 'createUser' || statement.password !== undefined) return ' pass ***';
  if (statement.enable !== undefined) return ` enable ${Number(statement.enable)}`;
  return statement.privilege === undefined ? '' : ` privilege ${statement.privilege.text}`;
}
