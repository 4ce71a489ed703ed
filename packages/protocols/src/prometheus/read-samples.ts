/** Finds the series that a query of remote read asks for, and reads their samples. */
import {
  OVERFLOW_TAG,
  SqlType,
  overflowLabels,
  stringText,
  ticksPerSecond,
  timeArithmetic,
  vectorValue,
  type Batch,
  type Column,
  type F64Vector,
  type Precision,
  type TagValue,
  type TimeArithmetic,
  type Vector,
} from '@tdnode/common';
import { RequestPatterns, type QueryMemory } from '@tdnode/query';
import { printName } from '@tdnode/sql';
import {
  firstColumnStrings,
  type DataService,
  type GeneratedSqlContext,
} from '@tdnode/coordinator';
import { BadRequestError } from '../failure.ts';
import { compileMatcher, type LabelMatcher } from './matchers.ts';
import { NAME, mayBeShortened, supertableName } from './metric-key.ts';
import type { ReadQuery, SampleSeries } from './read-request.ts';
import { selectMetrics, type Metric } from './select-metrics.ts';

/** Maximum samples per response. */
const MAX_SAMPLES = 5_000_000;
/** Memory held per sample and per series until the response is sent, excluding label text. */
const SAMPLE_BYTES = 48;
const SERIES_BYTES = 512;

interface Series extends SampleSeries {
  readonly times: number[];
  readonly values: number[];
  readonly nans: Set<number>;
}

/** Reads the queries of one request, within one budget. */
export class SampleSource {
  /** The first warning about expired samples, if any query has had one. */
  warning: string | undefined;
  readonly #data: DataService;
  readonly #db: string;
  readonly #context: GeneratedSqlContext;
  readonly #memory: QueryMemory;
  #samples = 0;

  constructor(data: DataService, db: string, context: GeneratedSqlContext, memory: QueryMemory) {
    this.#data = data;
    this.#db = db;
    this.#context = context;
    this.#memory = memory;
  }

  /** Throws TaosError and BadRequestError. */
  async read(query: ReadQuery): Promise<SampleSeries[]> {
    const { account } = this.#memory;
    if (account.isDue()) await account.pause();
    const patterns = new RequestPatterns(this.#memory);
    try {
      return await this.#read(query, patterns);
    } finally {
      patterns.release();
    }
  }

  async #read(query: ReadQuery, patterns: RequestPatterns): Promise<SampleSeries[]> {
    const catalog = this.#data.catalog(this.#context.user);
    const database = await catalog.requireDatabase(this.#db);
    const matchers = query.matchers.map((matcher) => compileMatcher(matcher, patterns));
    const onLabels = matchers.filter(({ name }) => name !== NAME);
    const names = await this.#metricNames(matchers.filter(({ name }) => name === NAME));
    const tables = await catalog.tables(this.#db, names);
    const { metrics, groups } = selectMetrics(tables, onLabels, (bytes) => this.#take(bytes));
    if (groups.length === 0) return [];
    const { precision } = database.options;
    const found = new Map<string, Series>();
    const supertables = tables
      .filter((table) => table !== undefined)
      .filter(({ uid }) => metrics.has(uid));
    const warning = await this.#data.readSupertables(
      {
        database,
        groups,
        supertables,
        from: storedTime(query.from, precision),
        to: storedTime(query.to, precision),
        text: `remote read ${selectorText(query)} from ${printName(this.#db)}`,
        visit: ({ supertableUid, tags, batch }) => {
          const metric = metrics.get(supertableUid)!;
          const untested = mayBeShortened(metric.name) ? matchers : onLabels;
          const series = this.#seriesOf(metric, tags, untested, found);
          if (series !== undefined) this.#append(series, batch, timeArithmetic(precision));
          return this.#memory.account.turn();
        },
      },
      this.#context,
    );
    this.warning ??= warning;
    return Array.from(found.values(), inTimeOrder);
  }

  async #metricNames(matchers: readonly LabelMatcher[]): Promise<string[]> {
    const exact = matchers.find(({ operator }) => operator === '=');
    const names =
      exact === undefined
        ? await firstColumnStrings(
            await this.#data.query(`show ${printName(this.#db)}.stables`, this.#context),
          )
        : [supertableName(exact.value)];
    return names.filter(
      (name) => mayBeShortened(name) || matchers.every(({ matches }) => matches(name)),
    );
  }

  #append(series: Series, batch: Batch, arithmetic: TimeArithmetic): void {
    this.#samples += batch.rows;
    if (this.#samples > MAX_SAMPLES)
      throw new BadRequestError(`more than ${MAX_SAMPLES} samples: narrow the time range`);
    this.#take(batch.rows * SAMPLE_BYTES);
    const [times, values, isNan] = batch.columns as [F64Vector, Vector, Vector?];
    for (let row = 0; row < batch.rows; row++) {
      const value =
        values.kind === 'f64' ? values.data[row]! : Number(vectorValue(values, row) ?? NaN);
      if (Number.isNaN(value) && isNan && vectorValue(isNan, row) === 1)
        series.nans.add(series.values.length);
      series.times.push(arithmetic.toMs(times.data[row]!));
      series.values.push(value);
    }
  }

  /** The series of a table; undefined if a matcher that the vnodes could not test rejects it. */
  #seriesOf(
    metric: Metric,
    tags: readonly TagValue[],
    matchers: readonly LabelMatcher[],
    found: Map<string, Series>,
  ): Series | undefined {
    const own = labelsOfTable(metric, tags);
    if (!matchers.every(({ name, matches }) => matches(own.get(name) ?? ''))) return undefined;
    // Sort the labels to get one key per series: a label may be a tag in one table, and be stored
    // in the overflow tag of another.
    const labels = [...own].sort(([a], [b]) => (a < b ? -1 : 1));
    const key = JSON.stringify(labels);
    let series = found.get(key);
    if (series === undefined) {
      this.#take(SERIES_BYTES + key.length * 6);
      series = {
        labels,
        times: [],
        values: [],
        nans: new Set(),
      };
      found.set(key, series);
    }
    return series;
  }

  #take(bytes: number): void {
    const refusal = this.#memory.add(bytes);
    if (refusal !== undefined) throw refusal;
  }
}

/** Prometheus asks for the extremes of int64 when it means all times. */
function storedTime(ms: number, precision: Precision): number {
  const ticksPerMs = ticksPerSecond(precision) / 1000;
  const limit = precision === 'ns' ? 4.6e12 : Math.floor(Number.MAX_SAFE_INTEGER / ticksPerMs);
  return timeArithmetic(precision).fromMs(Math.max(-limit, Math.min(limit, Math.trunc(ms))));
}

function selectorText({ matchers }: ReadQuery): string {
  const terms = matchers.map(
    ({ name, operator, value }) => name + operator + JSON.stringify(value),
  );
  return `{${terms.join(', ')}}`;
}

function labelsOfTable(metric: Metric, tags: readonly TagValue[]): Map<string, string> {
  const labels = new Map([[NAME, metric.name]]);
  const overflow = metric.hasOverflow
    ? labelText(tags[metric.labels.size] ?? null, OVERFLOW_TAG)
    : '';
  for (const [name, text] of overflowLabels(overflow)) labels.set(name, text);
  let at = 0;
  for (const [name, tag] of metric.labels) {
    const text = labelText(tags[at++] ?? null, tag);
    if (text !== '') labels.set(name, text);
  }
  return labels;
}

function labelText(value: TagValue, { type }: Pick<Column, 'type'>): string {
  if (value === null) return '';
  if (value instanceof Uint8Array) return stringText(value, type);
  return String(type === SqlType.BOOL ? value === 1 : value);
}

/** Several tables may have the same labels. */
function inTimeOrder(series: Series): SampleSeries {
  const { labels, times, values, nans } = series;
  if (times.every((time, i) => i === 0 || times[i - 1]! <= time)) return series;
  const order = Array.from(times.keys()).sort((a, b) => times[a]! - times[b]!);
  return {
    labels,
    times: order.map((i) => times[i]!),
    values: order.map((i) => values[i]!),
    nans: new Set(order.flatMap((i, at) => (nans.has(i) ? at : []))),
  };
}
