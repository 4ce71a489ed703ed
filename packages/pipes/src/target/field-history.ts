/**
 * A column or tag is *reused* if the source adds it under a name that the target already has. The
 * values that it has then are its *history*. The source has NULL for them, which must not erase them.
 */
import type { CopiedField, Copy, TableMeta } from '@tdnode/contracts';
import { timesOf } from '../local/digest.ts';
import type { Block } from '../protocol/calls.ts';
import { FIRST_TABLE } from '../protocol/tables.ts';
import type { Copies } from './copies.ts';
import { UNMEASURED, isAnnounced } from './fields.ts';

/** Finds out which history the fields have that `copy` reuses, and `old` did not. */
export async function withMeasuredHistory(
  copies: Copies,
  meta: TableMeta,
  old: Copy | undefined,
  copy: Copy,
): Promise<Copy> {
  const isAdopted = old === undefined && fieldsOf(copy).some(({ isReused }) => isReused);
  // A table cannot be announced before it exists, so an interrupted call may have created it.
  if (isAdopted && copies.hasOwners && (await isEmpty(copies, meta))) return withoutHistory(copy);
  if (fieldsOf(copy).every(({ historyEnd }) => historyEnd !== UNMEASURED)) return copy;
  const others = await copies.tables.copies.otherCopies({ ...copies.owned, uid: copy.uid });
  const historyEnd = await copies.database.newestTime(meta.name);
  return mapFields(copy, (field) => {
    if (field.historyEnd !== UNMEASURED) return field;
    const hasIt = (one: Copy | undefined): boolean =>
      fieldsOf(one).some(({ colId }) => colId === field.colId);
    // Another plant has added it first, and fills it only in its own tables.
    const isAnothers = others.some(
      (other) => hasIt(other) || isAnnounced(fieldsOf(other), field.sourceName),
    );
    return isAnothers && !hasIt(old) ? ordinary(field) : { ...field, historyEnd };
  });
}

/** Whether it has no rows, and no child table with tags that the sender could overwrite. */
async function isEmpty(copies: Copies, { kind, name }: TableMeta): Promise<boolean> {
  if ((await copies.database.newestTime(name)) > -Infinity) return false;
  if (kind === 'normal') return true;
  const request = { ...copies.owned, schema: name, after: FIRST_TABLE };
  const { schemas, remaining } = await copies.tables.copies.listCopies(request);
  return remaining === 0 && schemas.every(({ tables }) => tables.length === 0);
}

/** Rows from before a column was dropped may arrive after it was added again, and belong to its history. */
export function withLateHistory(copy: Copy, { layout, batch }: Block): Copy {
  const isSent = ({ sourceId }: CopiedField): boolean =>
    layout.columns.some(({ colId }) => colId === sourceId);
  const dropped = copy.columns!.filter((field) => field.isDropped && isSent(field));
  return mapFields(copy, (field) => {
    if (field.historyEnd === undefined || !dropped.some(({ colId }) => colId === field.colId))
      return field;
    return {
      ...field,
      historyEnd: timesOf(batch).reduce((a, b) => Math.max(a, b), field.historyEnd),
    };
  });
}

/** From now on, the source's NULLs count like its other values. */
export function withoutHistory(copy: Copy): Copy {
  return mapFields(copy, ordinary);
}

/** For each column of a block, the last time of its history. Undefined if no row lies in any. */
export function historyEndsOf(
  { columns = [] }: Copy,
  { layout, batch }: Block,
): number[] | undefined {
  const reused = columns.filter(({ historyEnd }) => historyEnd !== undefined);
  if (reused.length === 0) return undefined;
  const ends = layout.columns.map(
    ({ colId }) => reused.find(({ sourceId }) => sourceId === colId)?.historyEnd ?? -Infinity,
  );
  const last = Math.max(...ends);
  return timesOf(batch).some((time) => time <= last) ? ends : undefined;
}

function ordinary({ historyEnd: _end, ...field }: CopiedField): CopiedField {
  return { ...field, isReused: false };
}

function fieldsOf(copy: Copy | undefined): CopiedField[] {
  return [...(copy?.columns ?? []), ...(copy?.tags ?? [])];
}

function mapFields(copy: Copy, change: (field: CopiedField) => CopiedField): Copy {
  return { ...copy, columns: copy.columns!.map(change), tags: copy.tags!.map(change) };
}
