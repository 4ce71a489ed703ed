/** The notice that follows a drop and offers to undo it. It stays until it is closed or replaced. */
import { createContext, type ComponentChildren } from 'preact';
import { useContext, useMemo, useState } from 'preact/hooks';
import type { Dropped } from '../../model/dropped.ts';
import { fullName, undropSql } from '../../model/removal.ts';
import { timeText } from '../../model/time-text.ts';
import { errorMessageOf } from '../../net/server-error.ts';
import type { Session } from '../../net/session.ts';
import { runSql } from '../../net/sql.ts';
import { useWords } from '../../words/choose.ts';
import type { Words } from '../../words/en.ts';

/** What the notice reports. */
export type Notice =
  | { readonly kind: 'dropped' | 'undoing' | 'undone'; readonly dropped: Dropped }
  | { readonly kind: 'undoFailed'; readonly dropped: Dropped; readonly errorMessage: string }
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

function textOf({ recovery }: Words, session: Session, notice: Notice): string {
  if (notice.kind === 'lookupFailed') return recovery.lookupFailed(notice.errorMessage);
  const { dropped } = notice;
  const name = `${recovery.kinds[dropped.kind]} ${fullName(dropped)}`;
  if (notice.kind === 'undoFailed') return recovery.undoFailed(name, notice.errorMessage);
  if (notice.kind === 'undone') return recovery.undone(name);
  return recovery.wasDropped(name, timeText(dropped.purgeAt, session.zone));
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
  const undo = async (dropped: Dropped): Promise<void> => {
    setNotice({ kind: 'undoing', dropped });
    try {
      await runSql(session, undropSql(dropped), { dialect: 2 });
      report({ kind: 'undone', dropped });
    } catch (error) {
      setNotice({ kind: 'undoFailed', dropped, errorMessage: errorMessageOf(error) });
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
            {(notice.kind === 'dropped' || notice.kind === 'undoing') && (
              <button
                type="button"
                class="primary"
                disabled={notice.kind === 'undoing'}
                onClick={() => void undo(notice.dropped)}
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
