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

/**
 * What a row does to a stored row with its timestamp. With `insert`, the database's `update` option
 * decides. With `replace`, it takes that row's place whole. With `erase`, it only deletes that row.
 */
export type SubmitMode = (typeof MODES)[number];

/** The kind of table to which an undo writes while it merges a successor into a dropped table. */
export type MergeTarget = NonNullable<(typeof MERGE_TARGETS)[number]>;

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
}

const UNMARKED: SubmitMark = {
  mode: 'insert',
  rule: undefined,
  mergeTarget: undefined,
  copiedFrom: 0,
  sender: 0,
  number: 0,
  undoId: 0,
};

/** Whether the header at this offset is a mark. */
export function isMarkAt(payload: Uint8Array, at: number): boolean {
  return payload[at + COLUMNS_AT] === 0 && payload[at + COLUMNS_AT + 1] === 0;
}

/** Returns a payload's mark, or the defaults if it has none. */
export function readMark(payload: Uint8Array): SubmitMark {
  if (!isMarkAt(payload, 0)) return UNMARKED;
  const view = new DataView(payload.buffer, payload.byteOffset);
  const sender = view.getFloat64(SENDER_AT, true);
  const id = view.getFloat64(ID_AT, true);
  return {
    mode: MODES[payload[MODE_AT]!]!,
    rule: RULES[payload[RULE_AT]! & RULE_MASK],
    mergeTarget: MERGE_TARGETS[payload[RULE_AT]! >> MERGE_SHIFT],
    copiedFrom: sender === 0 ? id : 0,
    sender,
    number: view.getFloat64(NUMBER_AT, true),
    undoId: sender === 0 ? 0 : id,
  };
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
  marked.set(payload, SUBMIT_MARK_BYTES);
  return marked;
}
