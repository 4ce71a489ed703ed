/** Turns records into the parts of an INSERT: the clause of their table, and their values. */
import { shown } from '../import-error.ts';
import type { PlannedColumn } from '../plan/column-converters.ts';
import { fieldOf, hasWidth } from '../plan/file-columns.ts';
import type { ImportPlan, ImportTarget } from '../plan/import-plan.ts';
import { qualifiedName, quoteName } from '../plan/table-schema.ts';
import { BROKEN_REASON, type CsvRecord } from '../read/record-reader.ts';
import { RowOrder } from '../time/repeated-hour.ts';
import type { TimeConverter } from '../time/time-converter.ts';
import { utf8Length } from '../values/column-profile.ts';
import { NULL, stringLiteral, type BadValue } from '../values/converters.ts';
import { childTableName } from './child-name.ts';
import { RepeatFinder, type SeenTimes } from './repeat-finder.ts';

/** A table that receives rows. */
export interface Destination {
  /** All that precedes its rows in a statement. */
  readonly clause: string;
  readonly clauseBytes: number;
  /** What precedes the timestamp in each row. */
  readonly rowStart: string;
  readonly rowStartBytes: number;
  readonly tags: string;
  readonly firstLine: number;
  readonly seen: SeenTimes;
  readonly order: RowOrder;
}

/** A converted row. `RowSequencer` completes it. */
export interface Row {
  readonly destination: Destination;
  /** The timestamp's literal, and the rest of the row: `,1,'a')`. */
  time: string;
  values: string;
  /** As in `TimeConverter`. */
  ms: number;
  readonly nanos: number;
  readonly shiftMs: number;
  readonly line: number;
  /** Once this row is written, so are all up to this line. */
  doneLine: number;
  isRepeat: boolean;
}

/** Child tables that are remembered; beyond that all are forgotten, which costs only the exact count of repeats. */
const MAX_DESTINATIONS = 100_000;

/** Converts the rows of one file, in order. */
export class RowConverter {
  readonly repeats = new RepeatFinder();
  readonly timeConverter: TimeConverter;
  readonly #plan: ImportPlan;
  readonly #target: ImportTarget;
  readonly #time: PlannedColumn;
  readonly #values: readonly PlannedColumn[];
  readonly #tags: readonly PlannedColumn[];
  readonly #tbname: PlannedColumn | undefined;
  readonly #columnList: string;
  readonly #destinations = new Map<string, Destination>();

  constructor(plan: ImportPlan, target: ImportTarget) {
    this.#plan = plan;
    this.#target = target;
    this.#time = plan.columns.find(({ role }) => role === 'time')!;
    this.timeConverter = this.#time.converter as TimeConverter;
    this.#values = plan.columns.filter(({ role }) => role === 'column');
    this.#tags = plan.columns.filter(({ role }) => role === 'tag');
    this.#tbname = plan.columns.find(({ role }) => role === 'tbname');
    this.#columnList = [this.#time, ...this.#values].map(({ name }) => quoteName(name)).join(',');
  }

  convert(record: CsvRecord): Row | BadValue {
    const { fields, line } = record;
    const width = this.#plan.fileColumns.length;
    if (!hasWidth(record, width))
      return {
        reason: record.isBroken
          ? (record.problem ?? BROKEN_REASON)
          : this.#wrongWidth(fields.length),
      };
    const time = literalOf(this.#time, fields);
    if (typeof time !== 'string') return time;
    if (time === NULL) return { reason: `column ${this.#time.name}: the timestamp is missing` };
    let values = '';
    for (const column of this.#values) {
      const literal = literalOf(column, fields);
      if (typeof literal !== 'string') return literal;
      values += `,${literal}`;
    }
    const destination = this.#destinationOf(record);
    if ('reason' in destination) return destination;
    const { ms, nanos, shiftMs } = this.timeConverter;
    return {
      destination,
      time,
      values: `${values})`,
      ms,
      nanos,
      shiftMs,
      line,
      doneLine: line,
      isRepeat: false,
    };
  }

  #wrongWidth(count: number): string {
    const { separator } = this.#plan.file;
    const width = this.#plan.fileColumns.length;
    const hint =
      count > width && separator !== undefined
        ? `; a value that contains the separator ${shown(separator)} needs double quotes`
        : '';
    return `${count} field(s) instead of ${width}${hint}`;
  }

  #destinationOf({ fields, line }: CsvRecord): Destination | BadValue {
    let tags = '';
    for (const column of this.#tags) {
      const literal = literalOf(column, fields);
      if (typeof literal !== 'string') return literal;
      tags += tags === '' ? literal : `,${literal}`;
    }
    const name = this.#tbname === undefined ? undefined : fields[this.#tbname.source.index];
    if (name === null || name === '') return { reason: 'the name of the child table is missing' };
    const known = this.#destinations.get(name ?? tags);
    if (known === undefined) return this.#addDestination(name, tags, fields, line);
    if (known.tags === tags) return known;
    return {
      reason: `the tags of table ${shown(name!)} differ from those in line ${known.firstLine}`,
    };
  }

  #addDestination(
    name: string | undefined,
    tags: string,
    fields: CsvRecord['fields'],
    line: number,
  ): Destination {
    if (this.#destinations.size === MAX_DESTINATIONS) {
      this.#destinations.clear();
      this.repeats.isExact = false;
    }
    const clause = detached(this.#clauseOf(tags, fields));
    const named =
      name === undefined ? [] : [stringLiteral(name), ...(tags === '' ? [] : [tags]), ''];
    const rowStart = detached(`(${named.join(',')}`);
    const destination = {
      clause,
      clauseBytes: utf8Length(clause),
      rowStart,
      rowStartBytes: utf8Length(rowStart),
      tags: detached(tags),
      firstLine: line,
      seen: this.repeats.addTable(),
      order: new RowOrder(),
    };
    this.#destinations.set(name === undefined ? destination.tags : detached(name), destination);
    return destination;
  }

  #clauseOf(tags: string, fields: CsvRecord['fields']): string {
    const { db, using } = this.#target;
    const table = qualifiedName(this.#target);
    const tagNames = this.#tags.map(({ name }) => quoteName(name));
    // Unlike USING, this form refuses a name that belongs to a table outside the supertable.
    if (this.#tbname !== undefined)
      return ` ${table} (${['tbname', ...tagNames, this.#columnList].join(',')}) values `;
    if (tagNames.length === 0) return ` ${table} ${using?.sql ?? ''} (${this.#columnList}) values `;
    const child = qualifiedName({ db, name: this.#derivedName(fields) });
    // Only the hint after `into` counts, but any clause may come first. Older servers skip it.
    return ` /*+ by_tags */ ${child} using ${table} (${tagNames.join(',')}) tags (${tags}) (${this.#columnList}) values `;
  }

  #derivedName(fields: CsvRecord['fields']): string {
    const tags = this.#tags.map(
      (tag) => [tag.name, canonical(literalOf(tag, fields) as string)] as const,
    );
    return childTableName(
      this.#target.name,
      tags.filter(([, literal]) => literal !== NULL),
    );
  }
}

/** The literal for one column of a row. */
export function literalOf(column: PlannedColumn, fields: CsvRecord['fields']): string | BadValue {
  const { name, converter } = column;
  const field = fieldOf(column, fields);
  if (field === null) return NULL;
  const literal = converter.convert(field);
  return typeof literal === 'string' ? literal : { reason: `column ${name}: ${literal.reason}` };
}

/** `007` and `+7` are the tag value 7. */
function canonical(literal: string): string {
  return /^[+-]?\d+$/.test(literal) ? String(BigInt(literal)) : literal;
}

/** Returns a copy that does not keep alive the large chunk from which the string was sliced. */
export function detached(text: string): string {
  return JSON.parse(JSON.stringify(text)) as string;
}
