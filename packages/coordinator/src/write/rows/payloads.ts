/** Encodes checked rows as one submit payload per vgroup. */
import {
  ColumnForm,
  NULL_BIGINT,
  NULL_UBIGINT,
  SubmitWriter,
  isUnsignedType,
  isWideType,
  mergedOrder,
  type Column,
  type OmittedValues,
  type OrderedRows,
} from '@tdnode/common';
import type { VgroupSubmit } from '../submission.ts';
import type { FieldColumn } from './field-column.ts';
import type { MeasurementRows } from './measurement-rows.ts';
import { RowOrder, type SeriesSchemas, type SeriesTables, type TimeOptions } from './row-order.ts';
import type { StoredFields } from './stored-fields.ts';

/** Writers kept for the next request, and the bytes that they may keep together. */
const KEPT_WRITERS = 256;
const KEPT_BYTES = 16 * 1024 * 1024;

/**
 * Builds the payloads of a write. All writes of a thread share one instance, so `begin`, `add`,
 * `take` and the send must happen without an `await` in between.
 */
export class Payloads {
  readonly #order = new RowOrder();
  readonly #writers = new Map<number, SubmitWriter>();
  #tagHashes = new Map<number, number[]>();

  /** Forgets the previous write. */
  begin(): void {
    // `clear` takes longer than a new map.
    if (this.#tagHashes.size > 0) this.#tagHashes = new Map();
    if (this.#writers.size > KEPT_WRITERS) this.#writers.clear();
    for (const writer of this.#writers.values()) writer.clear(KEPT_BYTES / this.#writers.size);
  }

  /**
   * Appends the rows that are neither refused nor belong to `skippedTables` (uids). Their schema
   * must be known, and every series must have its table.
   */
  add(
    rows: MeasurementRows,
    series: SeriesTables,
    options: TimeOptions,
    skippedTables?: ReadonlySet<number>,
  ): void {
    const order = this.#order;
    order.arrange(rows, series, options, skippedTables);
    for (let part = 0; part < order.partCount; part++) {
      const { vgId, tableFrom, tableTo } = order.partList[part]!;
      let writer = this.#writers.get(vgId);
      if (writer === undefined) this.#writers.set(vgId, (writer = new SubmitWriter()));
      if (options.rule !== undefined && writer.position === 0) writer.mark(options.rule);
      if (series.sharedSchemas !== undefined)
        writeShared(writer, rows, order, { tableFrom, tableTo }, series.sharedSchemas);
      else if (options.omitted === undefined) writeGroup(writer, rows, order, tableFrom, tableTo);
      else writeDivided(writer, rows, order, { tableFrom, tableTo }, options.omitted);
      if (series.tagHashes === undefined) continue;
      let hashes = this.#tagHashes.get(vgId);
      if (hashes === undefined) this.#tagHashes.set(vgId, (hashes = []));
      for (let table = tableFrom; table < tableTo; table++) hashes.push(order.tagHashes[table]!);
    }
  }

  /** As `RowOrder.countRepeats`, for the rows of the last `add`. */
  countRepeats(byUid: Map<number, number>): void {
    this.#order.countRepeats(byUid);
  }

  /** Returns the payloads, which are valid until the next `begin`. */
  take(): VgroupSubmit[] {
    const parts: VgroupSubmit[] = [];
    for (const [vgId, writer] of this.#writers)
      if (writer.position > 0)
        parts.push({ vgId, payload: writer.view(), tagHashes: this.#tagHashes.get(vgId) });
    return parts;
  }
}

/** The output positions of one vgroup's tables. */
interface TableRange {
  readonly tableFrom: number;
  readonly tableTo: number;
}

/** The fields of a group, and the schema that they were read against. */
interface GroupColumns {
  readonly fields: readonly FieldColumn[];
  readonly stored: Pick<StoredFields, 'schema' | 'schemaUid'> | undefined;
}

/** The rows of a group, in payload order. */
type GroupRows = OrderedRows & Pick<RowOrder, 'times' | 'earlier'> & Pick<TimeOptions, 'omitted'>;

/** Writes one group for the tables of all supertables. */
function writeShared(
  writer: SubmitWriter,
  { fields, stored }: MeasurementRows,
  rows: RowOrder,
  { tableFrom, tableTo }: TableRange,
  schemas: SeriesSchemas,
): void {
  const schemaUids: number[] = [];
  const segmentFrom: number[] = [];
  for (let table = tableFrom; table < tableTo; table++) {
    if (table > tableFrom && rows.schemas[table] === rows.schemas[table - 1]) continue;
    schemaUids.push(schemas.supertableAt(rows.schemas[table]!).schemaUid);
    segmentFrom.push(table - tableFrom);
  }
  segmentFrom.push(tableTo - tableFrom);
  const first = { schema: stored!.schema, schemaUid: schemaUids[0]! };
  writeGroup(writer, { fields, stored: first }, rows, tableFrom, tableTo);
  if (schemaUids.length > 1) writer.share(schemaUids, segmentFrom);
}

/** Writes one group for each set of columns that rows name. */
function writeDivided(
  writer: SubmitWriter,
  { fields, stored }: MeasurementRows,
  rows: RowOrder,
  { tableFrom, tableTo }: TableRange,
  omitted: OmittedValues,
): void {
  const { times, earlier } = rows;
  for (const part of omitted.divide(rows, tableFrom, tableTo, earlier)) {
    const named = fields.filter(({ column }) => !part.omittedColIds.includes(column!.colId));
    writeGroup(
      writer,
      { fields: named, stored },
      { ...part, times, earlier, omitted },
      0,
      part.uids.length,
    );
  }
}

function writeGroup(
  writer: SubmitWriter,
  { fields, stored }: GroupColumns,
  rows: GroupRows,
  first: number,
  end: number,
): void {
  const { schema, schemaUid } = stored!;
  const { earlier } = rows;
  const from = rows.rowFrom[first]!;
  const to = rows.rowFrom[end]!;
  let columns = 1;
  for (let i = 0; i < fields.length; i++) if (isSent(fields[i]!)) columns++;
  writer.beginGroup(schemaUid, schema.version, columns, rows, first, end);
  writer.times(schema.columns[0]!, rows.times, rows.order);
  for (let i = 0; i < fields.length; i++) {
    const field = fields[i]!;
    if (!isSent(field)) continue;
    const column = field.column!;
    const gaps = rows.omitted?.columnOf(column.colId) ?? field;
    const order =
      earlier === undefined ? rows.order : mergedOrder(rows.order, from, to, earlier, gaps);
    if (field.kind === 'string')
      writer.strings(column, field.offsets, field.nulls, field.text, order);
    else if (field.exact.size === 0 || !isWideType(column.type))
      writer.numbers(column, field.numbers, order);
    else
      writer.encoded(column, ColumnForm.NATIVE, [
        wideValues(field, column, order.subarray(from, to)),
      ]);
  }
}

/**
 * Whether the field goes into the payload. A field that occurs only in refused rows may have no
 * column.
 */
function isSent(field: FieldColumn): boolean {
  return field.filled > 0 && field.column !== undefined;
}

function wideValues(
  { exact, numbers }: FieldColumn,
  { type }: Column,
  rows: Uint32Array,
): Uint8Array {
  const missing = isUnsignedType(type) ? NULL_UBIGINT : NULL_BIGINT;
  const values = new BigInt64Array(rows.length);
  for (let i = 0; i < rows.length; i++) {
    const value = numbers[rows[i]!]!;
    values[i] = exact.get(rows[i]!) ?? (value === value ? BigInt(value) : missing);
  }
  return new Uint8Array(values.buffer);
}
