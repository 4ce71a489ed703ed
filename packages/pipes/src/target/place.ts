/** Gives a copy the name of the sender's table: undrops it, renames it, or moves another out of its way. */
import { TABLE_NAME_MAX } from '@tdnode/common';
import { asideName, type Copy, type CopyMatch, type SourceTable } from '@tdnode/contracts';
import { printName, printTableName } from '@tdnode/sql';
import { permanentReason } from '@tdnode/coordinator';
import type { Conflict, Definition } from '../protocol/calls.ts';
import { conflictOf, originalOf, withoutCopy, type Copies } from './copies.ts';
import { followsSource } from './names.ts';

type Placed = SourceTable & { readonly isSupertable?: boolean };

/** Whether `place` has anything to change. */
export function isMisplaced(copies: Copies, table: Placed, match: CopyMatch | undefined): boolean {
  if (match?.kind === 'unbound') return match.holder !== undefined;
  if (match?.kind !== 'copy') return match?.kind === 'dropped';
  return (
    match.name !== copies.givenName(table) && hasGivenName(copies, table, match.name, match.copy)
  );
}

function hasGivenName(copies: Copies, table: Placed, name: string, copy: Copy): boolean {
  // It has kept a former name while its plants disagreed, and this rename may settle that.
  const isRenamed = table.isSupertable === true && table.name !== copy.sourceName;
  if (isRenamed && copy.formerNames?.some((former) => former.name === name) === true) return true;
  return followsSource(name, copy.uid, copies.givenName({ ...table, name: copy.sourceName }));
}

/** Why a request may not go on with a table, before anything is changed for it. */
export function obstacleOf(
  copies: Copies,
  table: Placed,
  match: CopyMatch | undefined,
  { mode, onlyExisting = false }: Definition,
): Conflict | undefined {
  if (match === undefined) return undefined;
  if (match.kind === 'conflict' || (onlyExisting && match.kind !== 'copy'))
    return withoutCopy(table, match);
  if (mode !== 'check') return undefined;
  const name = copies.nameOf(table, match);
  if (name === undefined) return withoutCopy(table);
  return isMisplaced(copies, table, match)
    ? conflictOf(table, 'misnamed', `the target names it ${name}`)
    : undefined;
}

/**
 * Gives a table's copy its name, or frees that name. Afterwards the table must be matched again,
 * and is then `copy`, `unbound` or `missing`, unless there is a conflict. With `mayInherit: false`,
 * the table does not continue the copy of an earlier table with its name.
 */
export async function place(
  copies: Copies,
  table: Placed,
  match: CopyMatch | undefined,
  { holders = [], isDropped = false }: Definition,
  { mayInherit = true } = {},
): Promise<Conflict | undefined> {
  if (match === undefined || match.kind === 'missing' || match.kind === 'conflict')
    return undefined;
  if (!isMisplaced(copies, table, match)) return undefined;
  if (match.kind === 'copy' && isDropped && match.holder !== undefined) return undefined;
  // The other plants' queries and tables need the name, until they have renamed theirs too.
  if (match.kind === 'copy' && !(await isAgreed(copies, match.copy, table))) return undefined;
  const name = copies.givenName(table);
  const hasChosenName =
    match.kind === 'dropped' && !hasGivenName(copies, table, match.lastName, match.copy);
  const holder = hasChosenName ? undefined : match.holder;
  let refusal: string | undefined;
  if (holder !== undefined) {
    const answer = holders.find(({ uid }) => uid === holder.sourceId);
    if (answer === undefined)
      return {
        ...conflictOf(table, 'held', `the target's ${name} is the copy of an earlier table`),
        holder: originalOf(holder),
      };
    // A table that was created again, or restored, continues the copy of its predecessor.
    // The last rows of the predecessor belong there too.
    if (match.kind === 'unbound' && (!answer.exists || isDropped) && mayInherit) return undefined;
    // The table may not continue its predecessor's copy. That copy has a name of the target's
    // choice, so it is not in the way. Removing its record makes it an ordinary table of the
    // target.
    if (match.kind === 'unbound' && match.name !== name && !answer.exists) {
      await copies.record([], [holder.uid]);
      return undefined;
    }
    // Its holder was renamed at the source, and lets go of the name when it is defined.
    if (match.kind === 'unbound' && match.name !== name) return withoutCopy(table);
    refusal = await setAside(copies, holder, name);
  }
  if (match.kind === 'dropped')
    refusal ??= await undrop(copies, match.copy, hasChosenName ? match.lastName : name);
  if (match.kind === 'copy') refusal ??= await rename(copies, match.name, name);
  if (refusal !== undefined)
    return conflictOf(
      table,
      match.kind === 'copy' ? 'misnamed' : 'stopped',
      `the target ${refusal}`,
    );
  // At once, or after a cancelled request the new name would count as a user's choice.
  if (match.kind !== 'unbound' && match.copy.sourceName !== table.name)
    await copies.record([{ ...match.copy, sourceName: table.name }]);
  return undefined;
}

async function isAgreed(copies: Copies, { uid }: Copy, table: Placed): Promise<boolean> {
  if (table.isSupertable !== true) return true;
  const others = await copies.tables.copies.otherCopies({ ...copies.owned, uid });
  return others.every(({ sourceName }) => sourceName === table.name);
}

async function setAside(copies: Copies, { uid }: Copy, name: string): Promise<string | undefined> {
  const others = await copies.tables.copies.otherCopies({ ...copies.owned, uid });
  if (others.length > 0) return `needs the name ${name} for what other sources send`;
  return rename(copies, name, asideName(name, uid, TABLE_NAME_MAX));
}

async function rename(
  { tables, owned: { db } }: Copies,
  name: string,
  newName: string,
): Promise<string | undefined> {
  const action = `rename to ${printName(newName)}`;
  const refusal = await tables.alter(name, [action]);
  if (refusal === undefined) tables.audit(`alter table ${printTableName({ db, name })} ${action}`);
  return refusal;
}

async function undrop(
  { tables, owned: { db } }: Copies,
  { uid }: Copy,
  name: string,
): Promise<string | undefined> {
  try {
    await tables.copies.undropCopy({ db, uid, name });
  } catch (error) {
    return `cannot undrop its copy: ${permanentReason(error)}`;
  }
  tables.audit(`undrop table ${printTableName({ db, name })}`);
  return undefined;
}
