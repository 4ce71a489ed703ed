import { useEffect, useMemo, useRef, useState } from 'preact/hooks';
import { withAllGenerated, withGenerated } from '../../model/editor-tabs.ts';
import { sampleQueries } from '../../model/sample.ts';
import type { Session } from '../../net/session.ts';
import { useWords } from '../../words/choose.ts';
import { useDrops } from '../recovery/drop-notice.tsx';
import type { Live } from '../use-cluster.ts';
import { Desk } from './desk.tsx';
import { useDialect } from './dialect-choice.tsx';
import type { Editor } from './editor.ts';
import { SchemaTree } from './schema-tree.tsx';
import { chartSql, filledRange } from './over-time.ts';
import type { ColumnInfo } from './schema.ts';
import { CatalogContext } from './use-catalog.ts';
import { useCompletion } from './use-completion.ts';
import { useEditorTabs } from './use-editor-tabs.ts';
import { DEFAULT_RANGE, useTimeRange } from './use-time-range.ts';

interface Props {
  readonly live: Live;
  readonly session: Session;
  /** The page stays mounted behind the others. */
  readonly isShown: boolean;
  /** The sample data that was loaded last. Each new object opens its queries. */
  readonly sample: { readonly db: string } | undefined;
  /** The statement that another page last asked to run. It runs whenever this is a new object. */
  readonly request: { readonly sql: string } | undefined;
}

const DB_KEY = 'tdnode-database';

/**
 * The session with the database of the last `use`. The server remembers that per connection, and a
 * browser has several, so each request must name it.
 */
function useEditorSession(session: Session): readonly [Session, (db: string) => void] {
  const key = `${DB_KEY}:${session.user}`;
  const [db, setDb] = useState(() => sessionStorage.getItem(key) ?? undefined);
  const onUse = (name: string): void => {
    sessionStorage.setItem(key, name);
    setDb(name);
  };
  return [useMemo(() => ({ ...session, db }), [session, db]), onUse];
}

/** The Query page: the schema tree on the left, and editor tabs with their results. */
export function QueryPage({ live, session, isShown, sample, request }: Props) {
  const words = useWords();
  const [tabs, change] = useEditorTabs();
  const editors = useRef(new Map<number, Editor>());
  const range = useTimeRange();
  const [editorSession, onUse] = useEditorSession(session);
  const dialect = useDialect(session);
  const names = Object.keys(live.state?.databases ?? {}).join('\n');
  const dbs = useMemo(() => (names === '' ? [] : names.split('\n')), [names]);
  const { changes } = useDrops();
  const watch = useMemo(() => ({ changes, isShown }), [changes, isShown]);
  const schema = useCompletion(session, dbs, watch);
  useEffect(() => {
    if (sample === undefined) return;
    range.choose(DEFAULT_RANGE);
    change((before) => withAllGenerated(before, sampleQueries(sample.db, words.sample.titles)));
  }, [sample]);
  const runGenerated = (sql: string): void =>
    change((before) => withGenerated(before, `${sql};\n`));
  useEffect(() => {
    if (request !== undefined) runGenerated(request.sql);
  }, [request]);
  const isOnlyDb = dbs.length === 1 && live.state?.here['dnode']?.privilege !== 'super';
  const draw = async (table: string, columns: readonly ColumnInfo[]): Promise<void> => {
    // If the table cannot be read, the chart's own query shows why.
    const [filled] = await Promise.allSettled([filledRange(session, table, range.range)]);
    if (filled.status === 'fulfilled' && filled.value !== undefined) range.choose(filled.value);
    runGenerated(chartSql(table, columns));
  };
  return (
    <div class="query page">
      <h1 class="for-readers">{words.pages.query}</h1>
      <CatalogContext.Provider value={watch}>
        <SchemaTree
          openDb={sample?.db ?? (isOnlyDb ? dbs[0] : undefined)}
          dbs={dbs}
          live={live}
          session={session}
          onInsert={(text) => editors.current.get(tabs.activeId)?.insert(text)}
          onRun={runGenerated}
          onDraw={(table, columns) => void draw(table, columns)}
        />
      </CatalogContext.Provider>
      <Desk
        tabs={tabs}
        onChange={change}
        session={editorSession}
        onUse={onUse}
        mayWrite={live.state?.here['dnode']?.privilege !== 'readable'}
        schema={schema}
        range={range}
        dialect={dialect}
        editors={editors.current}
      />
    </div>
  );
}
