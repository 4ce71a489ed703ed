import { useEffect, useState } from 'preact/hooks';
import { likeText, quoteName } from '../../model/quote.ts';
import { sentenceOf } from '../../net/failure.ts';
import type { Session } from '../../net/session.ts';
import { askRows } from '../../net/sql.ts';
import { useWords } from '../../words/choose.ts';

interface Found {
  readonly db: string;
  readonly name: string;
}

const MAX_FOUND = 50;
/** Debounce delay while the user types. */
const PAUSE_MS = 250;

async function find(session: Session, text: string, signal: AbortSignal): Promise<Found[]> {
  const rows = await askRows(
    session,
    `select db_name, table_name from information_schema.ins_tables where table_name like ${likeText(text)} limit ${MAX_FOUND}`,
    { signal },
  );
  return rows.map((row) => ({ db: String(row['db_name']), name: String(row['table_name']) }));
}

/** Searches all databases for tables by substring. Clicking a match shows its newest row. */
export function TableSearch({
  session,
  onAsk,
}: {
  readonly session: Session;
  readonly onAsk: (sql: string) => void;
}) {
  const { query } = useWords();
  const [text, setText] = useState('');
  const [found, setFound] = useState<readonly Found[] | undefined>();
  const [trouble, setTrouble] = useState('');
  useEffect(() => {
    setFound(undefined);
    setTrouble('');
    if (text === '') return;
    const leaving = new AbortController();
    const timer = setTimeout(() => {
      find(session, text, leaving.signal).then(setFound, (error: unknown) => {
        if (!leaving.signal.aborted) setTrouble(sentenceOf(error));
      });
    }, PAUSE_MS);
    return () => {
      clearTimeout(timer);
      leaving.abort();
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
      {trouble !== '' && <p class="trouble">{trouble}</p>}
      {found?.length === 0 && <p class="hint">{query.noTable}</p>}
      <ul>
        {(found ?? []).map(({ db, name }) => (
          <li key={`${db}.${name}`} class="leaf">
            <button
              type="button"
              class="name"
              onClick={() => onAsk(`select last_row(*) from ${quoteName(db)}.${quoteName(name)}`)}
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
