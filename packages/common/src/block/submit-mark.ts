/**
 * The mark that may begin a submit payload: a group header without columns, which says how the
 * payload's rows are to be applied (docs/internals/formats/submit.md).
 */
import { SUBMIT_RULES, type SubmitRule } from './duplicate-rule.ts';

/** The size of a mark, which is that of a group's header. */
export const SUBMIT_MARK_BYTES = 40;

/** A mode is stored as its position. */
const MODES = ['insert', 'replace', 'erase'] as const;
/** So is a rule. */
const RULES = [undefined, ...SUBMIT_RULES] as const;

const COLUMNS_AT = 12;
const MODE_AT = 14;
/** This bit of the mode's byte says that the last two fields hold a write id. */
const HAS_WRITE_ID = 0x80;
const RULE_AT = 15;
/** The highest two bits of the rule's byte hold the position in `MERGE_TARGETS`. */
const MERGE_SHIFT = 6;
const RULE_MASK = (1 << MERGE_SHIFT) - 1;
const MERGE_TARGETS = [undefined, 'live', 'dropped'] as const;
/**
 * This field holds `undoId` if the mark has a sender, and `copiedFrom` otherwise. They can share it
 * because a pipe's write never has a sender.
 */
const ID_AT = 16;
const SENDER_AT = 24;
const NUMBER_AT = 32;
const OLDEST_AT = 36;

/**
 * What a row does to a stored row with its timestamp. With `insert`, the database's `update` option
 * decides. With `replace`, it takes that row's place whole. With `erase`, it only deletes that row.
 */
export type SubmitMode = (typeof MODES)[number];

/** The kind of table to which an undo writes while it merges a successor into a dropped table. */
export type MergeTarget = NonNullable<(typeof MERGE_TARGETS)[number]>;

/** Identifies a write without a `sender`, so that a vnode stores it once however often it is sent. */
export interface WriteId {
  /** A random id of one thread's writes to one vgroup. */
  readonly session: number;
  /** Ascends within the session, and has 32 bits. */
  readonly number: number;
  /** The session no longer waits for any write with a lower number than this. */
  readonly oldest: number;
}

/** The contents of a mark. */
export interface SubmitMark {
  readonly mode: SubmitMode;
  /** Overrides `update` for an `insert`. Only the leader acts on it, before it logs the rows. */
  readonly rule: SubmitRule | undefined;
  /**
   * Set for the writes of a merge. The vnode then requires tables of this kind, and accepts rows of
   * any age, also for sealed tables.
   */
  readonly mergeTarget: MergeTarget | undefined;
  /** The id of the database that a pipe has copied the rows from, or 0. */
  readonly copiedFrom: number;
  /** Unless `sender` is 0, a vnode applies each `number` of it once, like those of changes. */
  readonly sender: number;
  readonly number: number;
  /** With a sender: the statement for which the undo log keeps the changed rows, or 0. */
  readonly undoId: number;
  readonly writeId: WriteId | undefined;
}

const UNMARKED: SubmitMark = {
  mode: 'insert',
  rule: undefined,
  mergeTarget: undefined,
  copiedFrom: 0,
  sender: 0,
  number: 0,
  undoId: 0,
  writeId: undefined,
};

/** Whether the header at this offset is a mark. */
export function isMarkAt(payload: Uint8Array, at: number): boolean {
  return payload[at + COLUMNS_AT] === 0 && payload[at + COLUMNS_AT + 1] === 0;
}

/** Returns a payload's mark, or the defaults if it has none. */
export function readMark(payload: Uint8Array): SubmitMark {
  if (!isMarkAt(payload, 0)) return UNMARKED;
  const view = new DataView(payload.buffer, payload.byteOffset);
  const hasWriteId = (payload[MODE_AT]! & HAS_WRITE_ID) !== 0;
  const sender = hasWriteId ? 0 : view.getFloat64(SENDER_AT, true);
  const id = view.getFloat64(ID_AT, true);
  return {
    mode: MODES[payload[MODE_AT]! & ~HAS_WRITE_ID]!,
    rule: RULES[payload[RULE_AT]! & RULE_MASK],
    mergeTarget: MERGE_TARGETS[payload[RULE_AT]! >> MERGE_SHIFT],
    copiedFrom: sender === 0 ? id : 0,
    sender,
    number: hasWriteId ? 0 : view.getFloat64(NUMBER_AT, true),
    undoId: sender === 0 ? 0 : id,
    writeId: hasWriteId ? readWriteId(view) : undefined,
  };
}

function readWriteId(mark: DataView): WriteId {
  return {
    session: mark.getFloat64(SENDER_AT, true),
    number: mark.getUint32(NUMBER_AT, true),
    oldest: mark.getUint32(OLDEST_AT, true),
  };
}

/** Returns a copy of a payload with a write id. Its mark, if it has one, must have no sender. */
export function withWriteId(payload: Uint8Array, id: WriteId): Uint8Array {
  const added = isMarkAt(payload, 0) ? 0 : SUBMIT_MARK_BYTES;
  // A short copy comes from Buffer's pool.
  const copy = Buffer.allocUnsafe(added + payload.length);
  copy.fill(0, 0, added);
  copy.set(payload, added);
  const view = new DataView(copy.buffer, copy.byteOffset);
  view.setUint32(0, SUBMIT_MARK_BYTES, true);
  putWriteId(view, id);
  return copy;
}

function putWriteId(mark: DataView, { session, number, oldest }: WriteId): void {
  mark.setUint8(MODE_AT, mark.getUint8(MODE_AT) | HAS_WRITE_ID);
  mark.setFloat64(SENDER_AT, session, true);
  mark.setUint32(NUMBER_AT, number, true);
  mark.setUint32(OLDEST_AT, oldest, true);
}

/** Returns a copy of an unmarked payload after a mark. */
export function markSubmit(
  payload: Uint8Array,
  {
    mode = 'insert',
    rule,
    mergeTarget,
    copiedFrom = 0,
    sender = 0,
    number = 0,
    undoId = 0,
    writeId,
  }: Partial<SubmitMark>,
): Uint8Array<ArrayBuffer> {
  const marked = new Uint8Array(SUBMIT_MARK_BYTES + payload.length);
  const view = new DataView(marked.buffer);
  view.setUint32(0, SUBMIT_MARK_BYTES, true);
  marked[MODE_AT] = MODES.indexOf(mode);
  marked[RULE_AT] = RULES.indexOf(rule) | (MERGE_TARGETS.indexOf(mergeTarget) << MERGE_SHIFT);
  view.setFloat64(ID_AT, sender === 0 ? copiedFrom : undoId, true);
  view.setFloat64(SENDER_AT, sender, true);
  view.setFloat64(NUMBER_AT, number, true);
  if (writeId !== undefined) putWriteId(view, writeId);
  marked.set(payload, SUBMIT_MARK_BYTES);
  return marked;
}
