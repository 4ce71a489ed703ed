/** What the supertable `d.m` must contain, as plain objects. It shares no code with the server. */

export const HOUR = 3_600_000;
export const DAY = 24 * HOUR;
/** Rows lie on multiples of this, or in a burst of up to ten minutes after one. */
export const ROW_STEP = 4 * HOUR;
/** The time of day at which a history plays. The clock may run on for three hours without passing a row. */
export const TIME_OF_DAY = 13 * HOUR;
export const KEEP_DAYS = 6;
/** How far back rows are written and corrected. */
export const WRITTEN_DAYS = 3;

/** With this value of the option `update`, a NULL does not replace a stored value. */
const MERGING_UPDATE = 2;
const TICKS_MS: Record<string, number> = { "'ms'": 1, "'us'": 1e-3, "'ns'": 1e-6 };

/** Both ends are included. */
export interface Span {
  readonly from: number;
  readonly to: number;
}

export const ALL_TIMES: Span = { from: -Infinity, to: Infinity };

export interface Row {
  readonly ts: number;
  readonly v: number;
  /** The value of the spare column, also while that is dropped. */
  readonly spare: number | null;
}

/** A child table. The object is its identity. */
export interface Table {
  name: string;
  site: string;
  state: 'live' | 'dropped' | 'purged';
  /** By time, with those that have expired or lie before the cut. */
  readonly rows: Map<number, Row>;
  /** The sites whose stored results may include its rows. */
  readonly sites: Set<string>;
  /** The dropped table of the same name and tags that it continues. */
  readonly predecessor: Table | undefined;
}

export interface TableRow extends Row {
  readonly table: Table;
}

/** A statement that can be undone, with what has not returned yet. */
export type Change = {
  readonly id: number;
  /** The child table that it names, if any. */
  readonly named: Table | undefined;
  wasTried: boolean;
} & Effect;

export type Effect =
  | { readonly kind: 'delete'; rows: TableRow[]; readonly marks: readonly Mark[] }
  | { readonly kind: 'update'; rows: TableRow[]; readonly newValue: (before: number) => number }
  | {
      readonly kind: 'tags';
      readonly table: Table;
      readonly before: string;
      readonly after: string;
    }
  | { readonly kind: 'tables'; readonly tables: Set<Table> }
  | { readonly kind: 'column' };

/** A change that stored results need not follow. `rules.ts` says what each allows. */
export interface Mark extends Span {
  readonly cause: 'range' | 'drop' | 'retag';
  /** Undefined for all tables. */
  table: Table | undefined;
  /** That table's site at the time. */
  readonly site: string | undefined;
  readonly madeAt: number;
  /** Whether rows were written into it since, or it took none. The server may then have ended it. */
  mayBeRefilled: boolean;
}

export class Reference {
  now: number;
  /** The database's option. */
  update: number;
  replicas: number;
  /** The step of the database's precision. */
  readonly tickMs: number;
  /** The time before which `max_size` may have removed rows. */
  cut = -Infinity;
  wasRestored = false;
  /** Those of one name are in the order in which they have had it. */
  readonly tables: Table[] = [];
  /** The rows that the last event has given new values. */
  written: TableRow[] = [];
  readonly changes = new Set<Change>();
  readonly marks = new Set<Mark>();
  /** An event with several changes calls these between them, so that the observers know each state. */
  readonly watchers = new Set<() => void>();
  /** A column that no stored statement reads, so that it can be renamed and dropped. */
  readonly spare = { name: 'w', state: 'live' as Table['state'] };

  readonly #began: number;

  constructor(now: number, { update, replica, precision }: Record<string, number | string>) {
    this.update = Number(update);
    this.replicas = Number(replica);
    this.tickMs = TICKS_MS[precision]!;
    this.now = now;
    this.#began = now;
  }

  /** Whether `keep` or the cut has passed a time at which a row could be written. */
  get hasExpired(): boolean {
    return this.cut > -Infinity || this.keptFrom >= this.#began - WRITTEN_DAYS * DAY;
  }

  get expiredBefore(): number {
    return this.now - KEEP_DAYS * DAY;
  }

  /** The source has all its rows from here on. */
  get keptFrom(): number {
    return Math.max(this.expiredBefore, this.cut);
  }

  /** The start of the first day from which `max_size` has removed no row. */
  get uncutFrom(): number {
    return Math.ceil(this.cut / DAY) * DAY;
  }

  /** Rows from here on can be corrected, because no day has both such a row and a removed one. */
  get recentFrom(): number {
    return Math.max(this.expiredBefore + 2 * DAY, this.uncutFrom);
  }

  get live(): Table[] {
    return this.tables.filter(({ state }) => state === 'live');
  }

  /** The rows that a select finds. */
  get visible(): TableRow[] {
    return rowsOf(this.live).filter(({ ts }) => ts >= this.keptFrom);
  }

  /** The table that has this name, or had it last. */
  lastNamed(name: string): Table | undefined {
    const named = this.tables.filter((table) => table.name === name);
    return named.find(({ state }) => state === 'live') ?? named.at(-1);
  }

  create(name: string, site: string): Table {
    const former = this.lastNamed(name);
    const predecessor = former?.site === site ? former : undefined;
    const sites = new Set([site]);
    const table: Table = { name, site, sites, predecessor, state: 'live', rows: new Map() };
    this.tables.push(table);
    return table;
  }

  put(table: Table, { ts, v, spare }: Row): void {
    if (table.rows.get(ts)?.v !== v) this.written.push({ table, ts, v, spare });
    table.rows.set(ts, { ts, v, spare });
    this.noteWrite({ from: ts, to: ts });
  }

  noteWrite(span: Span): void {
    for (const mark of this.marks)
      if (mark.cause === 'range' && overlap(mark, span)) mark.mayBeRefilled = true;
  }

  mark(cause: Mark['cause'], table: Table | undefined, span: Span): Mark {
    const mark = {
      cause,
      table,
      site: table?.site,
      ...span,
      madeAt: this.now,
      mayBeRefilled: false,
    };
    this.marks.add(mark);
    return mark;
  }

  unmark(cause: Mark['cause'], table: Table): void {
    for (const mark of this.marks)
      if (mark.cause === cause && mark.table === table) this.marks.delete(mark);
  }

  /** Makes all drops and changes final. */
  purgeAll(): void {
    this.changes.clear();
    for (const one of [...this.tables, this.spare])
      if (one.state === 'dropped') one.state = 'purged';
  }

  /** Gives a dropped table the rows and marks of the table that has continued it, which is dropped in its place. */
  merge(table: Table, successor: Table, state: 'dropped' | 'purged'): void {
    // Under `update 0` the rows are written as by `insert or replace`, which cannot name a dropped column.
    const keepsSpare =
      this.update === MERGING_UPDATE || (this.update === 0 && this.spare.state === 'dropped');
    for (const row of successor.rows.values()) {
      const kept = keepsSpare ? table.rows.get(row.ts)?.spare : undefined;
      this.put(table, { ...row, spare: row.spare ?? kept ?? null });
    }
    for (const site of successor.sites) table.sites.add(site);
    for (const mark of this.marks) if (mark.table === successor) mark.table = table;
    successor.state = state;
    // The table that is back must count as the last of its name.
    this.tables.push(...this.tables.splice(this.tables.indexOf(table), 1));
  }

  retag(table: Table, site: string): void {
    table.site = site;
    table.sites.add(site);
    this.mark('retag', table, spanOf(table));
  }
}

/** In order of time. */
export function rowsOf(tables: readonly Table[]): TableRow[] {
  const rows = tables.flatMap((table) =>
    [...table.rows.values()].map((row) => ({ ...row, table })),
  );
  return rows.toSorted((a, b) => a.ts - b.ts);
}

/** From a table's first to its last row. */
export function spanOf({ rows }: Table): Span {
  return { from: Math.min(...rows.keys()), to: Math.max(...rows.keys()) };
}

export function overlap(a: Span, b: Span): boolean {
  return Math.max(a.from, b.from) <= Math.min(a.to, b.to);
}

/** A table and those that it continues. */
export function lineOf(table: Table | undefined): Table[] {
  return table === undefined ? [] : [table, ...lineOf(table.predecessor)];
}
