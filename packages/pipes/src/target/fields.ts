/** Matches the columns, or the tags, of a sender's table with those of its copy. Pure. */
import type { Column } from '@tdnode/common';
import { ANNOUNCED_COL_ID, NO_SOURCE_ID, asideName, type CopiedField } from '@tdnode/contracts';
import type { PipeColumn } from '../protocol/calls.ts';
import { followsSource } from './names.ts';

const COLUMN_NAME_BYTES = 64;

/** The `historyEnd` of a field that has just been reused. */
export const UNMEASURED = Infinity;
const REUSED = { isReused: true, historyEnd: UNMEASURED } as const;

/** The columns of both ends, or their tags. */
export interface Fields {
  readonly sent: readonly PipeColumn[];
  readonly own: readonly Column[];
  readonly known: readonly CopiedField[];
}

/** A step of `planRenames`. */
export interface Rename {
  readonly from: string;
  readonly to: string;
}

/** What a sent column is known as, unless the target has dropped that. */
export function knownOf(fields: Fields, { colId, name }: PipeColumn): CopiedField | undefined {
  const { own, known } = fields;
  const named = known.filter(
    (one) => one.sourceName === name && (colId === undefined || one.sourceId === NO_SOURCE_ID),
  );
  const field =
    known.find(({ sourceId }) => sourceId === colId) ??
    named.findLast(({ isDropped }) => !isDropped) ??
    named.at(-1);
  if (field === undefined || isDisplaced(fields, field)) return undefined;
  return own.some((column) => column.colId === field.colId) ? field : undefined;
}

/**
 * Whether a dropped column has returned at the source, while a later column that has taken over its
 * copy still exists. The returned column then needs a new copy.
 */
function isDisplaced({ sent, known }: Fields, field: CopiedField): boolean {
  const isSent = ({ sourceId }: CopiedField): boolean =>
    sent.some(({ colId }) => colId === sourceId);
  return (
    field.isDropped &&
    isSent(field) &&
    known.some((other) => other !== field && other.colId === field.colId && isSent(other))
  );
}

/** The sent columns under the names of their copies. One without a copy keeps its name. */
export function withOwnNames(fields: Fields): PipeColumn[] {
  return fields.sent.map((column) => ({
    ...column,
    name: copyOf(fields, column)?.name ?? column.name,
  }));
}

/**
 * The renames that give copies the names of their sent columns. `others` is what the other senders
 * of a supertable have, whose columns must keep their names until they have renamed them too.
 */
export function planRenames(fields: Fields, others: readonly CopiedField[]): Rename[] {
  const usersOf = ({ colId }: Column): CopiedField[] =>
    others.filter((other) => other.colId === colId && !other.isDropped);
  const moves = new Map<Column, string>();
  for (const sent of fields.sent) {
    const own = copyOf(fields, sent);
    if (own === undefined || own.name === sent.name) continue;
    const isAgreed = usersOf(own).every(({ sourceName }) => sourceName === sent.name);
    if (isAgreed && followsSource(own.name, own.colId, knownOf(fields, sent)!.sourceName))
      moves.set(own, sent.name);
  }
  const wanted = new Set(moves.values());
  const isLeftOver = (own: Column): boolean =>
    fields.known.some(({ colId }) => colId === own.colId) &&
    usersOf(own).length === 0 &&
    fields.sent.every((sent) => copyOf(fields, sent) !== own);
  // A column that has a wanted name makes way: for a swap, or since the source has dropped it.
  const inTheWay = fields.own.filter(
    (own) => wanted.has(own.name) && (moves.has(own) || isLeftOver(own)),
  );
  const aside = ({ name, colId }: Column): string => asideName(name, colId, COLUMN_NAME_BYTES);
  return [
    ...inTheWay.map((own) => ({ from: own.name, to: aside(own) })),
    ...Array.from(moves, ([own, to]) => ({
      from: inTheWay.includes(own) ? aside(own) : own.name,
      to,
    })),
  ];
}

/** The entries for the sent columns that the table lacks, and that are not announced yet. */
export function announcements(fields: Fields): CopiedField[] {
  const { sent, own, known } = fields;
  const isLacking = (column: PipeColumn): boolean =>
    copyOf(fields, column) === undefined && own.every(({ name }) => name !== column.name);
  return sent
    .filter((column) => isLacking(column) && !isAnnounced(known, column.name))
    .map(({ name }) => ({
      colId: ANNOUNCED_COL_ID,
      // The record may still be that of an earlier table, in which the id means another column.
      sourceId: NO_SOURCE_ID,
      sourceName: name,
      isDropped: false,
      isReused: false,
    }));
}

/** Whether it stands for a column that the pipe was about to add, and has not recorded since. */
export function isAnnouncement({ colId }: CopiedField): boolean {
  return colId === ANNOUNCED_COL_ID;
}

/** Whether the pipe was about to add a column with this name. */
export function isAnnounced(known: readonly CopiedField[], name: string): boolean {
  return known.some((field) => isAnnouncement(field) && field.sourceName === name);
}

/** Leaves out the announcements of columns that the table has not got. */
export function withoutRefused(
  known: readonly CopiedField[],
  grown: readonly Column[],
): CopiedField[] {
  return known.filter(
    (field) => !isAnnouncement(field) || grown.some(({ name }) => name === field.sourceName),
  );
}

/**
 * What is known once the table has grown to `grown`. `isCurrent` says that `sent` is the source's
 * whole schema as it is now, and that its renames have been dealt with. With `isMirror`, the
 * source has its columns from this table, and so also their earlier values.
 */
export function knownAfter(
  fields: Fields,
  grown: readonly Column[],
  { isCurrent, isMirror }: { readonly isCurrent: boolean; readonly isMirror: boolean },
): CopiedField[] {
  const { sent, own, known } = fields;
  const wasCopied = known.some((field) => !isAnnouncement(field));
  const after = new Map<CopiedField | PipeColumn, CopiedField>();
  for (const field of known) {
    if (isDisplaced(fields, field) || !grown.some(({ colId }) => colId === field.colId)) continue;
    // Without an id, it may be one that a restored source does not have yet.
    const isDropped = field.isDropped || (isCurrent && field.sourceId !== NO_SOURCE_ID);
    after.set(field, { ...field, isDropped });
  }
  for (const [position, column] of sent.entries()) {
    const field = knownOf(fields, column);
    const sourceId = column.colId ?? field?.sourceId ?? NO_SOURCE_ID;
    if (field !== undefined) {
      // A column of an earlier table of this name, which this one has added later.
      const isAdded =
        sourceId !== field.sourceId && known.some((one) => one.sourceId !== NO_SOURCE_ID);
      after.set(field, {
        ...field,
        sourceId,
        ...(isAdded && REUSED),
        ...(isCurrent && { sourceName: column.name, isDropped: false }),
      });
      continue;
    }
    // Ids are consecutive unless a column was dropped, which may have had this name.
    const mayBeAddedAgain = !isMirror && sourceId > (sent[0]!.colId ?? 0) + position;
    // An announced column was added by an interrupted call, and so has no earlier values.
    const existed =
      own.some(({ name }) => name === column.name) && !isAnnounced(known, column.name);
    after.set(column, {
      colId: grown.find(({ name }) => name === column.name)!.colId,
      sourceId,
      sourceName: column.name,
      isDropped: false,
      isReused: existed && mayBeAddedAgain,
      ...(existed && wasCopied && REUSED),
    });
  }
  // Older rows may arrive before the interrupted call is repeated, and must not end its announcements.
  const pending = withoutRefused(known, grown).filter(
    (field) => isAnnouncement(field) && sent.every(({ name }) => name !== field.sourceName),
  );
  return [...after.values(), ...pending];
}

function copyOf(fields: Fields, sent: PipeColumn): Column | undefined {
  const field = knownOf(fields, sent);
  return fields.own.find(({ colId }) => colId === field?.colId);
}
