/**
 * Resolves the rows of a submit whose timestamps are stored already, where the store would resolve
 * them in another way than is wanted.
 *
 * A store's policy never changes, because it applies whenever rows are read or merged. The leader
 * logs the outcome instead, so replicas, replays, splits and restores need not know what was wanted.
 */
import {
  MAX_COMBINED_BYTES,
  SubmitWriter,
  invalidOperation,
  type Cell,
  type Column,
  type SubmitMode,
} from '@tdnode/common';
import {
  resolveValue,
  type DuplicatePolicy,
  type FoundRows,
  type Store,
  type WantedValues,
} from '@tdnode/tsdb';
import type { SentGroup } from './sent-group.ts';

/**
 * How a row with a stored timestamp is resolved: by one of the store's policies, or in two further
 * ways. `named`: the columns that the row names replace the stored ones. `completed`: the row's
 * values replace only the stored NULLs.
 */
export type Outcome = DuplicatePolicy | 'named' | 'completed';

/** A submit, and the store that it is compared with. */
export interface Comparison {
  readonly groups: readonly SentGroup[];
  readonly payloadBytes: number;
  readonly store: Store;
  readonly policy: DuplicatePolicy;
  readonly wanted: Outcome;
}

/** The number of rows that are not stored, and the groups to log instead of the submit's, if any. */
export interface Resolution {
  readonly discarded: number;
  readonly rewritten?: { readonly payload: Uint8Array; readonly mode: SubmitMode };
}

/** Each search reads all unmerged copies of a row. Beyond this many, they are replaced by one. */
const MAX_COPIES = 64;

const NO_VALUES: WantedValues = { columns: [], charge: () => {} };

/** Throws if the store cannot be read, or the result would be too large. */
export function resolveDuplicates(comparison: Comparison): Resolution {
  if (comparison.wanted === 'first') return discard(comparison);
  if (comparison.wanted === 'completed') return complete(comparison);
  // Replacing hides rows in files, which slows reads until a compaction.
  if (!comparison.groups.some((group) => mustReplace(group, comparison))) return { discarded: 0 };
  return { discarded: 0, rewritten: { payload: combine(comparison), mode: 'replace' } };
}

function discard({ groups, store, policy }: Comparison): Resolution {
  const parts = groups.map((group) => partition(group.findIn(store, NO_VALUES)));
  const discarded = parts.reduce((sum, { duplicates }) => sum + duplicates.length, 0);
  if (discarded === 0 || policy === 'first') return { discarded };
  return { discarded, rewritten: onlyFresh(groups, parts) };
}

/** The submit without its duplicates. `parts` has the rows of each group that meet no stored row. */
function onlyFresh(
  groups: readonly SentGroup[],
  parts: readonly { readonly fresh: readonly number[] }[],
): NonNullable<Resolution['rewritten']> {
  const writer = new SubmitWriter();
  groups.forEach((group, i) => group.copy(writer, parts[i]!.fresh));
  return { payload: writer.view(), mode: 'insert' };
}

/**
 * Resolves the outcome `completed`. A duplicate counts as discarded if it has no value that its
 * stored row lacks.
 */
function complete(comparison: Comparison): Resolution {
  const { groups, store } = comparison;
  let discarded = 0;
  let completing = 0;
  const parts = groups.map((group) => {
    const columns = group.namedColumns;
    const stored = group.findIn(store, { columns, charge: sizeLimit(0) });
    const part = partition(stored);
    const sent = part.duplicates.length === 0 ? [] : columns.map((one) => group.valuesOf(one)!);
    for (const row of part.duplicates) {
      const adds = sent.some((values, at) => stored[row]![at] === null && values[row] !== null);
      if (adds) completing++;
      else discarded++;
    }
    return part;
  });
  if (completing > 0)
    return { discarded, rewritten: { payload: combine(comparison), mode: 'replace' } };
  // Leave the duplicates out of the submit. Otherwise a point that is sent again and again would be
  // stored each time, and its copies would slow every later search for it.
  return discarded === 0 ? { discarded } : { discarded, rewritten: onlyFresh(groups, parts) };
}

/** Whether the store's policy might give some row of the group a value that is not wanted, or has too many copies. */
function mustReplace(group: SentGroup, { store, policy, wanted }: Comparison): boolean {
  const columns = group.namedColumns;
  let mostCopies = 0;
  const onCopies = (copies: number): void => {
    mostCopies = Math.max(mostCopies, copies);
  };
  const stored = group.findIn(store, { columns, charge: sizeLimit(0), onCopies });
  if (mostCopies > MAX_COPIES) return true;
  const { duplicates } = partition(stored);
  if (duplicates.length === 0) return false;
  // Only `last` erases the columns that a row omits.
  const omitsColumns = columns.length < group.allColumns.length;
  if (omitsColumns && (policy === 'last' || wanted === 'last')) return true;
  return columns.some((column, index) => {
    const sent = group.valuesOf(column)!;
    return duplicates.some((row) => {
      const old = stored[row]![index]!;
      return !Object.is(valueOf(policy, old, sent[row]), valueOf(wanted, old, sent[row]));
    });
  });
}

/** Returns groups with every row of the submit as it is to be stored. */
export function combine({ groups, store, wanted, payloadBytes }: Comparison): Uint8Array {
  const writer = new SubmitWriter();
  const charge = sizeLimit(payloadBytes);
  for (const group of groups) {
    const columns = wanted === 'last' ? group.namedColumns : group.allColumns;
    const stored = group.findIn(store, { columns, charge });
    const { fresh, duplicates } = partition(stored);
    const cellsOf = (column: Column, index: number): Cell[] => {
      const sent = group.valuesOf(column);
      return duplicates.map((row) => valueOf(wanted, stored[row]![index]!, sent?.[row]));
    };
    group.write(writer, duplicates, columns, cellsOf);
    group.copy(writer, fresh);
  }
  return writer.view();
}

/** `sent` is undefined if the row omits the column. */
function valueOf(outcome: Outcome, stored: Cell, sent: Cell | undefined): Cell {
  if (outcome === 'completed') return stored ?? sent ?? null;
  if (outcome !== 'named') return resolveValue(outcome, stored, sent ?? null);
  return sent === undefined ? stored : sent;
}

/** The numbers of the rows that meet no stored row, and of those that do. */
function partition(stored: FoundRows): { fresh: number[]; duplicates: number[] } {
  const fresh: number[] = [];
  const duplicates: number[] = [];
  stored.forEach((values, row) => (values === undefined ? fresh : duplicates).push(row));
  return { fresh, duplicates };
}

function sizeLimit(initialBytes: number): WantedValues['charge'] {
  let total = initialBytes;
  return (bytes) => {
    total += bytes;
    if (total <= MAX_COMBINED_BYTES) return;
    throw invalidOperation(
      'too many rows to overwrite at once',
      `with their stored values they exceed ${MAX_COMBINED_BYTES >> 20} MiB in one vgroup; send fewer rows at a time`,
    );
  };
}
