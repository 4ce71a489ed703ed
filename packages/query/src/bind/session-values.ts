/** Functions without arguments that describe the session and the server. */
import { SqlType } from '@tdnode/common';
import type { Expr } from '../logical/expr.ts';
import type { BindContext } from './context.ts';

const DATABASE_BYTES = 33;
const USER_BYTES = 30;

/** The value of `name()`; undefined if it is no such function. */
export function sessionValue(name: string, { environment, exprs }: BindContext): Expr | undefined {
  const text = (value: string | undefined, bytes = Buffer.byteLength(value ?? '')): Expr =>
    exprs.constant(value === undefined ? null : new TextEncoder().encode(value), {
      type: SqlType.BINARY,
      bytes,
    });
  switch (name) {
    case 'database':
      return text(environment.db, DATABASE_BYTES);
    case 'server_version':
    case 'client_version':
      return text(environment.version);
    case 'current_user':
      return text(environment.user, USER_BYTES);
    case 'timezone':
      return text(environment.timeZone.name);
    case 'server_status':
      return exprs.constant(1, { type: SqlType.INT, bytes: 4 });
    default:
      return undefined;
  }
}
