/** Headers within the data, as joined files and reconfigured loggers have them. */
import type { ImportOptions } from '../options.ts';
import { findLayout, isComment, isValue, type Layout } from './layout.ts';
import type { CsvRecord } from './record-reader.ts';
import { MAX_COLUMNS } from './table-file.ts';

const PLAIN_TIME_NAME = /^(?:ts|time|timestamp|date|datetime|zeit|datum|时间|日期)$/;
const ZERO = 48;
const NINE = 57;

/** The layout under the first header. A later part with more rows would make the first look like titles. */
export function firstLayout(
  records: readonly CsvRecord[],
  options: ImportOptions,
  expectedWidth?: number,
): Layout {
  const layout = findLayout(records, options, expectedWidth);
  const { header } = layout;
  if (header === undefined) return layout;
  const above = records.filter(({ line }) => line < header.line);
  const earlier = findLayout(above, options, expectedWidth);
  if (earlier.header === undefined || earlier.firstDataLine > above.at(-1)!.line) return layout;
  // A table of the station's data may also precede the readings, but it shares few of their names.
  const names = new Set(namesOf(header));
  const earlierNames = namesOf(earlier.header).filter((name) => name !== '');
  const shared = earlierNames.filter((name) => names.has(name)).length;
  const isSameTable = shared >= 2 && shared * 2 > Math.min(names.size, earlierNames.length);
  return isSameTable ? firstLayout(above, options, expectedWidth) : layout;
}

/** The columns of a file by their names: those of its first header, and those that later ones add. */
export class HeaderColumns {
  readonly headings: (string | null)[] = [];
  /** A name may occur several times. */
  readonly #columnsByName = new Map<string, number[]>();
  readonly #first: CsvRecord;
  readonly #layout: Layout;
  readonly #keyName: string;
  readonly #preamble: ReadonlySet<string>;

  constructor(first: CsvRecord, layout: Layout) {
    this.#first = first;
    this.#layout = layout;
    this.#keyName = nameOf(first.fields[layout.keyColumn] ?? null);
    this.#preamble = new Set(layout.preamble.map(({ fields }) => fields.join()));
    for (let i = 0; i < layout.width; i++) this.#add(first.fields[i] ?? null);
  }

  /** Whether a record among the data is a header. */
  isHeader(record: CsvRecord): boolean {
    const { fields } = record;
    // This settles nearly every row.
    const code = fields[this.#layout.keyColumn]?.charCodeAt(0) ?? 0;
    if (code >= ZERO && code <= NINE) return false;
    if (record.isBroken || fields.length < 2) return false;
    if (fields.some((field) => isValue(field) && !this.#columnsByName.has(nameOf(field))))
      return false;
    if (this.#preamble.has(fields.join())) return false;
    const names = namesOf(record).filter((name) => name !== '');
    if (names.length < 2) return false;
    const known = names.filter((name) => this.#columnsByName.has(name) && !isValue(name)).length;
    if (known * 2 > names.length) return true;
    // Prose may contain the word `time`.
    if (isComment(record) && !isComment(this.#first)) return false;
    return names.some((name) => name === this.#keyName || PLAIN_TIME_NAME.test(name));
  }

  /** Adds the new columns of a header. One without the key column is of another table, and adds none. */
  extend(header: CsvRecord): void {
    const columns = this.columnsOf(header);
    if (!columns.includes(this.#layout.keyColumn)) return;
    for (const [i, heading] of header.fields.entries())
      if (columns[i] === undefined && heading !== null && this.headings.length < MAX_COLUMNS)
        this.#add(heading);
  }

  /** The column of each field under a header; undefined where its name is unknown. */
  columnsOf(header: CsvRecord): (number | undefined)[] {
    const uses = new Map<string, number>();
    return namesOf(header).map((name) => {
      const earlierUses = uses.get(name) ?? 0;
      uses.set(name, earlierUses + 1);
      return this.#columnsByName.get(name)?.[earlierUses];
    });
  }

  #add(heading: string | null): void {
    const name = nameOf(heading);
    const columns = this.#columnsByName.get(name) ?? [];
    columns.push(this.headings.length);
    this.#columnsByName.set(name, columns);
    this.headings.push(heading);
  }
}

function namesOf({ fields }: CsvRecord): string[] {
  return fields.map(nameOf);
}

/** Ignores case, spacing, and a joined file's byte order mark. Signs count, as in `P+` and `P-`. */
function nameOf(heading: string | null): string {
  return (heading ?? '').toLowerCase().replaceAll(/[\s_#"]/g, '');
}
