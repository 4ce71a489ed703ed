/** Loads rows for the console's panels, and shows them or the reason why they are missing. */
import type { ComponentChildren } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import type { Row } from '../model/table.ts';
import { errorMessageOf } from '../net/server-error.ts';
import type { Session } from '../net/session.ts';
import { queryRows } from '../net/sql.ts';

/** Rows together with the state of their query, so that a list cannot show a failure as "none". */
export interface Listing<T> {
  /** Undefined until the first result. After a failure, the rows of the last success. */
  readonly rows: readonly T[] | undefined;
  /** Why the rows are missing or out of date; '' if they are not. */
  readonly errorMessage: string;
}

/** A listing that can be loaded again. */
export interface LoadedListing<T> extends Listing<T> {
  readonly reload: () => void;
}

/** Filters, sorts or converts the rows of a listing. */
export function mapRows<T, U>(
  { rows, errorMessage }: Listing<T>,
  convert: (rows: readonly T[]) => readonly U[],
): Listing<U> {
  return { rows: rows && convert(rows), errorMessage };
}

/** The rows that have the text in one of these columns, whatever its case. */
export function matchingRows(
  listing: Listing<Row>,
  text: string,
  columns: readonly string[],
): Listing<Row> {
  const wanted = text.toLowerCase();
  const matches = (row: Row): boolean =>
    columns.some((name) =>
      String(row[name] ?? '')
        .toLowerCase()
        .includes(wanted),
    );
  return mapRows(listing, (rows) => rows.filter(matches));
}

/** Calls `load` on mount, when one of `inputs` changes, and every `everyMs` if given. */
export function useListing<T>(
  load: (signal: AbortSignal) => Promise<readonly T[]>,
  inputs: readonly unknown[],
  everyMs?: number,
): LoadedListing<T> {
  const [listing, setListing] = useState<Listing<T>>({ rows: undefined, errorMessage: '' });
  const [reloads, setReloads] = useState(0);
  useEffect(() => {
    const abort = new AbortController();
    let timer = 0;
    const update = async (): Promise<void> => {
      const [result] = await Promise.allSettled([load(abort.signal)]);
      if (abort.signal.aborted) return;
      if (result.status === 'fulfilled') setListing({ rows: result.value, errorMessage: '' });
      else setListing(({ rows }) => ({ rows, errorMessage: errorMessageOf(result.reason) }));
      if (everyMs !== undefined) timer = setTimeout(() => void update(), everyMs);
    };
    void update();
    return () => {
      abort.abort();
      clearTimeout(timer);
    };
  }, [...inputs, everyMs, reloads]);
  return { ...listing, reload: () => setReloads((before) => before + 1) };
}

/** Runs a statement on mount, every `everyMs` if given, and when `version` changes. */
export function useRows(
  session: Session,
  sql: string,
  everyMs?: number,
  version = 0,
): LoadedListing<Row> {
  return useListing(
    (signal) => queryRows(session, sql, { signal }),
    [session, sql, version],
    everyMs,
  );
}

/** Shows what is between backquotes as code. */
function withCode(text: string): ComponentChildren {
  return text.split('`').map((part, i) => (i % 2 === 0 ? part : <code key={i}>{part}</code>));
}

/** Renders a listing's error, and its rows if it has any. `empty` appears only after a success. */
export function Loaded<T>({
  listing: { rows, errorMessage },
  empty,
  children,
}: {
  readonly listing: Listing<T>;
  readonly empty: string;
  readonly children: (rows: readonly T[]) => ComponentChildren;
}) {
  const hasRows = rows !== undefined && rows.length > 0;
  return (
    <>
      {errorMessage !== '' && <p class="trouble">{errorMessage}</p>}
      {errorMessage === '' && !hasRows && (
        <p class="hint">{rows === undefined ? '…' : withCode(empty)}</p>
      )}
      {hasRows && children(rows)}
    </>
  );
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
  listing,
  columns,
  empty,
  children,
}: {
  readonly title: string;
  readonly listing: Listing<T>;
  readonly columns: readonly ListColumn<T>[];
  /** Shown if there are no rows. */
  readonly empty: string;
  /** Shown next to the title. */
  readonly children?: ComponentChildren;
}) {
  return (
    <section class="list">
      <header>
        <h2>{title}</h2>
        {children}
      </header>
      <Loaded listing={listing} empty={empty}>
        {(rows) => (
          <div class="scroll" tabIndex={0} role="group" aria-label={title}>
            <table class={columns.length > 3 ? 'wide' : ''}>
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
                      <td
                        key={header}
                        data-label={header}
                        class={isNumber === true ? 'number' : ''}
                      >
                        {cell(row)}
                      </td>
                    ))}
                  </tr>
                ))}
              </tbody>
            </table>
          </div>
        )}
      </Loaded>
    </section>
  );
}
