import { useState } from 'preact/hooks';
import { useWords } from '../../words/choose.ts';
import { storedStatements, saveStatement } from './stored-statements.ts';

const loadLists = () => ({ saved: storedStatements('saved'), ran: storedStatements('ran') });

/** Characters of a statement shown in the list. */
const SHOWN_LENGTH = 100;

/** A selector for saved and recently run statements, and a button that saves the current text. */
export function HistoryChoice({
  text,
  onChoose,
}: {
  /** The editor's current text. */
  readonly text: string;
  readonly onChoose: (sql: string) => void;
}) {
  const { query } = useWords();
  const [{ saved, ran }, setLists] = useState(loadLists);
  const wanted = text.trim();
  const isSaved = saved.includes(wanted);
  return (
    <>
      <button
        type="button"
        class="quiet"
        aria-pressed={isSaved}
        disabled={wanted === ''}
        title={query.saveHelp}
        onClick={() => {
          saveStatement(wanted, !isSaved);
          setLists(loadLists());
        }}
      >
        {isSaved ? query.isSaved : query.save}
      </button>
      <select
        class="past"
        aria-label={query.history}
        value=""
        onFocus={() => setLists(loadLists())}
        onChange={({ currentTarget }) => {
          onChoose(`${currentTarget.value}\n`);
          currentTarget.value = '';
        }}
      >
        <option value="">{query.history}</option>
        {[
          { title: query.saved, list: saved },
          { title: query.history, list: ran },
        ].map(({ title, list }) => (
          <optgroup key={title} label={title}>
            {list.map((sql) => (
              <option key={sql} value={sql}>
                {sql.replaceAll(/\s+/gu, ' ').slice(0, SHOWN_LENGTH)}
              </option>
            ))}
          </optgroup>
        ))}
      </select>
    </>
  );
}
