/**
 * `/write` of InfluxDB 1, also as `/influxdb/v1/write`, and `/api/v2/write` of InfluxDB 2: line protocol into the database
 * that is named (docs/protocol/influx.md).
 */
import type { Clock } from '@tdnode/common';
import type { WebAnswer, WebRequest, WebRoute } from '@tdnode/taosc';
import { loginOf } from '../door/login.ts';
import { LineParser, type TimeUnit } from '../line-protocol/line-parser.ts';
import type { PointStore, StoredPoints } from '../store/point-store.ts';
import { influxAnswer, influxError, influxFailure, influxUnauthorized } from './answers.ts';

/** The spellings of `precision`. */
const units: Readonly<Record<string, TimeUnit>> = {
  n: 'ns',
  ns: 'ns',
  u: 'us',
  us: 'us',
  µ: 'us',
  ms: 'ms',
  s: 's',
  m: 'm',
  h: 'h',
};

/** Refused lines that an answer names. */
const MAX_NAMED = 20;
/** QuestDB's client names no database, and is told by that and by its precision: `n`. */
const QUESTDB = 'qdb';

/** What the routes work with. */
export interface WriteOptions {
  readonly store: PointStore;
  readonly clock: Clock;
  /** The server's zone, for statements that the store runs. */
  readonly timezone: string;
}

/** The routes of line protocol. */
export function writeRoutes(options: WriteOptions): WebRoute[] {
  const parser = new LineParser();
  const handle = async (request: WebRequest): Promise<WebAnswer> => {
    try {
      return await write(request, parser, options);
    } catch (error) {
      return influxFailure(request, error);
    }
  };
  const paths = ['/write', '/influxdb/v1/write', '/api/v2/write'];
  return paths.map((path) => ({ methods: ['POST'], path, handle }));
}

async function write(
  request: WebRequest,
  parser: LineParser,
  { store, clock, timezone }: WriteOptions,
): Promise<WebAnswer> {
  const login = loginOf(request);
  if (login === undefined)
    return influxUnauthorized(request, 'unable to parse authentication credentials');
  await request.login(login.user, login.password);
  const { query } = request;
  const db = query.get('db') ?? databaseOfBucket(query) ?? questDatabase(query);
  if (db === undefined || db === '') return influxError(400, 'database is required');
  const precision = query.get('precision') || 'ns'; // InfluxDB's shell sends an empty one
  const unit = Object.hasOwn(units, precision) ? units[precision] : undefined;
  if (unit === undefined)
    return influxError(400, `invalid precision "${precision}" (use ns, us, ms, s, m or h)`);
  const body = await request.body();
  const session = { user: login.user, db: undefined, timezone };
  const nowMs = clock.now();
  const stored = await store.write(db, (batch) => parser.parse(body, unit, nowMs, batch), session);
  return stored.refusals.length === 0 ? influxAnswer() : partialWrite(stored);
}

/** InfluxDB 1.8 calls a database and its retention policy a bucket, `telegraf/autogen`. */
function databaseOfBucket(query: URLSearchParams): string | undefined {
  return query.get('bucket')?.split('/', 1)[0];
}

function questDatabase(query: URLSearchParams): string | undefined {
  return query.get('precision') === 'n' ? QUESTDB : undefined;
}

/** Some lines are stored, some not: the status is 400 as if none were, and the sentence says what is. */
function partialWrite({ refusals }: StoredPoints): WebAnswer {
  const [first] = refusals;
  const reasons = refusals.slice(0, MAX_NAMED).map(({ reason }) => reason);
  if (refusals.length > MAX_NAMED) reasons.push(`and ${refusals.length - MAX_NAMED} more`);
  const isParsed = refusals.every(({ reason }) => reason.startsWith('unable to parse'));
  const dropped = isParsed ? 0 : refusals.length;
  const error = `partial write: ${reasons.join('\n')} dropped=${dropped}`;
  return influxError(400, error, { line: first!.line });
}
