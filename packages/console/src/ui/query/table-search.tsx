import { useEffect, useState } from 'preact/hooks';
import { likeText, quoteName } from '../../model/quote.ts';
import { errorMessageOf } from '../../net/server-error.ts';
import type { Session } from '../../net/session.ts';
import { queryRows } from '../../net/sql.ts';
import { useWords } from '../../words/choose.ts';

interface Found {
  readonly db: string;
  readonly name: string;
}

const MAX_FOUND = 50;
/** Debounce delay while the user types. */
const DEBOUNCE_MS = 250;

async function find(session: Session, text: string, signal: AbortSignal): Promise<Found[]> {
  const rows = await queryRows(
    session,
    `select db_name, table_name from information_schema.ins_tables where table_name like ${likeText(text)} limit ${MAX_FOUND}`,
    { signal },
  );
  return rows.map((row) => ({ db: String(row['db_name']), name: String(row['table_name']) }));
}

/** Searches all databases for tables by substring. Clicking a match shows its newest row. */
export function TableSearch({
  session,
  onRun,
}: {
  readonly session: Session;
  readonly onRun: (sql: string) => void;
}) {
  const { query } = useWords();
  const [text, setText] = useState('');
  const [found, setFound] = useState<readonly Found[] | undefined>();
  const [errorMessage, setErrorMessage] = useState('');
  useEffect(() => {
    setFound(undefined);
    setErrorMessage('');
    if (text === '') return;
    const abort = new AbortController();
    const timer = setTimeout(() => {
      find(session, text, abort.signal).then(setFound, (error: unknown) => {
        if (!abort.signal.aborted) setErrorMessage(errorMessageOf(error));
      });
    }, DEBOUNCE_MS);
    return () => {
      clearTimeout(timer);
      abort.abort();
    };
  }, [session, text]);
  return (
    <div role="search">
      <input
        type="search"
        class="filter"
        aria-label={query.findTable}
        placeholder={query.findTable}
        value={text}
        onInput={({ currentTarget }) => setText(currentTarget.value)}
      />
      {errorMessage !== '' && <p class="trouble">{errorMessage}</p>}
      {found?.length === 0 && <p class="hint">{query.noTable}</p>}
      <ul>
        {(found ?? []).map(({ db, name }) => (
          <li key={`${db}.${name}`} class="leaf">
            <button
              type="button"
              class="name"
              onClick={() => onRun(`select last_row(*) from ${quoteName(db)}.${quoteName(name)}`)}
            >
              {name}
            </button>
            <span class="note">{db}</span>
          </li>
        ))}
      </ul>
    </div>
  );
}
