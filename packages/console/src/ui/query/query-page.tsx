import { useMemo, useRef, useState } from 'preact/hooks';
import {
  sheetsOf,
  titleOf,
  withAsked,
  withoutSheet,
  withSheet,
  withText,
  type Sheets,
} from '../../model/sheets.ts';
import type { Session } from '../../net/session.ts';
import { useWords } from '../../words/choose.ts';
import type { Live } from '../use-cluster.ts';
import { useDialect } from './dialect-choice.tsx';
import type { Editor } from './editor.ts';
import { SchemaTree } from './schema-tree.tsx';
import { chartSql, filledRange } from './over-time.ts';
import type { ColumnInfo } from './schema.ts';
import { SheetView } from './sheet-view.tsx';
import { useCompletion } from './use-completion.ts';
import { useTimeRange } from './use-time-range.ts';

interface Props {
  readonly live: Live;
  readonly session: Session;
}

const KEY = 'tdnode-sheets';
const FIRST_TEXT = 'show databases;\n';

/** The editor tabs, persisted in `sessionStorage` across reloads. */
function useSheets(): readonly [Sheets, (change: (before: Sheets) => Sheets) => void] {
  const [sheets, setSheets] = useState(() =>
    sheetsOf(JSON.parse(sessionStorage.getItem(KEY) ?? JSON.stringify([FIRST_TEXT])) as string[]),
  );
  const change = (how: (before: Sheets) => Sheets): void =>
    setSheets((before) => {
      const after = how(before);
      sessionStorage.setItem(KEY, JSON.stringify(after.list.map(({ text }) => text)));
      return after;
    });
  return [sheets, change];
}

/** The Query page: the schema tree on the left, and editor tabs with their results. */
export function QueryPage({ live, session }: Props) {
  const words = useWords();
  const [sheets, change] = useSheets();
  const editors = useRef(new Map<number, Editor>());
  const range = useTimeRange();
  const dialect = useDialect();
  const names = Object.keys(live.state?.databases ?? {}).join('\n');
  const dbs = useMemo(() => (names === '' ? [] : names.split('\n')), [names]);
  const schema = useCompletion(session, dbs);
  const ask = (sql: string): void => change((before) => withAsked(before, `${sql};\n`));
  const draw = async (table: string, columns: readonly ColumnInfo[]): Promise<void> => {
    const filled = await filledRange(session, table, columns[0]!.name, range.range);
    if (filled !== undefined) range.choose(filled);
    ask(chartSql(table, columns));
  };
  return (
    <div class="query page">
      <h1 class="for-readers">{words.pages.query}</h1>
      <SchemaTree
        dbs={dbs}
        live={live}
        session={session}
        onInsert={(text) => editors.current.get(sheets.front)?.insert(text)}
        onAsk={ask}
        onDraw={(table, columns) => void draw(table, columns)}
      />
      <div class="desk">
        <Tabs sheets={sheets} onChange={change} />
        {sheets.list.map((sheet) => (
          <SheetView
            key={sheet.id}
            sheet={sheet}
            isFront={sheet.id === sheets.front}
            session={session}
            schema={schema}
            range={range}
            dialect={dialect}
            editors={editors.current}
            onText={(text) => change((before) => withText(before, sheet.id, text))}
          />
        ))}
      </div>
    </div>
  );
}

function Tabs({
  sheets: { list, front },
  onChange,
}: {
  readonly sheets: Sheets;
  readonly onChange: (change: (before: Sheets) => Sheets) => void;
}) {
  const { query } = useWords();
  return (
    <nav class="tabs" aria-label={query.sheets}>
      {list.map(({ id, text }) => {
        const title = titleOf(text) || query.emptySheet;
        return (
          <span key={id} class="tab" data-front={id === front}>
            <button
              type="button"
              aria-current={id === front}
              onClick={() => onChange((before) => ({ ...before, front: id }))}
            >
              {title}
            </button>
            {list.length > 1 && (
              <button
                type="button"
                class="close"
                aria-label={query.closeSheet(title)}
                onClick={() => onChange((before) => withoutSheet(before, id))}
              >
                ×
              </button>
            )}
          </span>
        );
      })}
      <button
        type="button"
        class="quiet"
        aria-label={query.newSheet}
        title={query.newSheet}
        onClick={() => onChange(withSheet)}
      >
        +
      </button>
    </nav>
  );
}
