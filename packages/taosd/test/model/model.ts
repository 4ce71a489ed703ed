/**
 * Models what the cluster may contain, given the statements that were sent and their responses.
 *
 * A failed statement may have taken effect, or may do so at any later time. To keep that
 * manageable, names are never reused and every value has one writer: a table belongs to one client,
 * and a client marks a shared object unusable before dropping it. A rename is repeated until its
 * outcome is known.
 */

/** A value with one writer. It holds the last acknowledged write, or any write whose outcome is unknown. */
export class Register<T> {
  #acknowledged: T;
  #unknown: readonly T[] = [];

  constructor(initial: T) {
    this.#acknowledged = initial;
  }

  /** The last write that is known to have taken effect. */
  get acknowledged(): T {
    return this.#acknowledged;
  }

  /** The values that a read may return. */
  get candidates(): readonly T[] {
    return [this.#acknowledged, ...this.#unknown];
  }

  /** Records a write; `isCertain` is false if it failed or may be lost. */
  write(value: T, isCertain: boolean): void {
    if (isCertain) this.#acknowledged = value;
    else this.#unknown = [...this.#unknown, value];
  }
}

/** Something that is created once and dropped at most once. */
export class Entity {
  name: string;
  /** Only one client at a time renames it. */
  isRenaming = false;
  readonly exists = new Register(false);
  /** Whether its creation was acknowledged and no client has started to drop it. */
  isUsable = false;
  /** Whether its drop was acknowledged. */
  isDropped = false;

  constructor(name: string) {
    this.name = name;
  }

  /** Records the outcome of the statement that creates it. */
  async create(statement: Promise<boolean>): Promise<void> {
    this.isUsable = await statement;
    this.exists.write(true, this.isUsable);
  }

  /** Records the outcome of the statement that drops it. */
  async drop(statement: Promise<boolean>): Promise<void> {
    this.isUsable = false;
    this.isDropped = await statement;
    this.exists.write(false, this.isDropped);
  }
}

/** A cell as REST returns it. */
export type Value = number | string | null;

/** Types of the columns and tags that are added. */
export const FIELD_TYPES = ['int', 'bigint', 'double', 'binary(16)', 'nchar(16)'] as const;

/** A column or a tag. */
export class Field extends Entity {
  readonly type: (typeof FIELD_TYPES)[number];
  /** Writes after this id have values that only the widened column can hold. */
  widenedAt = Infinity;
  readonly #id: number;

  constructor(prefix: string, id: number, type: Field['type']) {
    super(`${prefix}${id}`);
    this.type = type;
    this.#id = id;
  }

  /**
   * Returns the value that write `id` stores in this field. It differs between fields, so a
   * misplaced value is noticed.
   */
  valueAt(id: number): Value {
    const value = (id % 100_000) * 10_000 + (this.#id % 10_000);
    if (id > this.widenedAt) return value + 2 ** 32;
    return this.type.endsWith(')') ? `s${value}` : value;
  }
}

/** One version of a row. `id` is stored in the permanent column `v`; of the other columns, only `columns` are not NULL. */
export interface Row {
  readonly id: number;
  readonly columns: readonly Field[];
  /** The bounds of the permanent column `n`, which begins at 0 and counts the row's updates. */
  readonly updates: { least: number; most: number };
}

/** A child table. */
export class Table extends Entity {
  /** The number of the client that writes it. */
  readonly owner: number;
  /** A tag without an entry is NULL. */
  readonly tags = new Map<Field, Register<Value>>();
  /** By timestamp; undefined is no row. */
  readonly rows = new Map<number, Register<Row | undefined>>();

  constructor(owner: number, id: number) {
    super(`${tablePrefix(owner)}${id}`);
    this.owner = owner;
  }
}

/** A supertable with the permanent columns `ts`, `v`, `n` and `pad` and the permanent tag `g`. */
export class Supertable extends Entity {
  readonly db: Database;
  readonly columns: Field[] = [];
  readonly tags: Field[] = [];
  readonly tables: Table[] = [];
  /** Whether it has ever been given a `keep` that old rows exceed. */
  mayExpire = false;

  constructor(db: Database, id: number) {
    super(`s${id}`);
    this.db = db;
  }

  /** Its name in statements. */
  get path(): string {
    return `${this.db.name}.${this.name}`;
  }
}

/** A database with `update 1`. */
export class Database {
  name: string;
  isRenaming = false;
  /** Such a database has no topic and no pipe, which would prevent renames. */
  readonly isRenamed: boolean;
  readonly replica: number;
  readonly quorum: number;
  readonly supertables: Supertable[] = [];
  /** Whether it has ever been given a `keep` that old rows exceed. */
  mayExpire = false;

  constructor(replica: number, quorum: number, { isRenamed = false } = {}) {
    this.name = isRenamed ? 'renamed' : `r${replica}q${quorum}`;
    this.isRenamed = isRenamed;
    this.replica = replica;
    this.quorum = quorum;
  }

  /** Whether acknowledged rows, deletes and tag values survive a failover. Tables and schemas always must. */
  get isDurable(): boolean {
    return this.replica === 1 || this.quorum > 1;
  }

  /** Whether it has a pipe. A copy of rows that a failover has lost stays, so it must be durable. */
  get isCopied(): boolean {
    return this.isDurable && !this.isRenamed;
  }
}

/** One row of an insert. */
export interface Write {
  readonly supertable: Supertable;
  readonly table: Table;
  readonly ts: number;
  /** Its value of `v`. */
  readonly id: number;
  /** Ascends with the inserts of a client. */
  readonly statement: number;
  /** Whether it was acknowledged, and cannot be lost. */
  isCertain: boolean;
}

const DAY_MS = 86_400_000;
/** Rows are written at these two ages. */
export const AGE_DAYS = { recent: 2, old: 20 } as const;

/** All databases, and the source of names and timestamps. */
export class Model {
  readonly databases = [
    new Database(3, 2),
    new Database(3, 1),
    new Database(1, 1),
    new Database(3, 2, { isRenamed: true }),
  ] as const;
  /** All rows that were sent. */
  readonly writes: Write[] = [];
  /** The timestamps that a delete was sent for. */
  readonly deleted = new Set<number>();
  readonly #startedAt = Date.now();
  #lastId = 0;

  /** A number that has not been used; it stays far below an hour in ms. */
  nextId(): number {
    return ++this.#lastId;
  }

  /** The timestamp for `id`. Each client has its own hour at each age, so it can delete from a supertable without affecting others. */
  timestamp(client: number, age: keyof typeof AGE_DAYS, id: number): number {
    return this.#startedAt - AGE_DAYS[age] * DAY_MS + client * 3_600_000 + id;
  }

  /** Whether a short `keep` removes a row with this timestamp. */
  isOld(ts: number): boolean {
    return ts < this.#startedAt - AGE_DAYS.recent * DAY_MS;
  }
}

/** Returns the name prefix of a client's tables. */
export function tablePrefix(client: number): string {
  return `c${client}t`;
}

/** Returns the entities that statements may use. */
export function usable<T extends Entity>(entities: readonly T[]): T[] {
  return entities.filter(({ isUsable }) => isUsable);
}
