/** The rule for grants on tables: which tables of a database some logins may use. */
import {
  ErrorCode,
  TaosError,
  allows,
  mayAccess,
  remedyFor,
  requireAccess,
  userOfLogin,
  type NeededRight,
} from '@tdnode/common';
import type { Condition, TableGrant, UserState, ViewDefinition } from '@tdnode/contracts';
import { printTableName } from '@tdnode/sql';
import { requireUser, stateOf, type Context } from '../context.ts';
import type { DbState, SchemaState } from '../sdb/db-state.ts';
import type { SdbState } from '../sdb/state.ts';
import { objectOfGrant, type GrantedObject } from '../sdb/table-grants.ts';
import { conditionOfGrant } from './grant-conditions.ts';
import { holdersOf, withGrantsInForce } from './logins.ts';

/** The tables of one supertable or normal table: all, none, or the child tables that meet a condition. */
export type Scope = boolean | Condition;

interface GrantInForce {
  readonly grant: TableGrant;
  readonly object: GrantedObject;
}

/** Throws MND_NO_RIGHTS unless the login has each right on the database, or on one of its tables. */
export function requireSomeTable(
  context: Context,
  login: string,
  db: string,
  rights: readonly NeededRight[],
): void {
  const user = withGrantsInForce(stateOf(context), requireUser(context, login));
  const accesses = rights.map((right) => ({ db, right, isPerTable: true }));
  requireAccess(user, accesses);
}

/**
 * The rights that all of the given logins have in one database. It uses the grants as they are when
 * it is constructed.
 */
export class TableRights {
  readonly db: DbState;
  readonly #state: SdbState;
  readonly #logins: readonly string[];
  readonly #grants = new Map<UserState, readonly GrantInForce[]>();

  constructor(state: SdbState, db: DbState, logins: readonly string[]) {
    this.db = db;
    this.#state = state;
    this.#logins = logins;
    for (const holder of logins.flatMap((login) => holdersOf(state, login))) {
      const own = (holder.tableGrants ?? []).filter((grant) => grant.db === db.name);
      const inForce = own.flatMap((grant) => {
        const object = objectOfGrant(state, grant);
        return object === undefined ? [] : [{ grant, object }];
      });
      this.#grants.set(holder, inForce);
    }
  }

  /** Whether the right holds for the whole database. */
  hasAll(right: NeededRight): boolean {
    return [...this.#grants.keys()].every((holder) => this.#hasAll(holder, right));
  }

  /** The tables of a schema on which all the rights hold. */
  scopeOf(schema: SchemaState, ...rights: readonly NeededRight[]): Scope {
    const scopes = [...this.#grants.keys()].flatMap((holder) =>
      rights.map((right) => this.#scopeOf(holder, schema, right)),
    );
    return junctionOf('and', scopes);
  }

  /** Whether the right holds on a view. */
  hasView({ name }: ViewDefinition, right: NeededRight): boolean {
    return [...this.#grants.keys()].every(
      (holder) => this.#hasAll(holder, right) || this.#hasGrantOnView(holder, name, right),
    );
  }

  /**
   * Returns the logins with whose rights a view's tables are read. For each login, that is:
   * - the view's owner, if the login's user has a grant on the view, and the view does not have
   *   `sql security invoker`;
   * - otherwise the token's user, if the login is a token that is limited to the view;
   * - otherwise the login itself.
   */
  readersOf(view: ViewDefinition): string[] {
    const readers = this.#logins.map((login) => {
      const [user, token] = holdersOf(this.#state, login);
      if (view.isInvoker !== true && this.#hasGrantOnView(user!, view.name, 'read'))
        return view.user;
      const isLimitedToView = token !== undefined && this.#hasGrantOnView(token, view.name, 'read');
      return isLimitedToView ? userOfLogin(login) : login;
    });
    return [...new Set(readers)];
  }

  /** The error for a table on which a right does not hold. */
  refusal(table: string, right: NeededRight, part = ''): TaosError {
    const name = printTableName({ db: this.db.name, name: table });
    const who = this.#logins.join(' or ');
    const detail = `user ${who} may not ${remedyFor(right).verb} ${part}${name}: see show privileges`;
    return new TaosError(ErrorCode.MND_NO_RIGHTS, undefined, { detail });
  }

  #hasAll(holder: UserState, right: NeededRight): boolean {
    return mayAccess(holder, { db: this.db.name, right });
  }

  #hasGrantOnView(holder: UserState, view: string, right: NeededRight): boolean {
    return this.#grants
      .get(holder)!
      .some(({ grant }) => grant.table === view && allows(grant, right));
  }

  /**
   * The union of a holder's grants on a schema. A grant on a child table counts as a grant on its
   * supertable with a condition on `tbname`.
   */
  #scopeOf(holder: UserState, schema: SchemaState, right: NeededRight): Scope {
    if (this.#hasAll(holder, right)) return true;
    const scopes: Scope[] = [];
    const names: string[] = [];
    for (const { grant, object } of this.#grants.get(holder)!) {
      if (object.kind === 'view' || object.schema !== schema || !allows(grant, right)) continue;
      const scope = this.#conditionOf(grant, holder, schema);
      if (object.kind === 'schema') scopes.push(scope);
      else if (scope === true) names.push(grant.table);
      else scopes.push(junctionOf('and', [namedTables([grant.table]), scope]));
    }
    if (names.length > 0) scopes.push(namedTables(names));
    return junctionOf('or', scopes);
  }

  #conditionOf(grant: TableGrant, holder: UserState, schema: SchemaState): Scope {
    if (grant.condition === '') return true;
    const condition = conditionOfGrant(grant, holder.name, this.db, schema);
    // A condition that no longer fits allows nothing. `show privileges` gives the reason.
    return condition instanceof TaosError ? false : condition;
  }
}

function namedTables(names: readonly string[]): Condition {
  return { kind: 'test', operand: { source: 'tbname' }, test: { kind: 'names', names } };
}

function junctionOf(kind: 'and' | 'or', scopes: readonly Scope[]): Scope {
  const decisive = kind === 'or';
  if (scopes.includes(decisive)) return decisive;
  const parts = [...new Set(scopes.filter((scope) => typeof scope !== 'boolean'))];
  if (parts.length === 0) return !decisive;
  return parts.length === 1 ? parts[0]! : { kind, parts };
}
