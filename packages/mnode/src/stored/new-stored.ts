import { checkStoredLength, Level, type Session, type StoredStatement } from '@tdnode/contracts';
import { hasEnclosedJoin, type CreateStored } from '@tdnode/sql';
import { requireLevel, requireSuperRight, requireUser, type Context } from '../context.ts';

/**
 * Returns the stored form of a `create` statement that was parsed from `text`. A continuous query
 * keeps only its select. Throws if it is too long, or if the user may not choose its owner.
 */
export function newStored(
  context: Context,
  statement: CreateStored,
  session: Session,
  text: string,
): StoredStatement & { readonly sessionDb: string } {
  const { start, end } = statement.kind === 'createStream' ? statement.select : statement;
  const sql = text.slice(start, end);
  checkStoredLength(sql);
  if (hasEnclosedJoin(sql))
    requireLevel(context, Level.enclosedJoins, 'a stored join in parentheses');
  const now = context.clock.now();
  const { owner: user = session.user, created = now } = statement.origin ?? {};
  if (user !== session.user) requireSuperRight(context, session);
  requireUser(context, user);
  const { db: sessionDb = '', timezone, dialect } = session;
  // The clock of the original's cluster may be ahead.
  return { sql, user, sessionDb, timezone, dialect, created: Math.min(created, now) };
}
