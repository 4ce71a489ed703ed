import {
  SqlType,
  vectorValue,
  isFloatType,
  stringText,
  type Batch,
  type Precision,
} from '@tdnode/common';
import type { SqlResultColumn } from '@tdnode/coordinator';
import {
  MAX_NUMBER_BYTES,
  putDouble,
  putFloat,
  putComputed,
} from '../formats/json/number-format.ts';

/** One query of a Grafana panel. */
export interface PanelQuery {
  readonly refId: string;
  /** Prefix of the series label. If both are empty, `refId` names the series. */
  readonly alias: string;
  readonly sql: string;
}

/** Sent as the time when the result has no timestamp column. */
const NO_TIME = '"-"';
/** About what the heap needs for a point and a series, besides their text. */
const POINT_BYTES = 40;
const SERIES_BYTES = 200;
const ticksPerMs: { readonly [P in Precision]: number } = { ms: 1, us: 1e3, ns: 1e6 };
const scratch = new Uint8Array(MAX_NUMBER_BYTES);

/**
 * Collects a query's rows in the format of TDengine 2.1's Grafana plugin: one
 * `{"refId","target","datapoints":[[value,time],…]}` per run of rows with the same label. The first
 * column may be the time, the next is the value, and the rest form the label.
 */
export class Datapoints {
  readonly #query: PanelQuery;
  readonly #columns: readonly SqlResultColumn[];
  readonly #precision: Precision;
  readonly #value: number;
  readonly #targets: { readonly label: string; readonly points: string[] }[] = [];
  rows = 0;
  /** An estimate of the memory that the rows and their text take. */
  bytes = 0;

  constructor(query: PanelQuery, columns: readonly SqlResultColumn[], precision: Precision) {
    this.#query = query;
    this.#columns = columns;
    this.#precision = precision;
    this.#value = columns[0]!.type === SqlType.TIMESTAMP ? 1 : 0;
  }

  add({ columns: vectors }: Batch, rows: number): void {
    const value = this.#value;
    const { refId, alias } = this.#query;
    for (let row = 0; row < rows; row++) {
      const cells = vectors.map((vector) => vectorValue(vector, row));
      const label = this.#labelOf(cells);
      let target = this.#targets.at(-1);
      if (target?.label !== label) {
        target = { label, points: [] };
        this.#targets.push(target);
        this.bytes += SERIES_BYTES + refId.length + (alias || refId).length + label.length;
      }
      const time = value === 0 ? NO_TIME : this.#timeText(cells[0]!);
      const shown = value < cells.length ? cellText(this.#columns[value]!, cells[value]!) : 'null';
      const point = `[${shown},${time}]`;
      target.points.push(point);
      this.bytes += POINT_BYTES + point.length;
    }
    this.rows += rows;
  }

  /** Returns the comma-separated target objects, without the enclosing brackets. */
  text(): string {
    const { refId, alias } = this.#query;
    return this.#targets
      .map(({ label, points }) => {
        const target = JSON.stringify(`${alias}${label}` || refId);
        return `{"refId":${JSON.stringify(refId)},"target":${target},"datapoints":[${points.join(',')}]}`;
      })
      .join(',');
  }

  /**
   * `{a:1,}`: 2.1.2 puts a comma after an INT, and existing panels refer to series by these names.
   */
  #labelOf(cells: readonly Cell[]): string {
    const from = this.#value + 1;
    if (cells.length <= from) return '';
    const parts = this.#columns.slice(from).map((column, i) => {
      const cell = cells[from + i]!;
      if (column.type === SqlType.TIMESTAMP) return `${column.name}:-`;
      if (cell instanceof Uint8Array) return `${column.name}:${stringText(cell, column.type)}`;
      return `${column.name}:${cellText(column, cell)}${column.type === SqlType.INT ? ',' : ''}`;
    });
    return `{${parts.join(', ')}}`;
  }

  #timeText(ticks: Cell): string {
    if (ticks === null || ticks instanceof Uint8Array) return 'null';
    const scale = ticksPerMs[this.#columns[0]!.precision ?? this.#precision];
    return String(typeof ticks === 'bigint' ? ticks / BigInt(scale) : Math.floor(ticks / scale));
  }
}

type Cell = ReturnType<typeof vectorValue>;

function cellText({ type, isComputed }: SqlResultColumn, cell: Cell): string {
  if (cell === null) return 'null';
  if (cell instanceof Uint8Array) return JSON.stringify(stringText(cell, type));
  if (typeof cell === 'bigint' || !isFloatType(type)) return String(cell);
  const put = type === SqlType.FLOAT ? putFloat : isComputed === true ? putComputed : putDouble;
  return Buffer.from(scratch.subarray(0, put(scratch, 0, cell))).toString();
}
