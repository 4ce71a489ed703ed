/**
 * The write path of a vnode: validates a batch of writes, appends it to the WAL, applies it and
 * acknowledges it. A write is a submit (rows), a change (table metadata or a delete) or a digest
 * (pins a view for `check database`).
 *
 * - A write is validated before it is logged, so every WAL record can be applied.
 * - Versions follow arrival order.
 * - Consecutive submits are appended with one WAL write, up to one that must be compared with
 *   stored rows (duplicates/duplicates.ts). Each change is appended and applied on its
 *   own, because later writes are validated against it.
 * - With `walLevel 2` and `fsync 0`, one sync for all writes precedes the first acknowledgement.
 *   Otherwise a sync follows within `fsync` ms.
 * - With other replicas, the acknowledgement may come later.
 */
import { requireRepresentable } from '@tdnode/codec';
import {
  CorruptionError,
  ErrorCode,
  TaosError,
  SUBMIT_MARK_BYTES,
  type SubmitMark,
  isMarkAt,
  readMark,
  readGroups,
  trailerOf,
  reportIfBug,
} from '@tdnode/common';
import {
  RecordType,
  changeList,
  decodeChanges,
  encodeChanges,
  type Change,
} from '@tdnode/contracts';
import { RECORD_HEADER_BYTES } from '@tdnode/wal';
import { checkCorrection } from './correction.ts';
import type { EarlierSubmits } from './duplicates/duplicates.ts';
import type { Meta } from './meta/meta.ts';
import { applyChanges, replayWrite } from './replay-record.ts';
import { checkGroup, checkTags, checkTimes, type TimeBounds } from './submit-check.ts';
import { payloadOf, type CheckedSubmit, type VnodeWrite } from './vnode-write.ts';
import type { Vnode } from './vnode.ts';

/** See `awaitFinal`. */
const ACKNOWLEDGED_WHEN_FINAL: ReadonlySet<Change['kind']> = new Set([
  'sequence',
  'setTag',
  'copy',
]);

/**
 * Executes the writes in order. Failures are stored in each write's `error` instead of being
 * thrown.
 */
export function runWrites(vnode: Vnode, writes: readonly VnodeWrite[]): void {
  const refusal = vnode.writeRefusal();
  if (refusal !== undefined) {
    for (const write of writes) write.error = refusal;
    return;
  }
  const before = vnode.appliedVersion;
  for (let from = 0; from < writes.length;) {
    const kind = kindOf(writes[from]!);
    let to = from + 1;
    while (to < writes.length && kindOf(writes[to]!) === kind) to++;
    const run = writes.slice(from, to);
    if (kind === 'submit') runSubmits(vnode, run);
    else if (kind === 'correction') runCorrections(vnode, run);
    else if (kind === 'digest') runDigests(vnode, run);
    else runChanges(vnode, run);
    from = to;
  }
  if (vnode.appliedVersion === before) return;
  vnode.lastWriteVersion = vnode.appliedVersion;
  persistBatch(vnode);
}

function kindOf(write: VnodeWrite): VnodeWrite['kind'] | 'correction' {
  const isMarked = write.kind === 'submit' && isMarkAt(write.bytes, write.at + RECORD_HEADER_BYTES);
  return isMarked && readMark(payloadOf(write)).sender !== 0 ? 'correction' : write.kind;
}

/**
 * Makes the batch as durable as the database's options require. Its writes are then acknowledged,
 * or wait for a quorum.
 */
function persistBatch(vnode: Vnode): void {
  try {
    // This may start a sync, so it comes after the whole batch is logged.
    vnode.replica.requestFinal(vnode.waiting.takeWantedFinal());
    vnode.replica.persist();
  } catch (error) {
    reportIfBug(error);
    vnode.waiting.reject(error);
  }
}

function runSubmits(vnode: Vnode, writes: readonly VnodeWrite[]): void {
  const noSpace = vnode.replica.spaceRefusal();
  if (noSpace !== undefined) {
    for (const write of writes) write.error = noSpace;
    return;
  }
  const bounds = vnode.retention.bounds();
  const checked: CheckedSubmit[] = [];
  let covered = 0;
  const earlier: EarlierSubmits = {
    cover() {
      for (const { groups, tids } of checked.slice(covered))
        groups.forEach((group, i) => vnode.store.newest.cover(group, tids[i]!));
      covered = checked.length;
    },
    apply() {
      applySubmits(vnode, checked.splice(0));
      covered = 0;
    },
  };
  for (const write of writes) {
    const mark = readMark(payloadOf(write));
    if (mark.writeId !== undefined && vnode.storedWrites.hasPassed(mark.writeId)) {
      // Only the mark of a retry is logged. Its acknowledgement proves that of the original.
      write.length = SUBMIT_MARK_BYTES;
      checked.push({ write, groups: [], tids: [], mark });
      continue;
    }
    const sent = checkSubmit(vnode.meta, write, mark, bounds);
    if (sent === undefined) continue;
    write.error = vnode.remover.unreadRows.refusalOf(sent.groups);
    if (write.error !== undefined) continue;
    const resolved = vnode.duplicates.resolve(sent, earlier);
    if (resolved !== undefined) checked.push(resolved);
  }
  applySubmits(vnode, checked);
}

function applySubmits(vnode: Vnode, checked: readonly CheckedSubmit[]): void {
  if (checked.length === 0) return;
  const logged = checked.map((submit) => submit.write);
  if (!logAll(vnode, logged, RecordType.submit)) return;
  for (const { write, groups, tids, mark } of checked) {
    for (let i = 0; i < groups.length; i++) vnode.append(write.version, groups[i]!, tids[i]!);
    vnode.appliedVersion = write.version;
    if (mark.writeId !== undefined) vnode.storedWrites.record(mark.writeId, write.version);
    if (mark.copiedFrom !== 0 || mark.mergeTarget !== undefined) awaitFinal(vnode, write);
  }
}

/** Runs corrections one at a time, since each is compared with the rows that the others leave. */
function runCorrections(vnode: Vnode, writes: readonly VnodeWrite[]): void {
  for (const write of writes) {
    try {
      const mark = readMark(payloadOf(write));
      write.length = checkCorrection(vnode, payloadOf(write), mark);
      vnode.duplicates.carryKeptColumns(write, mark);
      // Deleting is the way to free a full disk.
      if (mark.mode !== 'erase') write.error = vnode.replica.spaceRefusal();
    } catch (error) {
      write.error = error;
    }
    if (write.error !== undefined || !logAll(vnode, [write], RecordType.submit)) continue;
    const payload = payloadOf(write);
    replayWrite(vnode, { version: write.version, type: RecordType.submit, payload });
    vnode.appliedVersion = write.version;
  }
}

/** Runs changes one at a time, since a change may depend on the previous one. */
function runChanges(vnode: Vnode, writes: readonly VnodeWrite[]): void {
  for (const write of writes) {
    let changes: readonly Change[];
    let mustBeFinal: boolean;
    try {
      changes = decodeChanges(payloadOf(write));
      mustBeFinal = changes.some(({ kind }) => ACKNOWLEDGED_WHEN_FINAL.has(kind));
      const id = changes.at(-1);
      if (id?.kind === 'once' && vnode.meta.senders.hasPassed(id)) changes = makeEmpty(write);
      requireRepresentable(changeList, changes, vnode.featureLevel);
      vnode.meta.check(changes);
    } catch (error) {
      write.error = error instanceof CorruptionError ? malformedMessage(error.what) : error;
      continue;
    }
    if (!logAll(vnode, [write], RecordType.change)) continue;
    applyChanges(vnode, write.version, payloadOf(write), changes);
    vnode.appliedVersion = write.version;
    if (mustBeFinal) awaitFinal(vnode, write);
  }
}

/**
 * Replaces a retry by an empty change. That is still logged, because its acknowledgement proves
 * that the original, which precedes it in the WAL, has reached its quorum too.
 */
function makeEmpty(write: VnodeWrite): readonly Change[] {
  const empty = encodeChanges([]);
  payloadOf(write).set(empty);
  write.length = empty.length;
  return [];
}

/**
 * Delays a write's response until it is final. This is for writes that nobody could restore if they
 * were lost: the mnode, pipes and the merges of an undrop do not repeat what is acknowledged, and
 * only the vnode stores tag values.
 */
function awaitFinal(vnode: Vnode, write: VnodeWrite): void {
  vnode.waiting.holdUntilFinal(write);
}

function runDigests(vnode: Vnode, writes: readonly VnodeWrite[]): void {
  if (!logAll(vnode, writes, RecordType.digest)) return;
  for (const { version } of writes) {
    vnode.readViews.open(version, vnode.meta, vnode.store);
    vnode.appliedVersion = version;
  }
}

/** Appends writes to the WAL as one batch. On failure, sets the error of each and returns false. */
function logAll(vnode: Vnode, writes: readonly VnodeWrite[], type: number): boolean {
  const { replica } = vnode;
  try {
    replica.beginBatch();
    for (const write of writes)
      write.version = replica.add(write.bytes, write.at, write.length, type);
    replica.writeBatch();
    for (const write of writes) vnode.waiting.add(write);
    return true;
  } catch (error) {
    for (const write of writes) write.error = error;
    return false;
  }
}

function checkSubmit(
  meta: Meta,
  write: VnodeWrite,
  mark: SubmitMark,
  bounds: TimeBounds,
): CheckedSubmit | undefined {
  try {
    const trailer = trailerOf(payloadOf(write));
    if (trailer !== undefined) write.length = trailer.payloadBytes;
    const groups = readGroups(payloadOf(write));
    const tids: Uint32Array[] = [];
    for (const group of groups) {
      tids.push(checkGroup(meta, group, mark.mergeTarget));
      if (mark.mergeTarget === undefined) checkTimes(meta, group, bounds);
    }
    if (trailer !== undefined) checkTags(meta, tids, trailer.tagHashes);
    return { write, groups, tids, mark };
  } catch (error) {
    write.error = error;
    return undefined;
  }
}

function malformedMessage(what: string): TaosError {
  return new TaosError(ErrorCode.TDB_MESSED_MSG, undefined, { detail: what });
}
