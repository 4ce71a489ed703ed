/** The notice that follows a drop or a change, and offers to undo it. It stays until it is closed or replaced. */
import { createContext, type ComponentChildren } from 'preact';
import { useContext, useMemo, useState } from 'preact/hooks';
import type { Dropped, ListedChange } from '../../model/dropped.ts';
import { countText } from '../../model/format.ts';
import { fullName, undoSql, undropSql } from '../../model/removal.ts';
import { timeText } from '../../model/time-text.ts';
import { errorMessageOf } from '../../net/server-error.ts';
import type { Session } from '../../net/session.ts';
import { runSql } from '../../net/sql.ts';
import { useWords } from '../../words/choose.ts';
import type { Words } from '../../words/en.ts';

type Subject = Dropped | ListedChange;

/** What the notice reports. */
export type Notice =
  | { readonly kind: 'undoable' | 'undoing' | 'undone'; readonly subject: Subject }
  | { readonly kind: 'undoFailed'; readonly subject: Subject; readonly errorMessage: string }
  /** The undo has run, but not everything has returned. */
  | { readonly kind: 'undoWarned'; readonly errorMessage: string }
  /** The user has made a change, but may not undo it. */
  | { readonly kind: 'needsRoot'; readonly id: number }
  | { readonly kind: 'lookupFailed'; readonly errorMessage: string };

/** Drops, undrops, purges and other changes to the catalog made in this console. */
export interface Drops {
  /** Counts them, so that lists know when to reload. */
  readonly changes: number;
  /** Reports one that leaves the notice as it is. */
  readonly countChange: () => void;
  /** Reports one, and replaces or removes the notice. */
  readonly report: (notice?: Notice) => void;
}

const DropsContext = createContext<Drops>({ changes: 0, countChange: () => {}, report: () => {} });

/** The drops of the enclosing `DropNotices`. */
export function useDrops(): Drops {
  return useContext(DropsContext);
}

function textOf({ recovery, changes }: Words, session: Session, notice: Notice): string {
  if (notice.kind === 'lookupFailed') return recovery.lookupFailed(notice.errorMessage);
  if (notice.kind === 'undoWarned') return changes.undoWarning(notice.errorMessage);
  if (notice.kind === 'needsRoot') return changes.needsRoot(notice.id);
  const { subject } = notice;
  const isChange = 'id' in subject;
  const name = isChange
    ? changes.earlierData(fullName(subject.table))
    : `${recovery.kinds[subject.kind]} ${fullName(subject)}`;
  if (notice.kind === 'undoFailed') return recovery.undoFailed(name, notice.errorMessage);
  if (notice.kind === 'undone') return recovery.undone(name);
  const until = timeText(subject.purgeAt, session.zone);
  if (!isChange) return recovery.wasDropped(name, until);
  const { kind, table, rows = 0 } = subject;
  return kind === 'delete'
    ? changes.wasDeleted(countText(rows), fullName(table), until)
    : changes.wasChanged(fullName(table), until);
}

/** Shows the notice for drops that `children` report. */
export function DropNotices({
  session,
  children,
}: {
  readonly session: Session;
  readonly children: ComponentChildren;
}) {
  const words = useWords();
  const [notice, setNotice] = useState<Notice | undefined>();
  const [changes, setChanges] = useState(0);
  const countChange = (): void => setChanges((before) => before + 1);
  const report = (next?: Notice): void => {
    setNotice(next);
    countChange();
  };
  const drops = useMemo(() => ({ changes, countChange, report }), [changes]);
  const undo = async (subject: Subject): Promise<void> => {
    setNotice({ kind: 'undoing', subject });
    try {
      const sql = 'id' in subject ? undoSql(subject.id, 'into') : undropSql(subject);
      const { warning = '' } = await runSql(session, sql, { dialect: 2 });
      report(
        warning === ''
          ? { kind: 'undone', subject }
          : { kind: 'undoWarned', errorMessage: warning },
      );
    } catch (error) {
      setNotice({ kind: 'undoFailed', subject, errorMessage: errorMessageOf(error) });
    }
  };
  const hasFailed = notice !== undefined && 'errorMessage' in notice;
  return (
    <DropsContext.Provider value={drops}>
      <div class="notice" role="status">
        {notice !== undefined && (
          <>
            <p class={hasFailed ? 'trouble' : ''}>{textOf(words, session, notice)}</p>
            {hasFailed && <a href="#recovery">{words.pages.recovery}</a>}
            {(notice.kind === 'undoable' || notice.kind === 'undoing') && (
              <button
                type="button"
                class="primary"
                disabled={notice.kind === 'undoing'}
                onClick={() => void undo(notice.subject)}
              >
                {words.recovery.undo}
              </button>
            )}
            <button type="button" onClick={() => setNotice(undefined)}>
              {words.close}
            </button>
          </>
        )}
      </div>
      {children}
    </DropsContext.Provider>
  );
}
