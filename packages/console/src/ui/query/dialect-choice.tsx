/** The SQL dialect of the editor's statements, which the browser remembers. */
import { dialectName, dialectNamed, type SqlDialect } from '@tdnode/common';
import { useState } from 'preact/hooks';
import type { Session } from '../../net/session.ts';
import { useWords } from '../../words/choose.ts';

/** The chosen dialect, and how to change it. */
export interface DialectState {
  /** undefined: the user's dialect, or else the server's. */
  readonly chosen: SqlDialect | undefined;
  readonly choose: (dialect: SqlDialect | undefined) => void;
}

const KEY = 'tdnode-dialect';
const DIALECTS = [2, 3, 33] as const;

/** The choice is shared by all tabs. Where none has been made at all, it starts as the manual's, dialect 3. */
export function useDialect({ lacksDialect = false }: Session): DialectState {
  const [chosen, setChosen] = useState<SqlDialect | undefined>(() =>
    dialectNamed(localStorage.getItem(KEY) ?? (lacksDialect ? '3' : '')),
  );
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
