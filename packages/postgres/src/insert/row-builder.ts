import { timeZone, type Column, type TagValue, type TimeZone, type Vector } from '@tdnode/common';
import type { RowSet } from '@tdnode/contracts';
import { ColumnBuilder } from '@tdnode/query';
import {
  ResultMapping,
  TimeLimits,
  type RequestContext,
  type WriteTarget,
} from '@tdnode/coordinator';
import { PostgresError, SqlState } from '../wire/errors.ts';
import { childNames } from './child-names.ts';
import { ColumnInput } from './column-input.ts';
import { TBNAME } from './target.ts';

/** The session's zone, and the current time. */
export interface Moment {
  readonly zone: TimeZone;
  readonly nowMs: number;
}

/** The zone in which a session's writes read local times: as its queries do. */
export function inputZoneOf({ timezone }: RequestContext): TimeZone {
  const zone = timeZone(timezone!);
  return { name: zone.name, offsetMs: (ms) => zone.offsetMs(ms), prefersLater: true };
}

/** Values are held twice while they are grouped by table, and strings in buffers that double. */
export const VALUE_BYTES = 16;
const STRING_COPIES = 3;
/** The objects and the first buffer of a column. */
const COLUMN_BYTES = 1500;

/** Collects the rows of one table or supertable for the typed write, for both INSERT and COPY. */
export class RowBuilder {
  /** Converts the values of each column. */
  readonly inputs: readonly ColumnInput[];
  readonly #table: WriteTarget;
  readonly #capacity: number;
  readonly #mapping: ResultMapping;
  readonly #derivesNames: boolean;
  /** Made by the first value, after the caller has charged `byteSize`. */
  readonly #builders: ColumnBuilder[] = [];
  #stringBytes = 0;

  /** Throws TaosError if the columns do not identify a row. */
  constructor(
    table: WriteTarget,
    columns: readonly Column[],
    capacity: number,
    { zone, nowMs }: Moment,
  ) {
    const { schema, options } = table;
    const { precision } = options;
    const context = { zone, precision, nowMs };
    this.#derivesNames = table.isSupertable && !columns.includes(TBNAME);
    if (this.#derivesNames && !columns.some((column) => schema.tags.includes(column)))
      throw new PostgresError(
        SqlState.notNullViolation,
        `"${table.name}" is a supertable: list tbname or tags among the columns, to choose each row's child table`,
      );
    const all = this.#derivesNames ? [...columns, TBNAME] : columns;
    const sources = all.map(({ type }) => ({ type, precision }));
    this.#mapping = new ResultMapping(
      table,
      all.map(({ name }) => name),
      sources,
      context,
    );
    const limits = new TimeLimits(options, nowMs);
    this.inputs = columns.map(
      (column) =>
        new ColumnInput(column, context, column === schema.columns[0] ? limits : undefined),
    );
    this.#table = table;
    this.#capacity = capacity;
  }

  /** The complete rows. */
  get rows(): number {
    return this.#builders[this.inputs.length - 1]?.rows ?? 0;
  }

  get byteSize(): number {
    return (
      this.inputs.length * (COLUMN_BYTES + this.#capacity * VALUE_BYTES) +
      this.#stringBytes * STRING_COPIES
    );
  }

  /** Copies a value that `inputs[index]` has returned. */
  append(index: number, value: TagValue): void {
    const builder = (this.#builders[index] ??= new ColumnBuilder(
      this.#capacity,
      this.inputs[index]!.column.type,
    ));
    if (typeof value === 'number') return builder.appendNumber(value);
    if (value instanceof Uint8Array) this.#stringBytes += value.length;
    builder.appendValue(value, 1);
  }

  /** The values of a column in the order in which they were appended; NULL if it has no input. */
  vectorOf(column: Column): Vector {
    const index = this.inputs.findIndex((input) => input.column === column);
    if (index >= 0) return this.#builders[index]!.finish();
    const nulls = new ColumnBuilder(this.rows, column.type);
    nulls.appendValue(null, this.rows);
    return nulls.finish();
  }

  /** Returns the rows, of which there must be one. It yields where the caller can pause. */
  *finish(): Generator<void, RowSet> {
    const { name, schema, schemaUid } = this.#table;
    const { rows } = this;
    const columns = this.#builders.map((builder) => builder.finish());
    if (this.#derivesNames) {
      const tags = this.inputs.flatMap(({ column }, i) =>
        schema.tags.includes(column) ? [{ tag: column, values: columns[i]! }] : [],
      );
      columns.push(yield* childNames(name, tags, rows));
    }
    // The values were converted for this table, so one that has replaced it must not get them.
    return {
      ...this.#mapping.rowSetOf({ rows, columns }),
      schemaUid,
      isByTags: this.#derivesNames,
    };
  }
}
