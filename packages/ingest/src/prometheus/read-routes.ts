/** Remote read: any Prometheus answers PromQL, rules and alerts over what is stored here (docs/protocol/prometheus.md). */
import {
  ErrorCode,
  TaosError,
  ticksOfStored,
  ticksPerSecond,
  vectorValue,
  type Schema,
} from '@tdnode/common';
import type { MnodeService } from '@tdnode/rpc';
import { printName } from '@tdnode/sql';
import type { RequestContext, SqlService, WebAnswer, WebRequest, WebRoute } from '@tdnode/taosc';
import { firstTexts } from '../door/first-texts.ts';
import { databaseOf, enter } from '../door/login.ts';
import { BadRequestError, plainFailure } from '../door/failure.ts';
import { patternSql, quotedText } from '../influxql/condition.ts';
import { TAG_OF_NONE } from '../store/schema-changes.ts';
import {
  readReadRequest,
  writeReadResponse,
  type Matcher,
  type ReadQuery,
  type SampleSeries,
} from './read-request.ts';
import { snappy } from './snappy.ts';
import { DATABASE, unpacked } from './write-routes.ts';
import { NAME, VALUE } from './write-request.ts';

/** The path before the name of the database. */
const PATH = '/prometheus/v1/remote_read/';
/** Samples that an answer may hold. */
const MAX_SAMPLES = 5_000_000;

/** What remote read works with. */
export interface ReadServices {
  readonly mnode: MnodeService;
  readonly sql: SqlService;
}

/** The routes of remote read. */
export function prometheusReadRoutes(services: ReadServices): WebRoute[] {
  const handle = async (request: WebRequest): Promise<WebAnswer> => {
    try {
      return await read(request, services);
    } catch (error) {
      return plainFailure(request, error);
    }
  };
  return [`${PATH}*`, '/api/v1/read'].map((path) => ({
    methods: ['POST'],
    path,
    encodings: ['snappy'],
    handle,
  }));
}

async function read(request: WebRequest, services: ReadServices): Promise<WebAnswer> {
  const login = await enter(request);
  const db = databaseOf(request, PATH, DATABASE);
  const queries = readReadRequest(await unpacked(await request.body()));
  const context: RequestContext = {
    user: login.user,
    password: login.password,
    pathDb: db,
    signal: request.signal,
    clientAddress: request.clientAddress,
  };
  const budget = { samples: MAX_SAMPLES };
  const results: SampleSeries[][] = [];
  for (const query of queries) results.push(await seriesOf(query, db, context, services, budget));
  const { compress } = await snappy;
  return {
    status: 200,
    headers: { 'Content-Type': 'application/x-protobuf', 'Content-Encoding': 'snappy' },
    body: await compress(Buffer.from(writeReadResponse(results))),
  };
}

async function seriesOf(
  query: ReadQuery,
  db: string,
  context: RequestContext,
  services: ReadServices,
  budget: { samples: number },
): Promise<SampleSeries[]> {
  const meta = await services.mnode.database(db);
  if (meta === undefined)
    throw new TaosError(ErrorCode.MND_DB_NOT_SELECTED, undefined, {
      detail: `database not found: "${db}"`,
    });
  const perMs = ticksPerSecond(meta.options.precision) / 1000;
  const series: SampleSeries[] = [];
  const names = await metricsOf(query.matchers, db, context, services);
  const tables = names.length === 0 ? [] : await services.mnode.tables(db, names);
  for (const [i, table] of tables.entries()) {
    if (table?.kind !== 'stable') continue;
    const { schema } = table;
    if (!schema.columns.some(({ name }) => name === VALUE)) continue;
    const where = conditionsOf(query, schema, perMs);
    if (where === undefined) continue;
    const tags = schema.tags.map(({ name }) => name);
    const columns = [schema.columns[0]!.name, VALUE, ...tags].map(printName).join(', ');
    const text = `select ${columns} from ${printName(names[i]!)} where ${where}`;
    const options = { context, services, budget };
    for (const one of await samplesOf(text, names[i]!, tags, perMs, options)) series.push(one);
  }
  return series;
}

/** Metrics whose name the matchers take. */
async function metricsOf(
  matchers: readonly Matcher[],
  db: string,
  context: RequestContext,
  { sql }: ReadServices,
): Promise<string[]> {
  const onName = matchers.filter(({ name }) => name === NAME);
  const exact = onName.find(({ operator }) => operator === '=');
  if (exact !== undefined && onName.length === 1) return [exact.value];
  const names = await firstTexts(`show ${printName(db)}.stables`, context, sql);
  return names.filter((name) => onName.every((matcher) => takes(matcher, name)));
}

/** Whether a matcher takes a value. */
function takes({ operator, value }: Matcher, text: string): boolean {
  if (operator === '=') return text === value;
  if (operator === '!=') return text !== value;
  return wholeValue(value).test(text) === (operator === '=~');
}

function wholeValue(pattern: string): RegExp {
  try {
    return new RegExp(`^(?:${pattern})$`, 'su');
  } catch (error) {
    throw new BadRequestError(`invalid regular expression ${pattern}`, { cause: error });
  }
}

/** The matchers as SQL; undefined: no series of this metric can match. A label that a series lacks is an empty text. */
function conditionsOf(
  { from, to, matchers }: ReadQuery,
  schema: Schema,
  perMs: number,
): string | undefined {
  const time = printName(schema.columns[0]!.name);
  const ticks = (ms: number): string => String(BigInt(Math.trunc(ms)) * BigInt(perMs));
  const terms = [`${time} >= ${ticks(from)}`, `${time} <= ${ticks(to)}`];
  for (const matcher of matchers) {
    const { name, operator, value } = matcher;
    if (name === NAME) continue;
    const takesNone = takes(matcher, '');
    if (!schema.tags.some((tag) => tag.name === name)) {
      if (!takesNone) return undefined;
      continue;
    }
    const tag = printName(name);
    if (operator === '=' && value === '') terms.push(`${tag} is null`);
    else {
      const term = operator.endsWith('~')
        ? patternSql(name, operator === '=~', `^(${value})$`)
        : `${tag} ${operator === '=' ? '=' : '<>'} ${quotedText(value)}`;
      terms.push(takesNone ? `(${term} or ${tag} is null)` : term);
    }
  }
  return terms.join(' and ');
}

async function samplesOf(
  text: string,
  metric: string,
  tags: readonly string[],
  perMs: number,
  {
    context,
    services,
    budget,
  }: {
    readonly context: RequestContext;
    readonly services: ReadServices;
    readonly budget: { samples: number };
  },
): Promise<SampleSeries[]> {
  const answer = await services.sql.execute(Buffer.from(text), context);
  const groups = new Map<string, { labels: [string, string][]; samples: [number, number][] }>();
  if (answer.kind !== 'rows') return [];
  for await (const batch of answer.batches) {
    budget.samples -= batch.rows;
    if (budget.samples < 0)
      throw new BadRequestError(`more than ${MAX_SAMPLES} samples: narrow the time range`);
    for (let row = 0; row < batch.rows; row++) {
      const value = vectorValue(batch.columns[1]!, row);
      const labels: [string, string][] = [[NAME, metric]];
      tags.forEach((tag, i) => {
        const given = vectorValue(batch.columns[2 + i]!, row);
        if (given instanceof Uint8Array && tag !== TAG_OF_NONE)
          labels.push([tag, Buffer.from(given).toString()]);
      });
      const key = JSON.stringify(labels);
      let group = groups.get(key);
      if (group === undefined) {
        labels.sort(([a], [b]) => (a < b ? -1 : 1));
        groups.set(key, (group = { labels, samples: [] }));
      }
      const time = vectorValue(batch.columns[0]!, row);
      const ticks = typeof time === 'bigint' ? time : ticksOfStored(Number(time));
      group.samples.push([Number(ticks / BigInt(perMs)), value === null ? NaN : Number(value)]);
    }
  }
  return Array.from(groups.values(), ({ labels, samples }) => {
    samples.sort(([a], [b]) => a - b);
    return {
      labels,
      times: samples.map(([time]) => time),
      values: samples.map(([, value]) => value),
    };
  });
}
