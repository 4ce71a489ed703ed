/** A listed change, and the rows or tables that it has so far. */
export interface ChangePart {
  readonly id: number;
  readonly rows: number;
}

/**
 * Makes several deletes or `drop tables`, which run one after the other, one change for `undo`.
 * A change has one database and one verb, so each further one gets a change of its own.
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
