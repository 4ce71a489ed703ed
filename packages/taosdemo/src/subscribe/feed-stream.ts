/** The rows of one subscription. They are read as JSON, which every release serves. */
import {
  RETRY_EVERYTHING,
  SqlClient,
  type CellValue,
  type CollectedRows,
  type FeedMessage,
} from '@tdnode/client';
import { SqlType, replaceJsonNumbers, restAddress } from '@tdnode/common';
import type { Connection } from '../job.ts';

/** The query, start position and dnodes of a subscription. */
export interface FeedRequest {
  /** The serverPorts of the dnodes, in the order in which they are tried. */
  readonly endPoints: readonly string[];
  readonly connection: Connection;
  readonly database: string;
  readonly sql: string;
  /** Undefined: begin after the newest row. */
  readonly token: string | undefined;
  /** Ends the messages without an error. */
  readonly signal: AbortSignal;
}

interface Delivery {
  readonly token: string;
  readonly rows: CollectedRows['rows'];
}

/** Short, so that a job fails quickly if no REST port is reachable. */
const START_TIMEOUT_MS = 5_000;
/** `JSON.parse` would round such an integer. */
const LONG_INTEGER = /^-?\d{16,}$/u;

/** Throws TaosError if the server refuses or ends the subscription, or if no dnode responds. */
export async function* feedMessages(feed: FeedRequest): AsyncGenerator<Delivery> {
  await using client = new SqlClient({
    ...RETRY_EVERYTHING,
    endPoint: feed.endPoints.map(restAddress).map(({ host, port }) => `${host}:${port}`),
    user: feed.connection.user,
    password: feed.connection.password,
    db: feed.database,
    dialect: 2,
  });
  const messages = client.subscribe({
    sql: feed.sql,
    parameters: { time: 'epoch', resume: feed.token },
    parse: parseExactly,
    retryTimeoutMs: START_TIMEOUT_MS,
    signal: feed.signal,
  });
  for await (const message of messages) yield { token: message.token, rows: rowsOf(message) };
}

function parseExactly(line: string): unknown {
  if (!/\d{16}/u.test(line)) return JSON.parse(line);
  return JSON.parse(
    replaceJsonNumbers(line, (number) => (LONG_INTEGER.test(number) ? `"${number}"` : number)),
  );
}

function rowsOf(message: FeedMessage): Delivery['rows'] {
  if (message.type !== 'rows') return [];
  const { data = [], column_meta: columns } = message;
  return data.map((row) => row.map((value, i) => valueOf(value, columns[i]![1])));
}

/** A value as `collectRows` returns it. */
function valueOf(value: unknown, type: SqlType): CellValue {
  if (value === null) return null;
  if (type === SqlType.FLOAT) return Math.fround(Number(value));
  if (type === SqlType.JSON) return JSON.stringify(value);
  if (type === SqlType.VARBINARY) return Buffer.from(value as string, 'hex').toString();
  return value as CellValue;
}
