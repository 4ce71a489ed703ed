/** A small table component, and a hook that polls a statement for its rows. */
import type { ComponentChildren } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import type { Row } from '../model/table.ts';
import { errorMessageOf } from '../net/server-error.ts';
import type { Session } from '../net/session.ts';
import { queryRows } from '../net/sql.ts';

/**
 * Runs a statement on mount, every `everyMs` if given, and when `version` changes. `rows` is
 * undefined until the first result.
 */
export function useRows(
  session: Session,
  sql: string,
  everyMs?: number,
  version = 0,
): {
  readonly rows: readonly Row[] | undefined;
  readonly errorMessage: string;
  readonly reload: () => void;
} {
  const [rows, setRows] = useState<readonly Row[] | undefined>();
  const [errorMessage, setErrorMessage] = useState('');
  const [reloads, setReloads] = useState(0);
  useEffect(() => {
    const abort = new AbortController();
    let timer = 0;
    const load = async (): Promise<void> => {
      try {
        setRows(await queryRows(session, sql, { signal: abort.signal }));
        setErrorMessage('');
      } catch (error) {
        if (abort.signal.aborted) return;
        setErrorMessage(errorMessageOf(error));
      }
      if (everyMs !== undefined) timer = setTimeout(() => void load(), everyMs);
    };
    void load();
    return () => {
      abort.abort();
      clearTimeout(timer);
    };
  }, [session, sql, everyMs, reloads, version]);
  return { rows, errorMessage, reload: () => setReloads(reloads + 1) };
}

/** A column of a list. */
export interface ListColumn<T> {
  readonly header: string;
  readonly cell: (row: T) => ComponentChildren;
  readonly isNumber?: boolean;
}

/** A titled table with one row per item. */
export function List<T>({
  title,
  rows,
  columns,
  empty,
  errorMessage = '',
  children,
}: {
  readonly title: string;
  readonly rows: readonly T[];
  readonly columns: readonly ListColumn<T>[];
  /** Shown if there are no rows. */
  readonly empty: string;
  /** Why the rows are missing or out of date. */
  readonly errorMessage?: string;
  /** Shown next to the title. */
  readonly children?: ComponentChildren;
}) {
  return (
    <section class="list">
      <header>
        <h2>{title}</h2>
        {children}
      </header>
      {errorMessage !== '' && <p class="trouble">{errorMessage}</p>}
      {rows.length === 0 ? (
        errorMessage === '' && <p class="hint">{empty}</p>
      ) : (
        <div class="scroll" tabIndex={0} role="group" aria-label={title}>
          <table>
            <thead>
              <tr>
                {columns.map(({ header, isNumber }) => (
                  <th key={header} scope="col" class={isNumber === true ? 'number' : ''}>
                    {header}
                  </th>
                ))}
              </tr>
            </thead>
            <tbody>
              {rows.map((row, i) => (
                <tr key={i}>
                  {columns.map(({ header, cell, isNumber }) => (
                    <td key={header} class={isNumber === true ? 'number' : ''}>
                      {cell(row)}
                    </td>
                  ))}
                </tr>
              ))}
            </tbody>
          </table>
        </div>
      )}
    </section>
  );
}
