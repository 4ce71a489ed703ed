/** Runs the statements of a `/query` request. Each produces one element of `results`. */
import { TaosError, errorMessageOf } from '@tdnode/common';
import { RequestPatterns } from '@tdnode/query';
import { printName, printTableName } from '@tdnode/sql';
import { POINT_DATABASE_KEEP, POINT_DATABASE_OPTIONS } from '@tdnode/coordinator';
import { runDelete } from './delete.ts';
import { requireDatabase } from './measurements.ts';
import { keepOf } from './policy.ts';
import { InfluxQueryError } from './query-error.ts';
import type { StatementResult } from './results-json.ts';
import { runSelect } from './select.ts';
import type { QuerySession } from './session.ts';
import { show } from './show.ts';
import type { InfluxStatement } from './syntax.ts';

/** Days per partition of a database with a duration, which cannot be more than its `keep`. */
const PARTITION_DAYS = 10;

/** Runs one statement while its result is read. An error of the statement ends its result. */
export async function* runStatement(
  statement: InfluxStatement,
  session: Omit<QuerySession, 'patterns'>,
): StatementResult {
  const { account } = session.memory;
  const patterns = new RequestPatterns(session.memory);
  try {
    if (account.isDue()) await account.pause();
    yield* run(statement, { ...session, patterns });
  } catch (error) {
    if (error instanceof TaosError) yield { error: errorMessageOf(error) };
    else if (error instanceof InfluxQueryError) yield { error: error.message };
    else throw error;
  } finally {
    patterns.release();
  }
}

async function* run(statement: InfluxStatement, session: QuerySession): StatementResult {
  switch (statement.kind) {
    case 'select':
      return yield* runSelect(statement, session);
    case 'show':
      return yield* show(statement, session);
    case 'delete':
    case 'dropSeries':
      return await runDelete(statement, session);
    case 'createDatabase':
      return yield* createDatabase(statement.name, statement.duration, session);
    case 'dropDatabase':
      return yield* execute(`drop database if exists ${printName(statement.name)}`, session);
    case 'dropMeasurement': {
      const { name: db } = await requireDatabase(undefined, session);
      return yield* execute(
        `drop table if exists ${printTableName({ db, name: statement.name })}`,
        session,
      );
    }
  }
}

/** Telegraf sends this at startup for any user, so it needs no rights if the database exists. */
async function* createDatabase(
  name: string,
  duration: bigint | undefined,
  session: QuerySession,
): StatementResult {
  const keep = duration === undefined ? undefined : keepOf(duration);
  const existing = await session.data.catalog(session.context.user).database(name);
  if (existing === undefined) {
    const retention =
      keep === undefined
        ? `keep ${POINT_DATABASE_KEEP}`
        : `keep ${keep} days ${Math.min(keep, PARTITION_DAYS)}`;
    return yield* execute(
      `create database if not exists ${printName(name)} ${retention} ${POINT_DATABASE_OPTIONS}`,
      session,
    );
  }
  const kept = existing.options.keep[2];
  if (keep === undefined || keep === kept) return;
  // Shortening the retention here would delete data that the user did not ask to delete.
  const warning = `database ${name} exists and keeps data for ${kept} days; to change that, run the SQL: alter database ${printName(name)} keep ${keep}`;
  yield { warning };
}

async function* execute(text: string, { data, context }: QuerySession): StatementResult {
  const { warning } = await data.execute(Buffer.from(text), context);
  if (warning !== undefined) yield { warning };
}
