/**
 * Remembers each user's *unlisted* statement: one that `undo` cannot take back, although the user
 * may expect `undo last` to mean it.
 */
import type { RequestOf, Undoable, Unlisted, undoCalls } from '@tdnode/contracts';
import { commit, stateOf, type Context } from '../context.ts';
import { lastChangeOfUser, storedText } from './undoables.ts';

/** The unlisted statement that the author of a change has run after it, if any. */
export function unlistedAfter(context: Context, { id, user }: Undoable): Unlisted | undefined {
  const unlisted = stateOf(context).unlisted.get(user);
  return unlisted !== undefined && unlisted.nextId > id ? unlisted : undefined;
}

/** The handler of `noteUnlisted`. It logs a record only if that changes a warning of `undo last`. */
export async function noteUnlisted(
  context: Context,
  { user, sql: text, canUndrop }: RequestOf<typeof undoCalls.noteUnlisted>,
): Promise<void> {
  const { users, nextUid: nextId } = stateOf(context);
  const last = lastChangeOfUser(context, user);
  const sql = storedText(text);
  if (last === undefined || !users.has(user)) return;
  // Coordinators report every `alter` as unlisted. If this one has dropped a column and is listed
  // after all, the report is ignored.
  if (last.effect.kind === 'column' && isSameText(last.sql, sql)) return;
  // One unlisted statement is enough for the warning. Only a drop replaces it, since the user must
  // know of the newest one in order to undrop it.
  if (!canUndrop && unlistedAfter(context, last) !== undefined) return;
  await commit(context, [{ kind: 'putUnlisted', user, unlisted: { sql, canUndrop, nextId } }]);
}

/** Compares without white space, since the text of a noted statement has lost its line breaks. */
function isSameText(listed: string, noted: string): boolean {
  const bare = (sql: string): string => sql.replaceAll(/[\s\p{Cc}]+/gu, '');
  return bare(listed) === bare(noted);
}
