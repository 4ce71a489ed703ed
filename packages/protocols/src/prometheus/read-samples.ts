/** Finds the series that a query of remote read asks for, and reads their samples. */
import {
  SqlType,
  isStringType,
  stringText,
  ticksPerSecond,
  vectorValue,
  type Batch,
  type Column,
  type StrVector,
  type Vector,
} from '@tdnode/common';
import type { TableMeta } from '@tdnode/contracts';
import type { QueryMemory } from '@tdnode/query';
import { printName, printTableName } from '@tdnode/sql';
import {
  firstColumnStrings,
  sentName,
  type DataService,
  type GeneratedSqlContext,
} from '@tdnode/taosc';
import { BadRequestError } from '../failure.ts';
import { compileMatcher, labelsOf, matcherSql, type LabelMatcher } from './matchers.ts';
import type { ReadQuery, SampleSeries } from './read-request.ts';
import { IS_NAN, NAME, VALUE } from './samples.ts';

/** Maximum samples per response. */
const MAX_SAMPLES = 5_000_000;
/** Memory held per sample and per series until the response is sent, excluding label text. */
const SAMPLE_BYTES = 72;
const SERIES_BYTES = 512;

interface Series extends SampleSeries {
  readonly times: number[];
  readonly values: (number | null)[];
}

/** One metric's part of a query. */
interface Selection {
  readonly metric: string;
  readonly labels: readonly (readonly [name: string, tag: Column])[];
  readonly matchers: readonly LabelMatcher[];
  readonly ticksPerMs: number;
  readonly hasNanColumn: boolean;
}

/** Reads the queries of one request, within one budget. */
export class SampleSource {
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
    const catalog = this.#data.catalog(this.#context.user);
    const { options } = await catalog.requireDatabase(this.#db);
    const matchers = query.matchers.map(compileMatcher);
    const onLabels = matchers.filter(({ name }) => name !== NAME);
    const names = await this.#metricNames(matchers.filter(({ name }) => name === NAME));
    const series: SampleSeries[] = [];
    for (const table of await catalog.tables(this.#db, names))
      for (const one of await this.#readMetric(
        table,
        query,
        onLabels,
        ticksPerSecond(options.precision) / 1000,
      ))
        series.push(one);
    return series;
  }

  async #metricNames(matchers: readonly LabelMatcher[]): Promise<string[]> {
    const exact = matchers.find(({ operator }) => operator === '=');
    const names =
      exact === undefined
        ? await firstColumnStrings(
            await this.#data.query(`show ${printName(this.#db)}.stables`, this.#context),
          )
        : [exact.value];
    return names.filter((name) => matchers.every(({ matches }) => matches(name)));
  }

  async #readMetric(
    table: TableMeta,
    { from, to }: ReadQuery,
    matchers: readonly LabelMatcher[],
    ticksPerMs: number,
  ): Promise<SampleSeries[]> {
    const { columns } = table.schema;
    const field = (name: string): Column | undefined =>
      columns.find(
        (one, i) => i > 0 && sentName(one.name, 'field') === name && !isStringType(one.type),
      );
    const [value, isNan] = [field(VALUE), field(IS_NAN)];
    const labels = labelsOf(table.schema);
    if (table.kind !== 'stable' || value === undefined) return [];
    if (matchers.some(({ name, matches }) => !labels.has(name) && !matches(''))) return [];
    const time = printName(columns[0]!.name);
    const terms = [
      `${time} >= ${ticksOf(from, ticksPerMs)}`,
      `${time} <= ${ticksOf(to, ticksPerMs)}`,
      ...matchers.flatMap((one) =>
        labels.has(one.name) ? (matcherSql(one, labels.get(one.name)!) ?? []) : [],
      ),
    ];
    const selected = [columns[0]!, value, ...(isNan ? [isNan] : []), ...labels.values()].map(
      ({ name }) => printName(name),
    );
    const sql = `select ${selected.join(', ')}, tbname from ${printTableName(table)} where ${terms.join(' and ')}`;
    const selection = {
      metric: table.name,
      labels: [...labels],
      matchers,
      ticksPerMs,
      hasNanColumn: isNan !== undefined,
    };
    const found = new Map<string, Series>();
    for await (const batch of (await this.#data.query(sql, this.#context)).batches)
      this.#collect(batch, selection, found);
    return Array.from(found.values(), inTimeOrder);
  }

  #collect(batch: Batch, selection: Selection, found: Map<string, Series>): void {
    this.#samples += batch.rows;
    if (this.#samples > MAX_SAMPLES)
      throw new BadRequestError(`more than ${MAX_SAMPLES} samples: narrow the time range`);
    this.#take(batch.rows * SAMPLE_BYTES);
    const [times, values, isNan] = batch.columns as [Vector, Vector, Vector];
    const tables = batch.columns.at(-1) as StrVector;
    const { ticksPerMs, hasNanColumn } = selection;
    let series: Series | undefined;
    for (let row = 0; row < batch.rows; row++) {
      if (row === 0 || !repeatsPrevious(tables, row))
        series = this.#seriesOf(batch, row, selection, found);
      if (series === undefined) continue;
      const time = vectorValue(times, row) as number | bigint;
      const value = vectorValue(values, row);
      series.times.push(
        typeof time === 'bigint'
          ? Number(time / BigInt(ticksPerMs))
          : Math.trunc(time / ticksPerMs),
      );
      series.values.push(
        value !== null ? Number(value) : hasNanColumn && vectorValue(isNan, row) === 1 ? NaN : null,
      );
    }
  }

  /** The series of a row; undefined if a matcher that SQL could not test rejects it. */
  #seriesOf(
    batch: Batch,
    row: number,
    { metric, labels, matchers }: Selection,
    found: Map<string, Series>,
  ): Series | undefined {
    const first = batch.columns.length - 1 - labels.length;
    const texts = labels.map(
      ([name, tag], i) => [name, labelText(batch.columns[first + i]!, row, tag)] as const,
    );
    const own = new Map([[NAME, metric] as const, ...texts.filter(([, text]) => text !== '')]);
    if (!matchers.every(({ name, matches }) => matches(own.get(name) ?? ''))) return undefined;
    const key = JSON.stringify([...own]);
    let series = found.get(key);
    if (series === undefined) {
      this.#take(SERIES_BYTES + key.length * 6);
      series = { labels: [...own].sort(([a], [b]) => (a < b ? -1 : 1)), times: [], values: [] };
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
function ticksOf(ms: number, ticksPerMs: number): bigint {
  const limit = ticksPerMs === 1e6 ? 4.6e12 : Math.floor(Number.MAX_SAFE_INTEGER / ticksPerMs);
  return BigInt(Math.max(-limit, Math.min(limit, Math.trunc(ms)))) * BigInt(ticksPerMs);
}

function repeatsPrevious({ offsets, bytes }: StrVector, row: number): boolean {
  const start = offsets[row]!;
  const length = start - offsets[row - 1]!;
  if (offsets[row + 1]! - start !== length) return false;
  for (let at = start; at < start + length; at++)
    if (bytes[at] !== bytes[at - length]) return false;
  return true;
}

function labelText(vector: Vector, row: number, { type }: Column): string {
  const value = vectorValue(vector, row);
  if (value === null) return '';
  if (value instanceof Uint8Array) return stringText(value, type);
  return String(type === SqlType.BOOL ? value === 1 : value);
}

/** Several tables may have the same labels. */
function inTimeOrder(series: Series): SampleSeries {
  const { labels, times, values } = series;
  if (times.every((time, i) => i === 0 || times[i - 1]! <= time)) return series;
  const order = Array.from(times.keys()).sort((a, b) => times[a]! - times[b]!);
  return {
    labels,
    times: order.map((i) => times[i]!),
    values: order.map((i) => values[i] ?? null),
  };
}
