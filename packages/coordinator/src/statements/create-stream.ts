/**
 * `create table t as select …` and `create stream`. The select is planned here, to reject one that
 * cannot run and to derive the columns of `t`. The mnode has no planner, so it receives the
 * statement with those columns filled in.
 */
import {
  hasLength,
  invalidOperation,
  typeName,
  type TaosError,
  type TimeZone,
} from '@tdnode/common';
import { checkStoredLength, type AdminResult, type Session } from '@tdnode/contracts';
import { planStream, type PlanColumn } from '@tdnode/query';
import { printStreamHead, tablesOf, type CreateStream } from '@tdnode/sql';
import { endOffsets } from '../feed/table-offsets.ts';
import { planEnvironmentOf, type SelectEnvironment } from '../select/select.ts';

/** Creates the query and its table; `text` is what the client wrote. Throws TaosError. */
export async function createStream(
  statement: CreateStream,
  text: string,
  session: Session & { readonly zone: TimeZone },
  environment: SelectEnvironment,
): Promise<AdminResult> {
  const { mnode } = environment;
  const complete = await completeStream(statement, text, session, environment);
  if (statement.options?.fillsHistory !== false) return mnode.execute(complete, session);
  // A query that does not fill in history recomputes earlier windows only for rows written from now
  // on. Store the current end of the source's change feed as its starting point, instead of leaving
  // that to its first run.
  const { db = session.db!, name } = tablesOf(statement.select)[0]!;
  const [source] = await mnode.tables(db, [name]);
  const offsets = source && (await endOffsets(source, environment));
  const result = await mnode.execute(complete, session);
  const [target] = await mnode.tables(statement.table.db ?? session.db!, [statement.table.name]);
  if (offsets !== undefined && target !== undefined)
    await mnode.feed.saveStream({
      db,
      uid: target.uid,
      isFirst: true,
      offsets,
      completeBefore: NaN,
    });
  return result;
}

/** Returns the statement for the mnode, with the column definitions filled in. */
async function completeStream(
  statement: CreateStream,
  text: string,
  session: Session & { readonly zone: TimeZone },
  environment: SelectEnvironment,
): Promise<string> {
  const { select, table } = statement;
  const sql = text.slice(select.start, select.end);
  // An mnode of release 0.2.0 relies on this check.
  checkStoredLength(sql);
  const planEnvironment = await planEnvironmentOf(select, session, environment);
  const { columns, tags } = planStream(select, planEnvironment);
  const db = await environment.mnode.database(table.db ?? session.db ?? '');
  if (db !== undefined && db.options.precision !== planEnvironment.precision)
    throw invalidOperation(
      'databases of a continuous query have one precision',
      `${db.name} has precision ${db.options.precision}, the source table has ${planEnvironment.precision}`,
    );
  const definitions = (statement.columns ?? columns.map(definitionOf)).map((column, i) =>
    checked(column, columns[i]),
  );
  if (definitions.length < columns.length) throw differentColumns();
  const tagDefinitions = (statement.tags ?? tags?.map(definitionOf))?.map((tag, i) =>
    checked(tag, tags?.[i]),
  );
  if ((tagDefinitions?.length ?? 0) < (tags?.length ?? 0)) throw differentColumns();
  const head = printStreamHead({ ...statement, columns: definitions, tags: tagDefinitions });
  return `${head} as ${sql}`;
}

type Definition = NonNullable<CreateStream['columns']>[number];

function definitionOf({
  name,
  type,
  bytes,
}: Pick<PlanColumn, 'name' | 'type' | 'bytes'>): Definition {
  const span = { start: 0, end: 0 };
  const length = hasLength(type) ? bytes : undefined;
  return {
    kind: 'columnDefinition',
    name,
    quoted: true,
    type: typeName(type).toLowerCase(),
    length,
    ...span,
  };
}

/**
 * Returns the definition if it has the type of its result column, and throws otherwise. Only one
 * that the client wrote can differ.
 */
function checked(
  definition: Definition,
  result: Pick<PlanColumn, 'name' | 'type' | 'bytes'> | undefined,
): Definition {
  const wanted = result === undefined ? undefined : definitionOf(result);
  if (wanted?.type !== definition.type) throw differentColumns();
  return definition;
}

function differentColumns(): TaosError {
  return invalidOperation(
    'columns are not those of the results',
    'expected the timestamp, then one column of the same type per result, and the tags of the source supertable',
  );
}
