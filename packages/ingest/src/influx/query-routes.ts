/** `/query` of InfluxDB 1: what its clients, Telegraf and Grafana's own data source ask (docs/protocol/influx.md). */
import type { WebAnswer, WebRequest, WebRoute } from '@tdnode/taosc';
import { loginOf } from '../door/login.ts';
import { parseInfluxQl } from '../influxql/parser.ts';
import type { QueryServices } from '../influxql/measurements.ts';
import { runStatement } from '../influxql/run.ts';
import type { Epoch } from '../influxql/series.ts';
import type { InfluxStatement } from '../influxql/syntax.ts';
import { InfluxSyntaxError } from '../influxql/tokens.ts';
import { influxAnswer, influxError, influxFailure, influxUnauthorized } from './answers.ts';

/** The spellings of `epoch`. */
const epochs: Readonly<Record<string, Epoch>> = {
  ns: 'ns',
  n: 'ns',
  u: 'u',
  µ: 'u',
  us: 'u',
  ms: 'ms',
  s: 's',
  m: 'm',
  h: 'h',
};

/** The routes of InfluxQL. */
export function queryRoutes(services: QueryServices): WebRoute[] {
  const handle = async (request: WebRequest): Promise<WebAnswer> => {
    try {
      return await query(request, services);
    } catch (error) {
      if (error instanceof InfluxSyntaxError) return influxError(400, error.message);
      return influxFailure(request, error);
    }
  };
  return ['/query', '/influxdb/v1/query'].map((path) => ({
    methods: ['GET', 'POST'],
    path,
    handle,
  }));
}

/**
 * An image on any page is a GET, and browsers attach passwords that they remember: so it takes nothing away. Old scripts make their
 * database by it.
 */
function takesAway({ kind }: InfluxStatement): boolean {
  return kind === 'dropDatabase' || kind === 'dropMeasurement';
}

async function query(request: WebRequest, services: QueryServices): Promise<WebAnswer> {
  const login = loginOf(request);
  if (login === undefined)
    return influxUnauthorized(request, 'unable to parse authentication credentials');
  await request.login(login.user, login.password);
  const form = request.method === 'POST' ? await formOf(request) : new URLSearchParams();
  const parameter = (name: string): string | undefined =>
    form.get(name) ?? request.query.get(name) ?? undefined;
  const text = parameter('q');
  if (text === undefined) return influxError(400, 'missing required parameter "q"');
  const statements = parseInfluxQl(text);
  if (request.method === 'GET' && statements.some(takesAway))
    return influxError(405, 'drop statements require POST', {
      headers: { Allow: 'POST' },
    });
  const context = {
    ...login,
    pathDb: undefined,
    signal: request.signal,
    clientAddress: request.clientAddress,
  };
  const epoch = epochs[parameter('epoch') ?? ''];
  const session = { context, db: parameter('db'), epoch };
  const isChunked = parameter('chunked') === 'true';
  const results: string[] = [];
  for (const [number, statement] of statements.entries())
    results.push(await runStatement(statement, number, session, services));
  if (isChunked) return influxAnswer(results.map((one) => `{"results":[${one}]}\n`).join(''));
  const answer = `{"results":[${results.join(',')}]}`;
  return influxAnswer(`${parameter('pretty') === 'true' ? indented(answer) : answer}\n`);
}

/** JSON for people; numbers keep all their digits. */
function indented(json: string): string {
  let depth = 0;
  const line = (): string => `\n${' '.repeat(4 * depth)}`;
  return json.replaceAll(/"(?:[^"\\]|\\.)*"|[[{]\}?\]?|[\]}]|[,:]/gu, (token) => {
    if (token === ',') return token + line();
    if (token === ':') return ': ';
    if (token === '[' || token === '{') {
      depth++;
      return token + line();
    }
    if (token !== ']' && token !== '}') return token;
    depth--;
    return line() + token;
  });
}

async function formOf(request: WebRequest): Promise<URLSearchParams> {
  const body = await request.body();
  return new URLSearchParams(Buffer.from(body).toString());
}
