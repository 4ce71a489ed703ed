/**
 * A change that `show dropped` lists, and the number of rows or tables that it has affected so far.
 */
export interface ChangePart {
  readonly id: number;
  readonly rows: number;
}

/**
 * Combines several deletes or `drop tables`, which run one after the other, into one change for
 * `undo`. A change has one database and one verb, so each pair of database and verb gets a change
 * of its own.
 */
export class SharedChange {
  /** The client's statement, which `show dropped` lists. */
  readonly sql: string;
  readonly #parts = new Map<string, ChangePart>();

  constructor(sql: string) {
    this.sql = sql;
  }

  get isListed(): boolean {
    return this.#parts.size > 0;
  }

  get(verb: string, db: string): ChangePart | undefined {
    return this.#parts.get(`${verb} ${db}`);
  }

  set(verb: string, db: string, part: ChangePart): void {
    this.#parts.set(`${verb} ${db}`, part);
  }
}
