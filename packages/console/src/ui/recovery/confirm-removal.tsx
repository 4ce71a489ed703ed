/** Asks for confirmation before the editor removes something, and offers Undo afterwards. */
import type { SqlDialect } from '@tdnode/common';
import { droppedOf, graceOf } from '../../model/dropped.ts';
import { fullName, type DataObject, type Removal } from '../../model/removal.ts';
import { findChange, findDrops, newestSql } from '../../net/dropped.ts';
import { errorMessageOf } from '../../net/server-error.ts';
import type { Session } from '../../net/session.ts';
import type { StatementResult } from '../../net/sql.ts';
import { useWords } from '../../words/choose.ts';
import type { Words } from '../../words/en.ts';
import { useOpenAction, type Action } from '../action.tsx';
import { useRows } from '../list.tsx';
import { useHasOnlyTables } from '../use-may-write.ts';
import { useVariables } from '../use-variables.ts';
import { useDrops } from './drop-notice.tsx';

/** Sends the statement; resolves with undefined if it failed. */
type Send = () => Promise<StatementResult | undefined>;

/** Says whether a drop can be undone, and for how long. */
function Grace({ session }: { readonly session: Session }) {
  const { recovery } = useWords();
  const { rows = [] } = useRows(session, newestSql('drops', 1));
  const ms = graceOf(droppedOf(rows), useVariables(session).variables?.get('dropGrace'));
  const hasOnlyTables = useHasOnlyTables(session);
  if (hasOnlyTables && ms !== 0) return <>{recovery.notYourself}</>;
  if (ms === undefined) return <>{recovery.graceUnknown}</>;
  return <>{ms === 0 ? recovery.noGrace : recovery.grace(ms)}</>;
}

function explanationOf(
  { recovery, removal: words, cluster }: Words,
  removal: Removal,
  session: Session,
): Pick<Action, 'title' | 'help'> {
  const nameOf = (object: DataObject): string =>
    `${recovery.kinds[object.kind]} ${fullName(object)}`;
  switch (removal.kind) {
    case 'drop': {
      const { objects } = removal;
      const title =
        objects.length === 1
          ? recovery.titles.drop(nameOf(objects[0]!))
          : words.dropTables(objects.length);
      return { title, help: <Grace session={session} /> };
    }
    case 'purge':
      return removal.object === undefined
        ? { title: recovery.purgeAll, help: recovery.purgeAllHelp }
        : { title: recovery.titles.purge(nameOf(removal.object)), help: recovery.purgeHelp };
    case 'delete':
    case 'update':
      return {
        title: words[removal.kind](fullName(removal.object)),
        help: <Grace session={session} />,
      };
    case 'dropTables':
      return {
        title: words.dropTablesOf(fullName(removal.object)),
        help: <Grace session={session} />,
      };
    case 'keep':
      return { title: words.keep(fullName(removal.object)), help: words.keepHelp };
    case 'dropColumn':
    case 'dropTag':
      return {
        title: words[removal.kind](removal.name, fullName(removal.object)),
        help: <Grace session={session} />,
      };
    case 'dropView':
      return { title: words.dropView(fullName(removal.object)), help: words.final };
    case 'dropVgroup':
      return { title: words.title, help: cluster.giveUpHelp };
    case 'dropDnode':
      return { title: cluster.dropDnode, help: cluster.dropDnodeHelp };
    case 'split':
      return { title: words.title, help: words.split };
    case 'undoLast':
      return { title: words.undoLast, help: words.undoLastHelp };
    case 'other':
      return { title: words.title, help: words.final };
  }
}

/** Returns a function that opens the dialog and, if the user confirms, calls and awaits `send`. */
export function useConfirmRemoval(
  dialect: SqlDialect | undefined,
): (session: Session, removal: Removal, sql: string, send: Send) => Promise<void> {
  const words = useWords();
  const act = useOpenAction();
  const { report } = useDrops();
  // A drop that is final, or has nothing to drop, must not offer to undo an earlier drop of that name.
  const drop = async (session: Session, object: DataObject, send: Send): Promise<void> => {
    const [before] = await Promise.allSettled([findDrops(session, object)]);
    if ((await send()) === undefined) return;
    try {
      if (before.status === 'rejected') throw before.reason;
      const [dropped] = await findDrops(session, object);
      const isNew = dropped !== undefined && dropped.droppedAt !== before.value[0]?.droppedAt;
      report(isNew ? { kind: 'undoable', subject: dropped } : undefined);
    } catch (error) {
      report({ kind: 'lookupFailed', errorMessage: errorMessageOf(error) });
    }
  };
  const change = async (session: Session, send: Send): Promise<void> => {
    const result = await send();
    if (result === undefined) return;
    const id = result.kind === 'affected' ? (result.changeId ?? 0) : 0;
    if (id === 0) return report();
    try {
      const subject = await findChange(session, id);
      report(subject === undefined ? { kind: 'needsRoot', id } : { kind: 'undoable', subject });
    } catch (error) {
      report({ kind: 'lookupFailed', errorMessage: errorMessageOf(error) });
    }
  };
  return async (session, removal, sql, send) => {
    const isConfirmed = await new Promise<boolean>((resolve) => {
      let hasConfirmed = false;
      act({
        ...explanationOf(words, removal, session),
        sql: () => [sql],
        editor: { session, dialect },
        isDangerous: true,
        run: () => {
          hasConfirmed = true;
        },
        onClose: () => resolve(hasConfirmed),
      });
    });
    if (!isConfirmed) return;
    if (removal.kind === 'drop' && removal.objects.length === 1)
      await drop(session, removal.objects[0]!, send);
    else await change(session, send);
  };
}
