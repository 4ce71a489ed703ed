/** Asks for confirmation before the editor drops or purges data, and offers Undo after a drop. */
import { droppedOf, graceOf } from '../../model/dropped.ts';
import { fullName, type DataObject, type Removal } from '../../model/removal.ts';
import { findDropped } from '../../net/dropped.ts';
import { errorMessageOf } from '../../net/server-error.ts';
import type { Session } from '../../net/session.ts';
import { useWords } from '../../words/choose.ts';
import { useOpenAction } from '../action.tsx';
import { useRows } from '../list.tsx';
import { useVariables } from '../use-variables.ts';
import { useDrops } from './drop-notice.tsx';

/** Sends the statement; resolves with whether it succeeded. */
type Send = () => Promise<boolean>;

/** Says whether a drop can be undone, and for how long. */
function Grace({ session }: { readonly session: Session }) {
  const { recovery } = useWords();
  const { rows = [] } = useRows(session, 'show dropped');
  const ms = graceOf(droppedOf(rows), useVariables(session)?.get('dropGrace'));
  if (ms === undefined) return <>{recovery.graceUnknown}</>;
  return <>{ms === 0 ? recovery.noGrace : recovery.grace(ms)}</>;
}

/** Returns a function that opens the dialog, and calls `send` if the user confirms. */
export function useConfirmRemoval(
  session: Session,
): (removal: Removal, sql: string, send: Send) => void {
  const { recovery } = useWords();
  const act = useOpenAction();
  const { report } = useDrops();
  // A drop that is final, or has nothing to drop, must not offer to undo an earlier drop of that name.
  const drop = async (object: DataObject, send: Send): Promise<void> => {
    const [before] = await Promise.allSettled([findDropped(session, object)]);
    if (!(await send())) return;
    try {
      if (before.status === 'rejected') throw before.reason;
      const dropped = await findDropped(session, object);
      const isNew = dropped !== undefined && dropped.droppedAt !== before.value?.droppedAt;
      report(isNew ? { kind: 'dropped', dropped } : undefined);
    } catch (error) {
      report({ kind: 'lookupFailed', errorMessage: errorMessageOf(error) });
    }
  };
  return ({ verb, object }, sql, send) => {
    const run = async (): Promise<void> => {
      if (verb === 'drop' && object !== undefined) await drop(object, send);
      else if (await send()) report();
    };
    const name = object && `${recovery.kinds[object.kind]} ${fullName(object)}`;
    const purgeHelp = name === undefined ? recovery.purgeAllHelp : recovery.purgeHelp;
    act({
      title: name === undefined ? recovery[verb] : recovery.titles[verb](name),
      help: verb === 'drop' ? <Grace session={session} /> : purgeHelp,
      sql: () => [sql],
      isDangerous: true,
      run: () => void run(),
    });
  };
}
