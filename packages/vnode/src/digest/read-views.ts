/**
 * Read views for `check database`, which compares the replicas of a vgroup by a digest (hash) of
 * their contents. Applying a `digest` WAL record only pins the vnode's state at that version; the
 * scan runs later, when a coordinator requests it, while writes continue. A view that is never
 * requested, as after a WAL replay, expires.
 */
import type { Clock, Schema } from '@tdnode/common';
import type { Store, StoreView } from '@tdnode/tsdb';
import type { Meta } from '../meta/meta.ts';
import type { TableView } from '../meta/table-map.ts';

/** How long a view waits for its request. */
const LIFETIME_MS = 60_000;
/** Maximum number of pending views; each pins memtables and segment files. */
const MAX_VIEWS = 4;

/** A supertable, or the schema of a normal table. */
export interface SchemaView {
  readonly uid: number;
  readonly name: string;
  readonly schema: Schema;
}

/** Schemas, tables and rows as of one version. Its owner must close `store`. */
export interface ReadView {
  /** Keyed by the vnode's own schema numbers, which `tables.schema(tid)` returns. */
  readonly schemas: ReadonlyMap<number, SchemaView>;
  readonly tables: TableView;
  readonly store: StoreView;
}

/** Pins the current state of `meta` and `store`. */
export function viewOf(meta: Meta, store: Store): ReadView {
  const schemas = new Map<number, SchemaView>();
  for (const { number, uid, name, schema } of meta.schemas())
    schemas.set(number, { uid, name, schema });
  return { schemas, tables: meta.tables.view(), store: store.view() };
}

/** The views of one vnode that have not been requested yet. */
export class ReadViews {
  readonly #clock: Clock;
  /** By version, oldest first. */
  readonly #views = new Map<number, { readonly view: ReadView; readonly expiresAt: number }>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /**
   * Pins the vnode's current state as the view of `version`, evicting the oldest view if needed.
   */
  open(version: number, meta: Meta, store: Store): void {
    for (const oldest of this.#views.keys())
      if (this.#views.size >= MAX_VIEWS) this.take(oldest)?.store.close();
    const view = viewOf(meta, store);
    this.#views.set(version, { view, expiresAt: this.#clock.monotonic() + LIFETIME_MS });
  }

  /** Removes the view of a version and passes its ownership to the caller. */
  take(version: number): ReadView | undefined {
    const view = this.#views.get(version)?.view;
    this.#views.delete(version);
    return view;
  }

  /** Closes the views that have expired by `now` (monotonic ms). */
  expire(now: number): void {
    if (this.#views.size === 0) return;
    for (const [version, { expiresAt }] of this.#views)
      if (expiresAt <= now) this.take(version)?.store.close();
  }

  /** Closes all views. Must be called before the store closes. */
  clear(): void {
    this.expire(Infinity);
  }
}
