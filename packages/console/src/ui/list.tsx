/** A small table component, and a hook that polls a statement for its rows. */
import type { ComponentChildren } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import type { Row } from '../model/table.ts';
import { sentenceOf } from '../net/failure.ts';
import type { Session } from '../net/session.ts';
import { askRows } from '../net/sql.ts';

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
  readonly trouble: string;
  readonly ask: () => void;
} {
  const [rows, setRows] = useState<readonly Row[] | undefined>();
  const [trouble, setTrouble] = useState('');
  const [turn, setTurn] = useState(0);
  useEffect(() => {
    const leaving = new AbortController();
    let timer = 0;
    const ask = async (): Promise<void> => {
      try {
        setRows(await askRows(session, sql, { signal: leaving.signal }));
        setTrouble('');
      } catch (error) {
        if (leaving.signal.aborted) return;
        setTrouble(sentenceOf(error));
      }
      if (everyMs !== undefined) timer = setTimeout(() => void ask(), everyMs);
    };
    void ask();
    return () => {
      leaving.abort();
      clearTimeout(timer);
    };
  }, [session, sql, everyMs, turn, version]);
  return { rows, trouble, ask: () => setTurn(turn + 1) };
}

/** A column of a list. */
export interface ListColumn<T> {
  readonly head: string;
  readonly cell: (row: T) => ComponentChildren;
  readonly isNumber?: boolean;
}

/** A titled table with one row per item. */
export function List<T>({
  title,
  rows,
  columns,
  empty,
  trouble = '',
  children,
}: {
  readonly title: string;
  readonly rows: readonly T[];
  readonly columns: readonly ListColumn<T>[];
  /** Shown if there are no rows. */
  readonly empty: string;
  /** Why the rows are missing or out of date. */
  readonly trouble?: string;
  /** Shown next to the title. */
  readonly children?: ComponentChildren;
}) {
  return (
    <section class="list">
      <header>
        <h2>{title}</h2>
        {children}
      </header>
      {trouble !== '' && <p class="trouble">{trouble}</p>}
      {rows.length === 0 ? (
        trouble === '' && <p class="hint">{empty}</p>
      ) : (
        <div class="scroll" tabIndex={0} role="group" aria-label={title}>
          <table>
            <thead>
              <tr>
                {columns.map(({ head, isNumber }) => (
                  <th key={head} scope="col" class={isNumber === true ? 'number' : ''}>
                    {head}
                  </th>
                ))}
              </tr>
            </thead>
            <tbody>
              {rows.map((row, i) => (
                <tr key={i}>
                  {columns.map(({ head, cell, isNumber }) => (
                    <td key={head} class={isNumber === true ? 'number' : ''}>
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
