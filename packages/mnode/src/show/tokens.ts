/** `show tokens`, which lists names but never secrets. Only super users see other users' tokens. */
import { limitedLogin, userOfLogin } from '@tdnode/common';
import type { AdminResult, Session, UserState } from '@tdnode/contracts';
import { printInflowClause } from '@tdnode/sql';
import { requireUser, stateOf, type Context } from '../context.ts';
import { rowsResult, text, time, tinyint } from './rows.ts';

/** The `expire_time` of a token that never expires. */
const NEVER = 0;

const columns = [
  text('name', 32),
  text('user', 24),
  tinyint('enable'),
  time('create_time'),
  time('expire_time'),
  text('inflow', 1024),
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
      ]),
    ),
  );
}

/** A limited token learns of no other. */
function ownerOf(login: UserState): UserState {
  const name = userOfLogin(login.name);
  if (name === login.name) return login;
  const tokens = login.tokens!.filter((token) => limitedLogin(name, token.name) === login.name);
  return { ...login, name, tokens };
}
