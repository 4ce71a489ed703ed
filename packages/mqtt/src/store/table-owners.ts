import { sqlTypes, type Clock } from '@tdnode/common';
import type { TableMeta } from '@tdnode/contracts';
import { build, templateParts, type CreateSource } from '@tdnode/sql';
import { sentName } from '@tdnode/coordinator';
import { flatName } from '../decode/columns.ts';
import type { Decoded, Series } from '../decode/row.ts';
import { withoutTableName } from '../decode/series-finder.ts';
import { selectRows, type Cell, type Target } from './target.ts';

/** After this long, a table's tags are read again: they may have been set, or the table dropped. */
const KNOWN_MS = 600_000;
const TABLES_PER_QUERY = 100;
const TABLES_MAX = 100_000;
/** The families whose values can be compared with the text that was sent. */
const COMPARED: ReadonlySet<string> = new Set(['string', 'signed', 'unsigned']);

/** The tags of a table that are not NULL. */
type Owner = Map<string, NonNullable<Cell>>;

/** Keeps a series out of the table that `table '…'` names for it, if that has other tags. */
export class TableOwners {
  readonly #target: Target;
  readonly #clock: Clock;
  /** The tag that alone makes the name, and so cannot tell two devices of that name apart. */
  readonly #naming: string | undefined;
  /** Tags that may change within one table, such as a firmware version. */
  readonly #changing: ReadonlySet<string>;
  readonly #owners = new Map<string, Owner>();
  #placed = new WeakMap<Series, Series>();
  #knownSinceMs = -Infinity;

  constructor(target: Target, clock: Clock, source: CreateSource, hasOldMapping: boolean) {
    const paths = templateParts(source.table!).filter((_, i) => i % 2 === 1);
    const fromPayload = source.tags.filter(
      ({ path }) => !source.topic.some(({ name }) => name === path),
    );
    this.#target = target;
    this.#clock = clock;
    this.#naming = paths.length === 1 ? flatName(paths[0]!) : undefined;
    this.#changing = new Set(
      hasOldMapping ? fromPayload.map(({ path, alias }) => alias ?? flatName(path)) : [],
    );
  }

  /** Moves such rows to the table of their own tags. Throws TaosError, after which it can be called again. */
  async separate(decoded: readonly Decoded[], note: (text: string) => void): Promise<void> {
    this.#expire();
    const unplaced = new Set<Series>();
    for (const rows of decoded)
      for (const row of rows)
        if (typeof row !== 'string' && !this.#placed.has(row.series)) unplaced.add(row.series);
    const missing = await this.#read([...unplaced].filter((one) => this.#isCompared(one)));
    for (const series of unplaced) this.#placed.set(series, this.#place(series, note));
    for (const rows of decoded)
      for (const row of rows)
        if (typeof row !== 'string') row.series = this.#placed.get(row.series)!;
    // The write may be refused, or another source may create the table first.
    for (const series of unplaced) if (missing.has(series.table)) this.#placed.delete(series);
    for (const table of missing) this.#owners.delete(table);
  }

  #expire(): void {
    const nowMs = this.#clock.monotonic();
    if (nowMs - this.#knownSinceMs < KNOWN_MS && this.#owners.size < TABLES_MAX) return;
    this.#knownSinceMs = nowMs;
    this.#owners.clear();
    this.#placed = new WeakMap();
  }

  #isCompared({ key }: Series): boolean {
    return key.table !== undefined && key.tags.some(([name]) => name !== this.#naming);
  }

  #place(series: Series, note: (text: string) => void): Series {
    if (!this.#isCompared(series)) return series;
    const { table, key } = series;
    const owner: Owner = this.#owners.get(table) ?? new Map();
    for (const [name, sent] of key.tags) {
      const stored = owner.get(name) ?? sent;
      const isSame = typeof stored === 'string' ? stored === sent : Number(stored) === Number(sent);
      if (isSame || name === this.#naming) continue;
      const conflict = `table ${table} has ${name} '${stored}'`;
      if (this.#changing.has(name)) {
        note(`${conflict}, but also gets the rows with '${sent}'`);
        continue;
      }
      note(`${conflict}, so the rows with '${sent}' get a table of their own`);
      return withoutTableName(series);
    }
    this.#owners.set(table, new Map([...key.tags, ...owner]));
    return series;
  }

  /** Learns the tags of the series' tables, and returns the names that have no table yet. */
  async #read(series: readonly Series[]): Promise<Set<string>> {
    const { data, db, user } = this.#target;
    const missing = new Set(
      series.map(({ table }) => table).filter((name) => !this.#owners.has(name)),
    );
    const names = [...missing];
    for (let from = 0; from < names.length; from += TABLES_PER_QUERY) {
      const tables = await data
        .catalog(user)
        .tables(db, names.slice(from, from + TABLES_PER_QUERY));
      const children = tables.filter(({ kind }) => kind === 'child');
      for (const supertable of new Set(children.map(({ stableName }) => stableName!)))
        await this.#readTags(
          supertable,
          children.filter(({ stableName }) => stableName === supertable),
        );
      for (const { name } of children) missing.delete(name);
    }
    return missing;
  }

  async #readTags(supertable: string, tables: readonly TableMeta[]): Promise<void> {
    const tags = tables[0]!.schema.tags.filter(({ type }) => COMPARED.has(sqlTypes[type].family));
    const items = [build.TBNAME, ...build.columns(tags)];
    const from = build.table({ db: this.#target.db, name: supertable });
    const where = build.inTables(tables.map(({ name }) => name));
    const select = build.select(items, from, { where, tagsOnly: true });
    for await (const [table, ...values] of selectRows(this.#target, select)) {
      const owner: Owner = new Map();
      for (const [i, value] of values.entries())
        if (value !== null) owner.set(sentName(tags[i]!.name, 'tag'), value);
      this.#owners.set(String(table), owner);
    }
  }
}
