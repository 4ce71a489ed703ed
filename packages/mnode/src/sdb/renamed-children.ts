/**
 * A supertable that is undropped under another name gives all its children new names. They are added
 * to a stage under those names, and the undrop exchanges them for the dropped ones. `stageUndrop`
 * records spread that work over many steps. The result is the same without them.
 */
import { isStateTableName, runSteps, type Steps } from '@tdnode/common';
import { encodeChanges, type Change, type Dropped } from '@tdnode/contracts';
import type { TableIndex } from '../pages/table-index.ts';
import { decodeBatch } from './batch.ts';
import { TABLES_PER_RECORD } from './bounded-records.ts';
import { schemaChange } from './change-queue.ts';
import type { DbState } from './db-state.ts';
import { discardStage, type Stage, type Stages } from './staged-tables.ts';
import type { SdbState } from './state.ts';

/**
 * The number of changes in one payload, which a vnode applies without a pause. Payloads are
 * numbered, so all mnodes must divide the changes in the same way.
 */
const CHANGES_PER_PAYLOAD = 1000;
/**
 * An undrop that was logged below this level had larger payloads. The replay of such a WAL must
 * divide them as before, or its numbers would differ from those that the vnodes have applied.
 */
const SMALL_PAYLOADS_LEVEL = 40;
const EARLIER_CHANGES_PER_PAYLOAD = 10_000;

/**
 * Returns a child table's name when its supertable is restored as `newSupertable`. Under a new name
 * the children get a prefix, so that their old names stay free for the children of a supertable
 * that has replaced the dropped one.
 */
export function childName(child: string, supertable: string, newSupertable: string): string {
  return isStateTableName(child) ? child : childPrefix(supertable, newSupertable) + child;
}

/** What `childName` puts before the names of a supertable's children. */
export function childPrefix(supertable: string, newSupertable: string): string {
  return newSupertable === supertable || isStateTableName(supertable) ? '' : `${newSupertable}_`;
}

/** The children of one dropped supertable, as far as they have been staged under their new names. */
export class RenamedChildren implements Stage {
  readonly tables: TableIndex;
  /** The new name of the supertable. */
  readonly name: string;
  /** By vgroup: the schema, the new names of its children there, and the change that shows them again. */
  readonly payloads = new Map<number, Uint8Array[]>();
  readonly steps: Steps<void>;
  isComplete = false;

  constructor(tables: TableIndex, entry: Dropped, name: string, changesPerPayload: number) {
    this.tables = tables;
    this.name = name;
    this.steps = this.#stage(entry, changesPerPayload);
  }

  /** Each step takes the same tables on every mnode, however its pages are filled. */
  *#stage(entry: Dropped, changesPerPayload: number): Steps<void> {
    const prefix = childPrefix(entry.name, this.name);
    const schema = decodeBatch(entry.records).find((record) => record.kind === 'putSchema')!;
    const first = schemaChange({ ...schema, name: this.name });
    const unsent = new Map<number, Change[]>();
    let count = 0;
    for (const child of this.tables.childrenOf(entry.id, 'dropped').slices()) {
      while (child.next()) {
        const { uid, vgId } = child;
        const name = prefix + child.text;
        this.tables.add(Buffer.from(name), child, this);
        const changes = unsent.get(vgId) ?? [first];
        unsent.set(vgId, changes);
        changes.push({ kind: 'reveal', uid, name });
        if (changes.length === changesPerPayload) this.#addPayload(vgId, changes.splice(0));
        if (++count % TABLES_PER_RECORD === 0) yield;
      }
    }
    for (const [vgId, changes] of unsent) {
      this.#addPayload(vgId, [...changes, { kind: 'reveal', uid: entry.id, name: this.name }]);
      if (count >= TABLES_PER_RECORD) yield;
    }
    this.isComplete = true;
  }

  #addPayload(vgId: number, changes: readonly Change[]): void {
    this.payloads.getOrInsert(vgId, []).push(encodeChanges(changes));
  }
}

/** Whether `undrop` would have nothing left to stage. */
export function areChildrenStaged(stages: Stages, entry: Dropped, name: string): boolean {
  const stage = stages.get(-entry.id);
  return stage instanceof RenamedChildren && stage.name === name && stage.isComplete;
}

/** Applies `stageUndrop`: stages up to `TABLES_PER_RECORD` more children. */
export function stageUndrop(state: SdbState, db: DbState, entry: Dropped, name: string): void {
  stageFor(state, db, entry, name).steps.next();
}

/** Stages the remaining children, and takes the stage out of `stages`. */
export function takeRenamedChildren(
  state: SdbState,
  db: DbState,
  entry: Dropped,
  name: string,
): RenamedChildren {
  const stage = stageFor(state, db, entry, name);
  runSteps(stage.steps);
  state.stages.delete(-entry.id);
  return stage;
}

function stageFor(state: SdbState, db: DbState, entry: Dropped, name: string): RenamedChildren {
  const { stages } = state;
  const earlier = stages.get(-entry.id);
  if (earlier instanceof RenamedChildren && earlier.name === name) return earlier;
  // An undrop under yet another name may have failed.
  discardStage(stages, -entry.id);
  const changesPerPayload =
    state.featureLevel < SMALL_PAYLOADS_LEVEL ? EARLIER_CHANGES_PER_PAYLOAD : CHANGES_PER_PAYLOAD;
  const stage = new RenamedChildren(db.tables, entry, name, changesPerPayload);
  stages.set(-entry.id, stage);
  return stage;
}
