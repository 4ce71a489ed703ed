/** `show tokens`, which lists names but never secrets. Only super users see other users' tokens. */
import {
  ALL_DATABASES,
  cutText,
  limitedLogin,
  rightsOf,
  userOfLogin,
  withWrittenEscapes,
} from '@tdnode/common';
import type { AdminResult, Session, UserState } from '@tdnode/contracts';
import { printInflowClause, printName, printTableName } from '@tdnode/sql';
import { requireUser, stateOf, type Context } from '../context.ts';
import { rowsResult, text, time, tinyint } from './rows.ts';

/** The `expire_time` of a token that never expires. */
const NEVER = 0;

/** `show privileges` has the whole of a longer limit. */
const LIMIT_CHARACTERS = 1024;

const columns = [
  text('name', 32),
  text('user', 24),
  tinyint('enable'),
  time('create_time'),
  time('expire_time'),
  text('inflow', 1024),
  text('limited_to', LIMIT_CHARACTERS * 3),
];

export function showTokens(context: Context, session: Session): AdminResult {
  const caller = requireUser(context, session.user);
  const users =
    caller.privilege === 'super' ? [...stateOf(context).users.values()] : [ownerOf(caller)];
  return rowsResult(
    columns,
    users.flatMap(({ name: user, tokens = [] }) =>
      tokens.map(({ name, isEnabled, created, expires, inflow }) => [
        name,
        user,
        isEnabled ? 1 : 0,
        created,
        expires === 0 ? NEVER : expires,
        inflow === undefined ? '' : printInflowClause(inflow),
        limitOf(stateOf(context).users.get(limitedLogin(user, name))),
      ]),
    ),
  );
}

/** The rights of a limited token's entry, as `create token` takes them. Empty for a token that has none. */
function limitOf(entry: UserState | undefined): string {
  if (entry === undefined) return '';
  const { grants = [], tableGrants = [] } = entry;
  const onDatabases = grants.map((grant) => {
    const db = grant.db === ALL_DATABASES ? '*' : printName(grant.db);
    return `${rightsOf(grant).join(', ')} on ${db}.*`;
  });
  const onTables = tableGrants.map((grant) => {
    const table = printTableName({ db: grant.db, name: grant.table });
    const condition = grant.condition && ` with ${withWrittenEscapes(grant.condition)}`;
    return `${rightsOf(grant).join(', ')} on ${table}${condition}`;
  });
  // A limited token has no grants left if their database was dropped.
  return cutText([...onDatabases, ...onTables].join('; ') || 'nothing', LIMIT_CHARACTERS, 0);
}

/** Returns the user whose tokens a login may list. A limited token sees only itself among them. */
function ownerOf(login: UserState): UserState {
  const name = userOfLogin(login.name);
  if (name === login.name) return login;
  const tokens = login.tokens!.filter((token) => limitedLogin(name, token.name) === login.name);
  return { ...login, name, tokens };
}
