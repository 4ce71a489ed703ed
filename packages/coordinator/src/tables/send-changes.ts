/** Sends changes to the vgroups of their tables, and follows the tables that a split moves. */
import { retryAfterSplit } from '@tdnode/client';
import { ErrorCode, TaosError, type VgId } from '@tdnode/common';
import {
  encodeChanges,
  withAnnouncedTags,
  type Change,
  type TableMeta,
  type TagAssignment,
} from '@tdnode/contracts';
import { placedVnodes } from '../catalog/placed-vnodes.ts';
import type { TableScope } from './table-scope.ts';

/** A WAL record ends at either limit, because the engine applies it without yielding. */
const RECORD_CHANGES = 1024;
const RECORD_TAG_BYTES = 1024 * 1024;

/** A child table or normal table, as it was looked up. */
export type TableRef = Pick<TableMeta, 'name' | 'uid' | 'schemaUid' | 'vgId'>;

/** Something to change in one table. It is applied atomically, and at most once. */
export interface TableEdit {
  readonly table: TableRef;
}

/** Called with the edits of each WAL record, once it is stored. */
export type OnApplied<Edit> = (edits: readonly Edit[]) => void;

/** Applies edits in all their vgroups at once. After an error, some may have been applied. */
export async function sendToTables<Edit extends TableEdit>(
  scope: TableScope,
  edits: readonly Edit[],
  changesOf: (edit: Edit) => readonly Change[],
  onApplied?: OnApplied<Edit>,
): Promise<void> {
  const { mnode, vnodes, clock } = scope.environment;
  // A retry leaves out what has succeeded, since deleting again could remove newer rows.
  const pending = new Map(edits.map((edit) => [edit, edit.table.vgId]));
  const sendTo = async (vgId: VgId, own: readonly Edit[]): Promise<void> => {
    for (const record of inRecords(own, changesOf)) {
      scope.account.throwIfAborted();
      await withAnnouncedTags(mnode.directory, vgId, record.assignments, async (proof) => {
        await vnodes.write(vgId, 'change', markedPayload(scope, [...record.changes, ...proof]));
        for (const edit of record.edits) pending.delete(edit);
        onApplied?.(record.edits);
      });
    }
  };
  let isRetry = false;
  await retryAfterSplit(clock, async () => {
    if (isRetry) await relocate(scope, pending);
    isRetry = true;
    await allSettled(Array.from(byVgroup(pending), ([vgId, own]) => sendTo(vgId, own)));
  });
}

/** Applies a change to all child tables of a supertable, also the dropped ones, atomically within each vgroup. */
export async function sendToSupertable(
  scope: TableScope,
  { name, uid }: Pick<TableRef, 'name' | 'uid'>,
  change: Change,
): Promise<void> {
  const { environment, db, account } = scope;
  const payload = markedPayload(scope, [change]);
  const done = new Set<VgId>();
  await retryAfterSplit(environment.clock, async () => {
    const found = await environment.mnode.lookUp(db, [name]);
    if (found?.tables[0]?.uid !== uid) throw tableGone(db, name);
    account.throwIfAborted();
    const { vgroups, hidden = [] } = found.database;
    const vnodes = placedVnodes(environment, [{ vgroups: [...vgroups, ...hidden] }]);
    const sendTo = async (vgId: VgId): Promise<void> => {
      if (done.has(vgId)) return;
      await vnodes.write(vgId, 'change', payload);
      done.add(vgId);
    };
    const sendToHidden = async (vgId: VgId): Promise<void> => {
      try {
        await sendTo(vgId);
      } catch (error) {
        const now = await environment.mnode.database(db);
        const left = [...(now?.vgroups ?? []), ...(now?.hidden ?? [])];
        // If the vgroup is gone, its last dropped table was purged meanwhile, so the error is
        // ignored.
        if (left.some((vgroup) => vgroup.vgId === vgId)) throw error;
      }
    };
    await allSettled([
      ...vgroups.map(({ vgId }) => sendTo(vgId)),
      ...hidden.map(({ vgId }) => sendToHidden(vgId)),
    ]);
  });
}

function markedPayload(
  { copiedFrom, keepDeleted }: TableScope,
  changes: readonly Change[],
): Uint8Array<ArrayBuffer> {
  const copy: Change[] = copiedFrom === undefined ? [] : [{ kind: 'copy', copiedFrom }];
  return encodeChanges([...copy, ...changes, ...(keepDeleted === undefined ? [] : [keepDeleted])]);
}

/** Looks up the current vgroup of each edit's table. */
async function relocate(
  { environment, db }: TableScope,
  vgIds: Map<TableEdit, VgId>,
): Promise<void> {
  const edits = [...vgIds.keys()];
  const names = edits.map(({ table }) => table.name);
  const metas = await environment.mnode.tables(db, names);
  for (const [i, edit] of edits.entries()) {
    const meta = metas[i];
    if (meta?.uid !== edit.table.uid) throw tableGone(db, edit.table.name);
    vgIds.set(edit, meta.vgId);
  }
}

function byVgroup<Edit>(vgIds: ReadonlyMap<Edit, VgId>): Map<VgId, Edit[]> {
  const groups = new Map<VgId, Edit[]>();
  for (const [edit, vgId] of vgIds) groups.getOrInsert(vgId, []).push(edit);
  return groups;
}

/** What one WAL record does. */
interface EditRecord<Edit> {
  readonly edits: readonly Edit[];
  readonly changes: readonly Change[];
  readonly assignments: readonly TagAssignment[];
}

function* inRecords<Edit extends TableEdit>(
  edits: readonly Edit[],
  changesOf: (edit: Edit) => readonly Change[],
): Generator<EditRecord<Edit>> {
  for (let next = 0; next < edits.length;) {
    const first = next;
    const changes: Change[] = [];
    const assignments: TagAssignment[] = [];
    let tagBytes = 0;
    while (next < edits.length && changes.length < RECORD_CHANGES && tagBytes < RECORD_TAG_BYTES) {
      const edit = edits[next++]!;
      for (const change of changesOf(edit)) {
        changes.push(change);
        if (change.kind !== 'setTag') continue;
        assignments.push({ ...change, schemaUid: edit.table.schemaUid });
        if (change.value instanceof Uint8Array) tagBytes += change.value.length;
      }
    }
    yield { edits: edits.slice(first, next), changes, assignments };
  }
}

/**
 * Waits for all writes, and then throws one of their errors. A refusal because of a split is thrown
 * only if there is no other error: it causes a retry, which must not repeat a write whose outcome
 * is unknown.
 */
async function allSettled(work: readonly Promise<unknown>[]): Promise<void> {
  let refusal: TaosError | undefined;
  for (const outcome of await Promise.allSettled(work)) {
    if (outcome.status === 'fulfilled') continue;
    const error: unknown = outcome.reason;
    if (!(error instanceof TaosError) || error.code !== ErrorCode.TDB_TABLE_RECONFIGURE)
      throw error;
    refusal = error;
  }
  if (refusal !== undefined) throw refusal;
}

/** The error for a table that a running change has looked up before. */
export function tableGone(db: string, name: string): TaosError {
  return new TaosError(ErrorCode.MND_INVALID_TABLE_NAME, undefined, {
    detail: `table ${db}.${name} was dropped or renamed meanwhile`,
  });
}
