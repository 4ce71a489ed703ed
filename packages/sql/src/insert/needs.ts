import { tableKey, type TagValue } from '@tdnode/common';
import type { ChildTable, InsertNeeds, TableSchema } from './catalog.ts';
import { decodeName, type InsertName } from './name-token.ts';

/**
 * Collects the databases and tables that must be fetched or created before a statement can be
 * parsed, each once.
 */
export class NeedList {
  #databases = new Set<string>();
  #tables = new Map<string, { readonly db: string; readonly name: string }>();
  #children = new Map<string, ChildTable>();
  #series: ChildTable[] = [];
  isEmpty = true;

  clear(): void {
    if (this.isEmpty) return;
    this.isEmpty = true;
    this.#databases = new Set();
    this.#tables = new Map();
    this.#children = new Map();
    this.#series = [];
  }

  addDatabase(name: string): void {
    this.isEmpty = false;
    this.#databases.add(name);
  }

  addTable(db: string, table: InsertName): void {
    this.isEmpty = false;
    const name = decodeName(table);
    this.#tables.set(tableKey(db, name), { db, name });
  }

  /** If a table has several clauses, the first one's tags are used. */
  addChild(
    db: string,
    names: { readonly table: InsertName; readonly supertable: InsertName },
    supertableSchema: TableSchema,
    tags: readonly TagValue[],
  ): void {
    this.isEmpty = false;
    const name = decodeName(names.table);
    const key = tableKey(db, name);
    if (!this.#children.has(key))
      this.#children.set(key, {
        db,
        supertable: decodeName(names.supertable),
        supertableSchema,
        name,
        tags,
      });
  }

  addSeries(
    db: string,
    names: { readonly table: InsertName; readonly supertable: InsertName },
    supertableSchema: TableSchema,
    tags: readonly TagValue[],
  ): void {
    this.isEmpty = false;
    const supertable = decodeName(names.supertable);
    this.#series.push({ db, supertable, supertableSchema, name: decodeName(names.table), tags });
  }

  take(): InsertNeeds {
    return {
      databases: [...this.#databases],
      tables: [...this.#tables.values()],
      children: [...this.#children.values()],
      ...(this.#series.length > 0 ? { series: this.#series } : {}),
    };
  }
}
