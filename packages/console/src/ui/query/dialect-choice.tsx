/** The SQL dialect of the editor's statements, which the browser remembers. */
import { dialectName, dialectNamed, type SqlDialect } from '@tdnode/common';
import { useState } from 'preact/hooks';
import type { Session } from '../../net/session.ts';
import { useWords } from '../../words/choose.ts';
import { storedStatements } from './stored-statements.ts';

/** The chosen dialect, and how to change it. */
export interface DialectState {
  /** undefined: the user's dialect, or else the server's. */
  readonly chosen: SqlDialect | undefined;
  readonly choose: (dialect: SqlDialect | undefined) => void;
}

const KEY = 'tdnode-dialect';
const DIALECTS = [2, 3, 33] as const;
/** Stored while nothing has been chosen in this browser. */
const UNCHOSEN = 'unchosen';

/**
 * The dialect chosen in this browser. If neither the browser, the user nor the cluster has a
 * choice, it is dialect 3, which the manual uses.
 */
export function storedDialect({ lacksDialect = false }: Session): SqlDialect | undefined {
  // Statements that an older console saved were written for the default dialect, so a browser that
  // has some keeps that default.
  const stored =
    localStorage.getItem(KEY) ?? (storedStatements('saved').length > 0 ? '' : UNCHOSEN);
  localStorage.setItem(KEY, stored);
  return stored === UNCHOSEN && lacksDialect ? 3 : dialectNamed(stored);
}

/** The choice is shared by all tabs. */
export function useDialect(session: Session): DialectState {
  const [chosen, setChosen] = useState(() => storedDialect(session));
  const choose = (dialect: SqlDialect | undefined): void => {
    localStorage.setItem(KEY, String(dialect ?? ''));
    setChosen(dialect);
  };
  return { chosen, choose };
}

/** The selector. */
export function DialectChoice({ state: { chosen, choose } }: { readonly state: DialectState }) {
  const { query } = useWords();
  return (
    <select
      aria-label={query.dialect}
      value={chosen ?? ''}
      onChange={({ currentTarget }) => choose(dialectNamed(currentTarget.value))}
    >
      <option value="">{query.defaultDialect}</option>
      {DIALECTS.map((dialect) => (
        <option key={dialect} value={dialect}>
          {query.dialectNumber(dialectName(dialect))}
        </option>
      ))}
    </select>
  );
}
