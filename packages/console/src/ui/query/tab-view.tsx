import type { SQLNamespace } from '@codemirror/lang-sql';
import { useEffect, useRef } from 'preact/hooks';
import { verbOf } from '../../model/first-tokens.ts';
import { countText, durationText } from '../../model/format.ts';
import { removalOf } from '../../model/removal.ts';
import type { EditorTab } from '../../model/editor-tabs.ts';
import { statementsOf, type Span } from '../../model/statements.ts';
import { usesRange } from '../../model/time-range.ts';
import type { ServerError } from '../../net/server-error.ts';
import type { Session } from '../../net/session.ts';
import type { StatementResult } from '../../net/sql.ts';
import { useWords } from '../../words/choose.ts';
import { useConfirmRemoval } from '../recovery/confirm-removal.tsx';
import { ResultView } from './result-view.tsx';
import { DialectChoice, type DialectState } from './dialect-choice.tsx';
import { Editor } from './editor.ts';
import { HistoryChoice } from './history-choice.tsx';
import { rememberStatement } from './stored-statements.ts';
import { RangeChoice, RefreshChoice } from './time-choices.tsx';
import { useRefreshingRunner, type RefreshingRunner } from './use-refreshing-runner.ts';
import type { Outcome } from './use-runner.ts';
import type { RangeControl } from './use-time-range.ts';

interface Props {
  readonly tab: EditorTab;
  readonly isActive: boolean;
  readonly session: Session;
  readonly schema: SQLNamespace;
  readonly range: RangeControl;
  readonly dialect: DialectState;
  /** The editor registers itself here while it is mounted. */
  readonly editors: Map<number, Editor>;
  readonly onText: (text: string) => void;
}

/**
 * Returns the offset that an error refers to: its reported position, or else the last word of its
 * detail that occurs in the statement.
 */
function errorOffsetOf({ position, detail }: ServerError, text: string, sent: string): number {
  if (position !== undefined && !usesRange(text))
    return Math.min(position - (sent.length - text.length), text.length - 1);
  const words = detail.match(/[\w$]+/gu) ?? [];
  const lower = text.toLowerCase();
  return words.reduceRight((at, word) => (at < 0 ? lower.indexOf(word.toLowerCase()) : at), -1);
}

/**
 * Underlines the word that the server's error names. `sent` is the text, possibly prefixed with
 * `subscribe`.
 */
function markError(
  editor: Editor,
  { span, text }: { readonly span: Span; readonly text: string },
  sent: string,
  outcome: Outcome,
): void {
  if (outcome.kind !== 'failed' || outcome.serverError === undefined) return;
  const { detail, message } = outcome.serverError;
  const at = errorOffsetOf(outcome.serverError, text, sent);
  if (at < 0) return;
  const word = /^(?:[\w$]+|.)/u.exec(text.slice(at))?.[0] ?? ' ';
  const from = span.from + at;
  editor.setError({ from, to: from + word.length, message: detail || message });
}

/** Returns a function that runs the selection or the statement at the cursor; a drop or purge only after confirmation. `isLive` subscribes to it. */
function useRunPart(
  session: Session,
  editor: { readonly current: Editor | undefined },
  runner: RefreshingRunner,
): (isLive?: boolean) => void {
  const confirm = useConfirmRemoval(session);
  return (isLive = false) => {
    const part = editor.current?.toRun;
    if (part === undefined) return;
    const sql = isLive && verbOf(part.text) !== 'subscribe' ? `subscribe ${part.text}` : part.text;
    const removal = removalOf(sql);
    const send = async (): Promise<boolean> => {
      editor.current!.setError(undefined);
      // A refresh that is still running must not discard a confirmed statement.
      const after = await runner.submit(sql, removal !== undefined);
      if (after === undefined) return false;
      rememberStatement(part.text);
      markError(editor.current!, part, sql, after);
      return after.kind === 'answer';
    };
    if (removal === undefined) void send();
    else confirm(removal, part.text, send);
  };
}

/** One editor tab: the editor, its toolbar, and the result of the last statement. */
export function TabView({
  tab: { id, text, isGenerated },
  isActive,
  session,
  schema,
  range,
  dialect,
  editors,
  onText,
}: Props) {
  const words = useWords();
  const host = useRef<HTMLDivElement>(null);
  const editor = useRef<Editor | undefined>(undefined);
  const runner = useRefreshingRunner(session, range, isActive, dialect.chosen);
  const runPart = useRunPart(session, editor, runner);
  const callbacks = useRef({ runPart, onText });
  callbacks.current = { runPart, onText };
  useEffect(() => {
    const made = new Editor(host.current!, {
      text,
      label: words.query.editor,
      onRun: () => callbacks.current.runPart(),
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
    if (isGenerated) runPart();
  }, []);
  const { result } = runner.outcome;
  return (
    <div class="sheet" hidden={!isActive}>
      <div class="editor" ref={host} />
      <Bar
        session={session}
        runner={runner}
        text={text}
        range={range}
        dialect={dialect}
        onRun={runPart}
        onText={(sql) => editor.current!.setText(sql)}
      />
      {result?.kind === 'rows' && (
        <ResultView
          session={session}
          result={result}
          isOverTime={runner.followsRange}
          range={range}
        />
      )}
    </div>
  );
}

/** The toolbar: run or cancel, the status, and the options. */
function Bar({
  session,
  runner,
  text,
  range,
  dialect,
  onRun,
  onText,
}: {
  readonly session: Session;
  readonly runner: RefreshingRunner;
  readonly text: string;
  readonly range: RangeControl;
  readonly dialect: DialectState;
  readonly onRun: (isLive: boolean) => void;
  readonly onText: (text: string) => void;
}) {
  const { query, live } = useWords();
  const { outcome } = runner;
  const isBusy = outcome.kind === 'running' || outcome.kind === 'live';
  const hasSelect = statementsOf(text).some(
    ({ from, to }) => verbOf(text.slice(from, to)) === 'select',
  );
  return (
    <div class="bar">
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
      <OutcomeText outcome={outcome} />
      <div class="choices">
        {usesRange(text) && <RangeChoice control={range} zone={session.zone} />}
        {runner.mayRepeat && <RefreshChoice ms={runner.refreshMs} onChoose={runner.setRefreshMs} />}
        <DialectChoice state={dialect} />
        <HistoryChoice text={text} onChoose={onText} />
      </div>
    </div>
  );
}

function OutcomeText({ outcome }: { readonly outcome: Outcome }) {
  const { query } = useWords();
  switch (outcome.kind) {
    case 'nothing':
      return <p class="hint">{query.hint}</p>;
    case 'running':
      return (
        <p role="status">
          {outcome.rows === 0 ? query.running : query.rows(countText(outcome.rows))}
        </p>
      );
    case 'cancelled':
      return <p role="status">{query.cancelled}</p>;
    case 'failed':
      return (
        <p role="alert" class="trouble">
          {outcome.message}
        </p>
      );
    case 'live':
    case 'answer': {
      const { result } = outcome;
      if (result.kind === 'rows' && result.received !== undefined)
        return <LiveText result={result} isRunning={outcome.kind === 'live'} />;
      const text =
        result.kind === 'affected'
          ? query.changed(countText(result.rows))
          : query.rows(countText(result.table.rows));
      return <p role="status">{`${text} · ${durationText(result.elapsedMs)}`}</p>;
    }
  }
}

/** It is not announced while it runs, because it changes several times a second. */
function LiveText({
  result: { table, received = 0 },
  isRunning,
}: {
  readonly result: Extract<StatementResult, { readonly kind: 'rows' }>;
  readonly isRunning: boolean;
}) {
  const { query, live } = useWords();
  const parts = [isRunning ? live.start : live.stopped, query.rows(countText(received))];
  if (table.rows < received) parts.push(live.newest(countText(table.rows)));
  return (
    <p role="status" aria-live={isRunning ? 'off' : 'polite'}>
      {parts.join(' · ')}
    </p>
  );
}
