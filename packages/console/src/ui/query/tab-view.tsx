import type { SQLNamespace } from '@codemirror/lang-sql';
import { useEffect, useRef } from 'preact/hooks';
import { verbOf } from '../../model/first-tokens.ts';
import type { EditorTab } from '../../model/editor-tabs.ts';
import { joinStatements, statementsOf } from '../../model/statements.ts';
import { usesRange } from '../../model/time-range.ts';
import type { Session } from '../../net/session.ts';
import { useWords } from '../../words/choose.ts';
import { CreateAlertButton } from '../alerts/create-alert.tsx';
import { DialectChoice, type DialectState } from './dialect-choice.tsx';
import { Editor } from './editor.ts';
import { HistoryChoice } from './history-choice.tsx';
import { OutcomeText } from './outcome-text.tsx';
import { ScriptResults } from './script-results.tsx';
import { ShareButton } from './share-button.tsx';
import { RangeChoice, RefreshChoice } from './time-choices.tsx';
import { useRefreshingRunner, type RefreshingRunner } from './use-refreshing-runner.ts';
import { useScript } from './use-script.ts';
import type { RangeControl } from './use-time-range.ts';

/** What a tab needs from the Query page. */
export interface TabViewProps {
  readonly tab: EditorTab;
  readonly isActive: boolean;
  readonly session: Session;
  /** False for a read-only user. */
  readonly mayWrite: boolean;
  readonly schema: SQLNamespace;
  readonly range: RangeControl;
  readonly dialect: DialectState;
  /** The editor registers itself here while it is mounted. */
  readonly editors: Map<number, Editor>;
  readonly onUse: (db: string) => void;
  readonly onText: (text: string) => void;
}

/** One editor tab: the editor, its toolbar, and its results. */
export function TabView(props: TabViewProps) {
  const { isActive, session, schema, range, dialect, editors, onText, onUse } = props;
  const { id, text, isGenerated } = props.tab;
  const words = useWords();
  const host = useRef<HTMLDivElement>(null);
  const editor = useRef<Editor | undefined>(undefined);
  const runner = useRefreshingRunner(session, range, isActive, dialect.chosen);
  const { steps, run } = useScript({
    session,
    dialect: dialect.chosen,
    range: range.range,
    editor,
    runner,
    onUse,
  });
  const callbacks = useRef({ run, onText });
  callbacks.current = { run, onText };
  useEffect(() => {
    const made = new Editor(host.current!, {
      text,
      label: words.query.editor,
      onRun: () => callbacks.current.run(),
      onChange: (changed) => callbacks.current.onText(changed),
    });
    editor.current = made;
    editors.set(id, made);
    return () => {
      editors.delete(id);
      made.destroy();
    };
  }, [words]);
  useEffect(() => editor.current!.setSchema(schema), [words, schema]);
  useEffect(() => {
    if (isGenerated) run();
  }, []);
  return (
    <div class="sheet" hidden={!isActive}>
      <div class="editor" ref={host} />
      <Bar
        mayWrite={props.mayWrite}
        session={session}
        runner={runner}
        text={text}
        range={range}
        dialect={dialect}
        statement={() => joinStatements(editor.current!.toRun.map((part) => part.text))}
        onRun={run}
        onText={(sql) => editor.current!.setText(sql)}
      />
      <ScriptResults steps={steps} runner={runner} range={range} zone={session.zone} />
    </div>
  );
}

interface BarProps extends Pick<
  TabViewProps,
  'session' | 'mayWrite' | 'range' | 'dialect' | 'onText'
> {
  readonly runner: RefreshingRunner;
  readonly text: string;
  /** Returns what Run would run. */
  readonly statement: () => string;
  readonly onRun: (isLive: boolean) => void;
}

/** The toolbar: run or cancel, the status, and the options. */
function Bar({
  session,
  mayWrite,
  runner,
  text,
  range,
  dialect,
  statement,
  onRun,
  onText,
}: BarProps) {
  const { query, live } = useWords();
  const { outcome } = runner;
  const isBusy = outcome.kind === 'running' || outcome.kind === 'live';
  const verbs = new Set(statementsOf(text).map(({ from, to }) => verbOf(text.slice(from, to))));
  const hasSelect = verbs.has('select');
  return (
    <div class="run-bar">
      {isBusy ? (
        <button type="button" class="primary" onClick={runner.cancel}>
          {outcome.kind === 'live' ? live.stop : query.stop}
        </button>
      ) : (
        <button type="button" class="primary" onClick={() => onRun(false)}>
          {query.run}
        </button>
      )}
      {hasSelect && !isBusy && (
        <button type="button" title={live.help} onClick={() => onRun(true)}>
          {live.start}
        </button>
      )}
      {mayWrite && (hasSelect || verbs.has('with')) && (
        <CreateAlertButton
          statement={statement}
          editor={{ session, dialect: dialect.chosen }}
          range={range.range}
        />
      )}
      <ShareButton text={text} session={session} dialect={dialect.chosen} range={range.range} />
      <OutcomeText outcome={outcome} />
      <div class="choices">
        {session.db !== undefined && <span class="hint">{query.currentDb(session.db)}</span>}
        {usesRange(text) && <RangeChoice control={range} zone={session.zone} />}
        {runner.mayRepeat && <RefreshChoice ms={runner.refreshMs} onChoose={runner.setRefreshMs} />}
        <DialectChoice state={dialect} />
        <HistoryChoice text={text} onChoose={onText} />
      </div>
    </div>
  );
}
