import { invalidOperation } from '@tdnode/common';
import { checkStoredLength, Level, type Session, type StoredStatement } from '@tdnode/contracts';
import {
  expressionsOf,
  hasEnclosedJoin,
  queryOfStored,
  selectsIn,
  someExpression,
  type CreateStored,
  type Expression,
} from '@tdnode/sql';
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
  checkSelects(context, statement);
  const now = context.clock.now();
  const { owner: user = session.user, created = now } = statement.origin ?? {};
  if (user !== session.user) requireSuperRight(context, session);
  requireUser(context, user);
  const { db: sessionDb = '', timezone, dialect } = session;
  // The clock of the original's cluster may be ahead.
  return { sql, user, sessionDb, timezone, dialect, created: Math.min(created, now) };
}

function checkSelects(context: Context, statement: CreateStored): void {
  const query = queryOfStored(statement);
  if (query === undefined) return;
  for (const branch of [...selectsIn(query)].flatMap(({ branches }) => branches)) {
    if (expressionsOf(branch).some((one) => someExpression(one, isFilteredLastRow)))
      requireLevel(context, Level.pivot, 'a stored last_row with a filter');
    if (branch.from.some((item) => item.kind === 'subquery' && item.isLateral))
      requireLevel(context, Level.lateralJoins, 'a stored lateral join');
    if (expressionsOf(branch).some((one) => someExpression(one, hasBucketOptions)))
      requireLevel(context, Level.namedArguments, 'a stored call with named arguments');
    if (expressionsOf(branch).some((one) => someExpression(one, isCallOf('histogram_quantile'))))
      requireLevel(context, Level.bucketQuantiles, 'a stored histogram_quantile');
    if (expressionsOf(branch).some((one) => someExpression(one, isCallOf('label_value'))))
      requireLevel(context, Level.labelValues, 'a stored label_value');
    if (branch.pivot === undefined) continue;
    requireLevel(context, Level.pivot, 'a stored pivot');
    if (branch.pivot.lists.some((list) => list.query !== undefined))
      throw invalidOperation(
        'invalid pivot',
        'the columns of a stored statement must be known: list the values instead of in (select ...)',
      );
  }
}

function isFilteredLastRow(part: Expression): boolean {
  return part.kind === 'call' && part.name === 'last_row' && part.filter !== undefined;
}

function isCallOf(name: string): (part: Expression) => boolean {
  return (part) => part.kind === 'call' && part.name === name;
}

/**
 * Whether a call has options that need `Level.namedArguments`. Any other named arguments are stored
 * by position, which older dnodes can read.
 */
function hasBucketOptions(part: Expression): boolean {
  if (part.kind !== 'call') return false;
  const isCarried = part.name === 'locf' || part.name === 'interpolate';
  return part.argumentNames !== undefined || (isCarried && part.args.length > 1);
}
