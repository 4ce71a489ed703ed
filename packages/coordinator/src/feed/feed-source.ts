/**
 * Plans a source (the select, supertable or database that a topic or subscription reads) against
 * the current schema, and decodes its feed responses into rows.
 */
import { decode } from '@tdnode/codec';
import {
  Account,
  ErrorCode,
  TaosError,
  assert,
  clockAsOf,
  decodeOwnBatch,
  invalidOperation,
  mayAccess,
  timeZone,
  type Batch,
  type Precision,
  type StrVector,
} from '@tdnode/common';
import {
  feedFrame,
  sessionOfStored,
  type FeedHead,
  type FeedRequest,
  type FeedSchema,
  type FeedSelection,
  type Session,
  type TableMeta,
  type TopicDefinition,
} from '@tdnode/contracts';
import {
  planSubscription,
  runPlan,
  subscribedTable,
  withTicks,
  type QueryPlan,
} from '@tdnode/query';
import { build, parseStored, type SelectStatement, type TopicSource } from '@tdnode/sql';
import { mnodeFor, type UserTable } from '../access/user-tables.ts';
import { refuseView } from '../catalog/require-table.ts';
import { planEnvironmentOf, type SelectEnvironment } from '../select/select.ts';
import type { FeedRows, Subscription } from './feed-types.ts';

/** An unplanned source, with the context that it was written in. */
export interface SourceText {
  readonly source: TopicSource;
  readonly session: Session;
  /** The value of `now`, ms since 1970. */
  readonly now: number;
  /**
   * The uid of the table or supertable that the source was created for. Default: whichever table
   * has that name now.
   */
  readonly uid?: number;
  /** The login whose grants limit it. Default: the session's. */
  readonly subscriber?: string;
}

/** One plan of a source. */
export interface FeedSource {
  readonly db: string;
  /** The table or supertable that is read. Undefined if the source is a whole database. */
  readonly table: TableMeta | undefined;
  readonly selection: FeedSelection;
  /** Further fields of each request. */
  readonly options?: Pick<FeedRequest, 'withEvents' | 'exceptFrom' | 'supertable' | 'withIds'>;
  readonly head: Subscription['head'];
  /** Decodes the frames that follow a response's header. */
  rowsOf(frames: AsyncIterable<Uint8Array>, header: FeedHead): AsyncGenerator<FeedRows>;
}

/** The source of a stored topic, for one who subscribes to it. */
export function textOfTopic(topic: TopicDefinition, subscriber: string): SourceText {
  const stored = { ...topic, sessionDb: topic.db };
  const statement = parseStored(stored);
  assert(statement.kind === 'createTopic', 'a topic keeps the statement that created it');
  const session = sessionOfStored(stored);
  return {
    source: statement.source,
    session,
    now: topic.created,
    uid: topic.sourceUid,
    subscriber,
  };
}

/** Throws TaosError if the source does not exist, or cannot be subscribed to. */
export async function planSource(
  text: SourceText,
  environment: SelectEnvironment,
): Promise<FeedSource> {
  const { source, session, now } = text;
  if (source.what === 'database') return databaseSource(source.db, environment);
  const table = await tableOf(
    text,
    source.what === 'stable' ? source.table : subscribedTable(source.select),
    environment,
  );
  const select = source.what === 'select' ? source.select : supertableSelect(source, table);
  const clock = clockAsOf(now, environment.clock);
  const zoned = { ...session, zone: timeZone(session.timezone) };
  const planEnvironment = await planEnvironmentOf(select, zoned, {
    ...environment,
    clock,
    skipsRights: true,
  });
  const { plan, fragment } = planSubscription(select, { ...planEnvironment, table: () => table });
  const { uid, schemaUid, schema, db, name } = table;
  const hasTables = source.what === 'stable';
  const columns = hasTables ? plan.columns.slice(0, -1) : plan.columns;
  const { precision } = plan;
  return {
    db,
    table,
    selection: { kind: 'rows', uid, schemaUid, schemaVersion: schema.version, fragment },
    head: { columns, precision, hasTables },
    async *rowsOf(frames) {
      for await (const batch of resultOf(plan, frames))
        if (batch.rows > 0)
          yield {
            columns,
            precision,
            source: name,
            ...(hasTables ? withTables(batch) : { batch, tables: undefined }),
          };
    },
  };
}

function resultOf(plan: QueryPlan, frames: AsyncIterable<Uint8Array>): AsyncGenerator<Batch> {
  const account = new Account();
  return runPlan(plan, { open: () => frames, account, pause: account.pause, isDue: account.isDue });
}

/** The table of a source, with what its subscriber is permitted now. Throws TaosError. */
export async function tableOf(
  { session, uid, subscriber = session.user }: SourceText,
  { db = session.db, name }: { readonly db?: string | undefined; readonly name: string },
  { mnode }: SelectEnvironment,
): Promise<UserTable> {
  if (db === undefined)
    throw new TaosError(ErrorCode.TSC_DB_NOT_SELECTED, undefined, {
      detail: `no database is selected for ${name}: run use <database>, or write db.${name}`,
    });
  const [table] = await mnodeFor(mnode, subscriber, 'read').tables(db, [name]);
  if (table !== undefined && table.uid === (uid ?? table.uid)) return table;
  // A topic must not reveal the name of its table.
  if (uid !== undefined && !mayAccess(await mnode.user(subscriber), { db, right: 'read' }))
    throw new TaosError(ErrorCode.MND_NO_RIGHTS, undefined, {
      detail: `user ${subscriber} may not read the subscribed table: see show privileges`,
    });
  if (uid === undefined) await refuseView({ db, name }, session, mnode);
  const detail =
    uid === undefined
      ? `there is no table ${db}.${name}`
      : `the subscribed table ${db}.${name} was dropped or renamed; undrop it, or create the topic or subscription again`;
  throw new TaosError(ErrorCode.MND_INVALID_TABLE_NAME, undefined, { detail });
}

/** Builds the select for a supertable's topic: all columns, without tags, and then `tbname`. */
function supertableSelect(
  { where }: Extract<TopicSource, { what: 'stable' }>,
  table: TableMeta,
): SelectStatement {
  if (table.kind !== 'stable')
    throw invalidOperation(
      'invalid query of a subscription',
      `${table.name} is not a supertable; use as select`,
    );
  const items = [...build.columns(table.schema.columns), build.TBNAME];
  return build.select(items, build.table(table), { where });
}

async function databaseSource(db: string, { mnode }: SelectEnvironment): Promise<FeedSource> {
  const meta = await mnode.database(db);
  if (meta === undefined)
    throw new TaosError(ErrorCode.MND_INVALID_DB, undefined, {
      detail: `there is no database ${db}`,
    });
  const { precision } = meta.options;
  const selection = { kind: 'database' } as const;
  return {
    db,
    table: undefined,
    selection,
    head: undefined,
    async *rowsOf(frames) {
      for await (const rows of databaseRows(frames, precision))
        yield precision === 'ns' ? { ...rows, batch: withTicks(rows.batch, rows.columns) } : rows;
    },
  };
}

/** A database as a pipe reads it: with events, and with timestamps as they are stored. */
export function pipeSource(
  db: string,
  precision: Precision,
  options: Pick<FeedRequest, 'exceptFrom' | 'supertable'>,
): FeedSource {
  return {
    db,
    table: undefined,
    selection: { kind: 'database' },
    options: { ...options, withEvents: true },
    head: undefined,
    async *rowsOf(frames, { events = [] }) {
      const batch = { rows: 0, columns: [] };
      if (events.length > 0)
        yield { columns: [], precision, source: '', tables: undefined, batch, events };
      yield* databaseRows(frames, precision);
    },
  };
}

async function* databaseRows(
  frames: AsyncIterable<Uint8Array>,
  precision: Precision,
): AsyncGenerator<FeedRows> {
  let schema: FeedSchema | undefined;
  for await (const bytes of frames) {
    const frame = decode(feedFrame, bytes);
    if (frame?.kind === 'schema') schema = frame;
    if (frame !== undefined) continue;
    assert(schema !== undefined, 'a schema precedes its rows');
    const { columns, name, mode = 'insert', ids } = schema;
    yield {
      columns,
      precision,
      source: name,
      mode,
      ids,
      frame: bytes,
      ...withTables(decodeOwnBatch(bytes)),
    };
  }
}

/** Splits off a batch's last column, which holds each row's table name. */
function withTables({ rows, columns }: Batch): Pick<FeedRows, 'batch' | 'tables'> {
  return { batch: { rows, columns: columns.slice(0, -1) }, tables: columns.at(-1) as StrVector };
}
