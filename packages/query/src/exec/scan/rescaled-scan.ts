import {
  SqlType,
  type CodedColumn,
  type Reach,
  type TablePrefetch,
  type TagValue,
  type Vector,
} from '@tdnode/common';
import type { FeedPosition, Rescaling, TableSelector, TimeRange } from '@tdnode/contracts';
import { ColumnBuilder } from '../../column-builder.ts';
import { valueOf } from '../../functions/cells.ts';
import type {
  BlockCursor,
  ColumnStats,
  Scan,
  ScanBlock,
  ScanSpec,
  ScanTable,
  TagTest,
  ValueRange,
} from '../../scan.ts';
import { FinerTimes } from '../../types/finer-times.ts';
import { ForwardingScan } from './forwarding-scan.ts';

/**
 * Shows a database as if it had a finer precision: that of another one in the same statement. All
 * times are converted here, so the fragment above, and the rest of the plan, know only one unit.
 */
export class RescaledScan extends ForwardingScan {
  readonly #times: FinerTimes;
  readonly #timeTags: readonly number[];
  /**
   * The supertable that has the `timeTags`. The tables of its rollups' states have other tags with
   * the same ids, which must not be converted.
   */
  readonly #supertableUid: number | undefined;

  constructor(scan: Scan, { stored, wanted, timeTags }: Rescaling, tables: TableSelector) {
    super(scan);
    this.#times = new FinerTimes(stored, wanted);
    this.#timeTags = timeTags;
    this.#supertableUid = tables.kind === 'children' ? tables.stableUid : undefined;
  }

  override table(uid: number): ScanTable | undefined {
    const table = this.scan.table(uid);
    return table && this.#withFinerTags(table);
  }

  override *childTables(supertableUid: number, tests?: readonly TagTest[]): Iterable<ScanTable> {
    if (supertableUid !== this.#supertableUid) {
      yield* this.scan.childTables(supertableUid, tests);
      return;
    }
    // Tests of time tags cannot use the tag index, which has the unconverted values.
    const usable = tests?.filter(({ colId }) => !this.#timeTags.includes(colId));
    for (const table of this.scan.childTables(supertableUid, usable))
      yield this.#withFinerTags(table);
  }

  override open(table: ScanTable, spec: ScanSpec): BlockCursor {
    const times = this.#times;
    const cursor = this.scan.open(storedTable(table), this.#storedSpec(spec));
    return {
      next: () => {
        const block = cursor.next();
        return block && new RescaledBlock(block, spec, times);
      },
      close: () => cursor.close(),
    };
  }

  override prefetch(tids: Uint32Array, spec: ScanSpec, reach: Reach): TablePrefetch | undefined {
    return super.prefetch(tids, this.#storedSpec(spec), reach);
  }

  override retention(schemaUid: number): ReturnType<ForwardingScan['retention']> {
    const { cutoff, removedBefore } = super.retention(schemaUid);
    return { cutoff: this.#times.bound(cutoff), removedBefore: this.#times.bound(removedBefore) };
  }

  override changedSince(
    schemaUid: number,
    position: FeedPosition | undefined,
  ): readonly TimeRange[] | undefined {
    const times = this.#times;
    return super
      .changedSince(schemaUid, position)
      ?.map(({ from, to }) => ({ from: times.bound(from), to: times.bound(to) }));
  }

  override countRows(table: ScanTable, from: number, to: number): number | undefined {
    const range = this.#times.within({ from, to });
    return this.scan.countRows(storedTable(table), range.from, range.to);
  }

  /**
   * The spec for the wrapped scan. It drops `needsRows`, which would be given unconverted times.
   */
  #storedSpec(spec: ScanSpec): ScanSpec {
    return { ...spec, ...this.#times.within(spec), needsRows: undefined };
  }

  #withFinerTags(table: ScanTable): ScanTable {
    return this.#timeTags.length === 0
      ? table
      : new RescaledTable(table, this.#timeTags, this.#times);
  }
}

function storedTable(table: ScanTable): ScanTable {
  return table instanceof RescaledTable ? table.stored : table;
}

function finerValue(value: TagValue, times: FinerTimes): TagValue {
  return value === null ? null : times.ofValue(value as number | bigint);
}

class RescaledTable implements ScanTable {
  readonly stored: ScanTable;
  readonly uid: number;
  readonly tid: number;
  readonly #timeTags: readonly number[];
  readonly #times: FinerTimes;

  constructor(stored: ScanTable, timeTags: readonly number[], times: FinerTimes) {
    this.stored = stored;
    this.uid = stored.uid;
    this.tid = stored.tid;
    this.#timeTags = timeTags;
    this.#times = times;
  }

  get name(): string {
    return this.stored.name;
  }

  tag(colId: number): TagValue {
    const value = this.stored.tag(colId);
    return this.#timeTags.includes(colId) ? finerValue(value, this.#times) : value;
  }
}

class RescaledBlock implements ScanBlock {
  readonly rows: number;
  readonly tsFirst: number;
  readonly tsLast: number;
  readonly #block: ScanBlock;
  readonly #columns: ScanSpec['columns'];
  readonly #times: FinerTimes;
  readonly #converted: Vector[] = [];
  #ts: Float64Array | undefined;

  constructor(block: ScanBlock, { columns }: ScanSpec, times: FinerTimes) {
    this.rows = block.rows;
    this.tsFirst = times.ofRow(block.tsFirst);
    this.tsLast = times.ofRow(block.tsLast);
    this.#block = block;
    this.#columns = columns;
    this.#times = times;
  }

  ts(): Float64Array {
    if (this.#ts !== undefined) return this.#ts;
    const stored = this.#block.ts();
    const finer = new Float64Array(this.rows);
    for (let row = 0; row < finer.length; row++) finer[row] = this.#times.ofRow(stored[row]!);
    this.#ts = finer;
    return finer;
  }

  column(i: number): Vector {
    if (!this.#isTime(i)) return this.#block.column(i);
    return (this.#converted[i] ??= this.#finerColumn(this.#block.column(i)));
  }

  coded(i: number): CodedColumn | undefined {
    return this.#isTime(i) ? undefined : this.#block.coded?.(i);
  }

  test(i: number, range: ValueRange, bits: Int32Array): boolean {
    return !this.#isTime(i) && this.#block.test?.(i, range, bits) === true;
  }

  stats(i: number): ColumnStats | undefined {
    return this.#isTime(i) ? undefined : this.#block.stats(i);
  }

  #isTime(i: number): boolean {
    return this.#columns[i]!.type === SqlType.TIMESTAMP;
  }

  #finerColumn(stored: Vector): Vector {
    const builder = new ColumnBuilder(this.rows, SqlType.TIMESTAMP);
    for (let row = 0; row < this.rows; row++)
      builder.appendValue(finerValue(valueOf(stored, row), this.#times), 1);
    return builder.finish();
  }
}
