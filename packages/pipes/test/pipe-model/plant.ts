import {
  Site,
  UNKNOWN,
  columnsOf,
  newTable,
  tagsOf,
  twinOf,
  type Cells,
  type Field,
  type Schema,
  type SiteOptions,
  type Table,
} from './site.ts';

const PLANT_TAG: Field = { id: 0, name: 'plant', kind: 'tag', isText: true, width: 0 };

export const REPAIRS = ['', 'with deletes', 'from target'] as const;
export type Repair = (typeof REPAIRS)[number];
type Verdict = 'equal' | 'superset' | 'differs';

export interface PipeOptions {
  readonly centre: Site;
  readonly target: string;
  readonly tag: string | undefined;
  readonly withDeletes: boolean;
}

/** A source, and what the manual says that its pipe does to the centre. The pipe has its database's name. */
export class Plant extends Site {
  readonly pipe: PipeOptions;
  readonly centre: Site;
  readonly prefix: string;
  /** The rows that were written since their table's last quiet point. */
  readonly unsent = new Set<Cells>();

  constructor(options: SiteOptions, pipe: PipeOptions) {
    super(options);
    this.pipe = pipe;
    this.centre = pipe.centre;
    this.prefix = pipe.tag === undefined ? '' : `${pipe.tag}_`;
  }

  /** The dropped tables whose copies are still there. */
  get leftOver(): Table[] {
    return this.tables.filter((table) => table.isDropped && twinOf(this.centre.liveTables, table));
  }

  get isDegraded(): boolean {
    const verdicts = this.liveSchemas.map((schema) => this.verdictOf(schema));
    const hasExtra = verdicts.includes('superset') || this.leftOver.length > 0;
    return verdicts.includes('differs') || (this.pipe.withDeletes && hasExtra);
  }

  async createPipe(): Promise<void> {
    const { target, tag, withDeletes } = this.pipe;
    const clauses = `${tag ? ` tag plant '${tag}'` : ''}${withDeletes ? ' with deletes' : ''}`;
    await this.run(
      `create pipe ${this.db} from database ${this.db} to ${target}.${this.centre.db}${clauses}`,
    );
  }

  /** Creates or extends the copy of a schema. */
  sendSchema(schema: Schema): Schema {
    let copy = twinOf(this.centre.schemas, schema);
    if (copy === undefined) {
      copy = { ...schema, fields: schema.isSupertable && this.pipe.tag ? [PLANT_TAG] : [] };
      this.centre.schemas.push(copy);
    }
    for (const field of schema.fields) {
      const known = twinOf(copy.fields, field);
      if (known === undefined) copy.fields.push({ ...field });
      else known.width = Math.max(known.width, field.width);
    }
    return copy;
  }

  copyOf(table: Table): Table {
    return twinOf(this.centre.tables, table)!;
  }

  /** Creates the copy if there is none, and sends its tags and all rows. */
  sendTable(table: Table): void {
    const schema = this.sendSchema(table.schema);
    if (twinOf(this.centre.tables, table) === undefined)
      this.centre.tables.push(newTable(table.id, this.prefix + table.name, schema));
    this.sendTags(table);
    for (const slot of table.rows.keys()) this.sendRow(table, slot);
  }

  sendTags(table: Table): void {
    const { tags } = this.copyOf(table);
    tags.set(PLANT_TAG.id, this.pipe.tag ?? null);
    overwrite(tagsOf(table.schema), table.tags, tags);
    this.unsent.add(table.tags);
  }

  sendRow(table: Table, slot: number): void {
    const row = table.rows.get(slot)!;
    this.unsent.add(row);
    if (!this.centre.keeps(slot)) return;
    const { rows, optional } = this.copyOf(table);
    if (!rows.has(slot)) rows.set(slot, new Map());
    overwrite(columnsOf(table.schema), row, rows.get(slot)!);
    optional.delete(slot);
  }

  /** To be called before the plant loses a row that the centre keeps: its last write may never be sent. */
  abandonRow(table: Table, slot: number): void {
    if (!this.unsent.has(table.rows.get(slot)!)) return;
    const { rows, optional } = this.copyOf(table);
    for (const { id } of columnsOf(table.schema)) rows.get(slot)?.set(id, UNKNOWN);
    optional.add(slot);
  }

  /** The same for a column or tag. */
  abandonField(schema: Schema, { id }: Field): void {
    for (const table of this.tables.filter((one) => one.schema === schema)) {
      const copy = twinOf(this.centre.tables, table);
      if (this.unsent.has(table.tags)) copy?.tags.set(id, UNKNOWN);
      for (const [slot, row] of table.rows)
        if (this.unsent.has(row)) copy?.rows.get(slot)?.set(id, UNKNOWN);
    }
  }

  /** No later step undrops what is dropped now. */
  giveUpDropped(): void {
    for (const table of this.tables) table.isPurged = table.isDropped;
  }

  /** Changes the model as `repair pipe` changes the databases. */
  repair(mode: Repair): void {
    if (mode === 'from target') {
      this.giveUpDropped();
      for (const table of this.leftOver) {
        table.isDropped = false;
        table.rows.clear();
      }
      for (const schema of this.liveSchemas) this.#fetchTypes(schema);
      for (const table of this.liveTables) this.fetchTable(table);
    }
    for (const { fields } of mode === '' ? [] : this.liveSchemas)
      for (const field of fields) field.isReused = false;
    for (const table of this.liveTables) this.sendTable(table);
    if (mode !== 'with deletes') return;
    for (const table of this.leftOver) this.copyOf(table).isDropped = true;
    for (const table of this.liveTables)
      for (const slot of this.#extraSlots(table)) this.copyOf(table).rows.delete(slot);
  }

  /** The plant must be able to hold the centre's values. */
  #fetchTypes(schema: Schema): void {
    const { fields } = this.sendSchema(schema);
    for (const field of schema.fields) field.width = twinOf(fields, field)!.width;
  }

  /** Takes the copy's tags and rows. */
  fetchTable(table: Table): void {
    const copy = this.copyOf(table);
    const fetched = (cells: Cells): Cells =>
      new Map(table.schema.fields.map(({ id }) => [id, cells.get(id) ?? null]));
    table.tags = fetched(copy.tags);
    for (const [slot, row] of copy.rows) if (this.keeps(slot)) table.rows.set(slot, fetched(row));
  }

  /** What `check pipe` must say. */
  verdictOf(schema: Schema): Verdict {
    const tables = this.tablesOf(schema);
    if (tables.some((table) => this.#differs(table))) return 'differs';
    const hasExtra =
      tables.some((table) => this.#extraSlots(table).length > 0 || this.#hasEarlierValues(table)) ||
      this.leftOver.some((table) => table.schema === schema);
    return hasExtra ? 'superset' : 'equal';
  }

  #differs(table: Table): boolean {
    const copy = this.copyOf(table);
    if (!isCopied(tagsOf(table.schema), table.tags, copy.tags)) return true;
    return [...table.rows].some(
      ([slot, row]) =>
        this.centre.keeps(slot) && !isCopied(columnsOf(table.schema), row, copy.rows.get(slot)),
    );
  }

  /** Whether the copy has values from before a field was added again. */
  #hasEarlierValues(table: Table): boolean {
    const copy = this.copyOf(table);
    const reused = table.schema.fields.filter(({ isReused }) => isReused);
    const hasMore = (cells: Cells, copied: Cells | undefined): boolean =>
      reused.some(
        ({ id }) => (cells.get(id) ?? null) === null && (copied?.get(id) ?? null) !== null,
      );
    return (
      hasMore(table.tags, copy.tags) ||
      [...table.rows].some(([slot, row]) => hasMore(row, copy.rows.get(slot)))
    );
  }

  #extraSlots(table: Table): number[] {
    return [...this.copyOf(table).rows.keys()].filter(
      (slot) => this.keeps(slot) && !table.rows.has(slot),
    );
  }
}

/** A field that was added again keeps its earlier value at the centre, until it gets a new one. */
function sentFields(fields: readonly Field[], cells: Cells): Field[] {
  return fields.filter(({ id, isReused }) => !isReused || (cells.get(id) ?? UNKNOWN) !== UNKNOWN);
}

function overwrite(fields: readonly Field[], cells: Cells, copy: Cells): void {
  for (const { id } of sentFields(fields, cells)) copy.set(id, cells.get(id) ?? null);
}

function isCopied(fields: readonly Field[], cells: Cells, copy: Cells | undefined): boolean {
  if (copy === undefined) return false;
  return sentFields(fields, cells).every(
    ({ id }) => (cells.get(id) ?? null) === (copy.get(id) ?? null),
  );
}
