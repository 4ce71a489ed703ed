/** Counts what a statement would remove, without changing anything. */
import { ErrorCode } from '@tdnode/common';
import { quoteName } from '../model/quote.ts';
import { quotedName, type DataObject, type Removal } from '../model/removal.ts';
import { DROPPED_TABLES_SQL, findDrops } from './dropped.ts';
import { ServerError } from './server-error.ts';
import type { Session } from './session.ts';
import { queryRows, runSql, type RunOptions } from './sql.ts';

/** Rows; for a tag and a purge, tables. */
export interface RemovedCount {
  readonly count: number;
  /** Whether only the first `MAX_SOURCES` were counted. */
  readonly isPartial: boolean;
  /** Whether an `update` sets tags. */
  readonly isOfTags?: boolean;
}

/** Each supertable and normal table takes a query. */
const MAX_SOURCES = 200;

async function countOf(session: Session, sql: string, options: RunOptions): Promise<number> {
  const result = await runSql(session, sql, options);
  return result.kind === 'rows' && result.table.rows > 0 ? result.table.columns[0]!.numbers[0]! : 0;
}

/** The supertables and normal tables of a database; any other object is its own source. */
async function sourcesOf(
  session: Session,
  object: DataObject,
  options: RunOptions,
): Promise<DataObject[]> {
  if (object.kind !== 'database') return [object];
  const db = object.name;
  const supertables = await queryRows(session, `show ${quoteName(db)}.stables`, options);
  const normal = await queryRows(session, `show normal ${quoteName(db)}.tables`, options);
  return [...supertables, ...normal].map((row) => ({
    kind: 'table',
    db,
    name: String(Object.values(row)[0]),
  }));
}

async function countRows(
  session: Session,
  objects: readonly DataObject[],
  where: string,
  options: RunOptions,
): Promise<RemovedCount> {
  const sources = (
    await Promise.all(objects.map((one) => sourcesOf(session, one, options)))
  ).flat();
  let count = 0;
  for (const source of sources.slice(0, MAX_SOURCES)) {
    try {
      count += await countOf(
        session,
        `select count(*) from ${quotedName(source)}${where}`,
        options,
      );
    } catch (error) {
      // `drop table if exists` may name a missing table, which has no rows.
      if (!(error instanceof ServerError) || error.code !== ErrorCode.MND_INVALID_TABLE_NAME)
        throw error;
    }
  }
  return { count, isPartial: sources.length > MAX_SOURCES };
}

/** Undefined for a removal with nothing to count. `options` has the statement's dialect. */
export async function countRemoved(
  session: Session,
  removal: Removal,
  options: RunOptions,
): Promise<RemovedCount | undefined> {
  const whole = (count: number): RemovedCount => ({ count, isPartial: false });
  switch (removal.kind) {
    case 'drop':
      return countRows(session, removal.objects, '', options);
    case 'keep':
      return countRows(session, [removal.object], ` where _c0 < now - ${removal.days}d`, options);
    case 'delete':
      return whole(await countOf(session, `select count(*) from ${removal.source}`, options));
    case 'dropTables': {
      const sql = `select count(*) from (select tags tbname from ${removal.source})`;
      return whole(await countOf(session, sql, options));
    }
    case 'update': {
      const { object, name, source } = removal;
      const fields = await queryRows(session, `describe ${quotedName(object)}`, options);
      const isOfTags = fields
        .map(Object.values)
        .some(([field, , , note]) => field === name && note === 'TAG');
      const counted = isOfTags ? `(select tags tbname from ${source})` : source;
      return {
        ...whole(await countOf(session, `select count(*) from ${counted}`, options)),
        isOfTags,
      };
    }
    case 'dropColumn':
    case 'dropTag': {
      // Dialect 2 counts a tag once per table.
      const sql = `select count(${quoteName(removal.name)}) from ${quotedName(removal.object)}`;
      return whole(await countOf(session, sql, { ...options, dialect: 2 }));
    }
    case 'purge': {
      if (removal.object === undefined)
        return whole(await countOf(session, DROPPED_TABLES_SQL, { ...options, dialect: 2 }));
      const purged = await findDrops(session, removal.object, options);
      return whole(purged.reduce((sum, { tables }) => sum + tables, 0));
    }
    case 'dropView':
    case 'dropVgroup':
    case 'dropDnode':
    case 'split':
    case 'undoLast':
    case 'other':
      return undefined;
  }
}
