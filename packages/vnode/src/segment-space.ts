import { MS_PER_DAY } from '@tdnode/common';
import type { VnodeConfig } from '@tdnode/contracts';
import type { TableState, TableStates } from '@tdnode/tsdb';
import type { Meta } from './meta/meta.ts';
import type { Retention } from './retention/retention.ts';

export type { SegmentSpace } from '@tdnode/tsdb';

interface StatesHost {
  readonly meta: Meta;
  readonly config: VnodeConfig;
  readonly retention: Retention;
}

/** For a table that was purged while a file was being measured. The next pass corrects that. */
const PURGED: TableState = { purpose: 'live', droppedUid: 0, keptColumns: [], keepDays: Infinity };

/** Tells a vnode's store which tables and columns are dropped, moved or expired, for `Store.space`. */
export class VnodeTableStates implements TableStates {
  readonly #vnode: StatesHost;
  #optionChanges = 0;

  constructor(vnode: StatesHost) {
    this.#vnode = vnode;
  }

  optionsChanged(): void {
    this.#optionChanges++;
  }

  get revision(): number {
    return this.#vnode.meta.purposeChanges + this.#optionChanges;
  }

  get droppedUids(): ReadonlySet<number> {
    return this.#vnode.meta.marks.hidden;
  }

  get keepDays(): number {
    return this.#vnode.config.options.keep[2];
  }

  uniformFrom(): number {
    const { meta, config } = this.#vnode;
    const { hidden, moved } = meta.marks;
    if (hidden.size > 0 || moved.size > 0 || meta.hasKeptColumns) return Infinity;
    const { stableKeeps = [] } = config;
    if (stableKeeps.length === 0) return -Infinity;
    return this.keptFrom(stableKeeps.reduce((min, { days }) => Math.min(min, days), this.keepDays));
  }

  of(tid: number): TableState {
    const { meta, retention } = this.#vnode;
    const schema = meta.schemaOf(tid);
    if (schema === undefined) return PURGED;
    const { hidden, moved } = meta.marks;
    const { keptColumns } = schema;
    const keepDays = retention.keepDays(schema.uid);
    const uid = meta.tables.uid(tid);
    if (moved.has(uid)) return { purpose: 'moved', droppedUid: 0, keptColumns, keepDays };
    const droppedUid = hidden.has(uid) ? uid : schema.uid;
    if (hidden.has(droppedUid)) return { purpose: 'dropped', droppedUid, keptColumns, keepDays };
    return { purpose: 'live', droppedUid: 0, keptColumns, keepDays };
  }

  keptFrom(keepDays: number): number {
    const { retention } = this.#vnode;
    return retention.timeAt(retention.nowMs - keepDays * MS_PER_DAY);
  }
}
