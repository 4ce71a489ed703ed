/** `show tokens`, which lists names but never secrets. Only super users see other users' tokens. */
import type { AdminResult, Session } from '@tdnode/contracts';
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
  const users = caller.privilege === 'super' ? [...stateOf(context).users.values()] : [caller];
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
