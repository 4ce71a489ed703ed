import type { SQLNamespace } from '@codemirror/lang-sql';
import { useEffect, useRef } from 'preact/hooks';
import { verbOf } from '../../model/first-tokens.ts';
import { countText, durationText } from '../../model/format.ts';
import { removalOf } from '../../model/removal.ts';
import type { Sheet } from '../../model/sheets.ts';
import { statementsOf, type Span } from '../../model/statements.ts';
import { usesRange } from '../../model/time-range.ts';
import type { Refusal } from '../../net/failure.ts';
import type { Session } from '../../net/session.ts';
import type { Answer } from '../../net/sql.ts';
import { useWords } from '../../words/choose.ts';
import { useConfirmRemoval } from '../recovery/confirm-removal.tsx';
import { AnswerView } from './answer-view.tsx';
import { DialectChoice, type DialectState } from './dialect-choice.tsx';
import { Editor } from './editor.ts';
import { KeptChoice } from './kept-choice.tsx';
import { rememberStatement } from './kept-statements.ts';
import { RangeChoice, RefreshChoice } from './time-choices.tsx';
import { useAsking, type Asking } from './use-asking.ts';
import type { Outcome } from './use-runner.ts';
import type { RangeHands } from './use-time-range.ts';

interface Props {
  readonly sheet: Sheet;
  readonly isFront: boolean;
  readonly session: Session;
  readonly schema: SQLNamespace;
  readonly range: RangeHands;
  readonly dialect: DialectState;
  /** The editor registers itself here while it is mounted. */
  readonly editors: Map<number, Editor>;
  readonly onText: (text: string) => void;
}

/**
 * Returns the offset that an error refers to: its reported position, or else the last word of its
 * detail that occurs in the statement.
 */
function placeOf({ position, detail }: Refusal, text: string, sent: string): number {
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
function markTrouble(
  editor: Editor,
  { span, text }: { readonly span: Span; readonly text: string },
  sent: string,
  outcome: Outcome,
): void {
  if (outcome.kind !== 'failed' || outcome.refusal === undefined) return;
  const { detail, message } = outcome.refusal;
  const at = placeOf(outcome.refusal, text, sent);
  if (at < 0) return;
  const word = /^(?:[\w$]+|.)/u.exec(text.slice(at))?.[0] ?? ' ';
  const from = span.from + at;
  editor.setTrouble({ from, to: from + word.length, message: detail || message });
}

/** Returns a function that runs the selection or the statement at the cursor; a drop or purge only after confirmation. `isLive` subscribes to it. */
function useRunPart(
  session: Session,
  editor: { readonly current: Editor | undefined },
  asking: Asking,
): (isLive?: boolean) => void {
  const confirm = useConfirmRemoval(session);
  return (isLive = false) => {
    const part = editor.current?.toRun;
    if (part === undefined) return;
    const sql = isLive && verbOf(part.text) !== 'subscribe' ? `subscribe ${part.text}` : part.text;
    const removal = removalOf(sql);
    const send = async (): Promise<boolean> => {
      editor.current!.setTrouble(undefined);
      // A refresh that is still running must not discard a confirmed statement.
      const after = await asking.ask(sql, removal !== undefined);
      if (after === undefined) return false;
      rememberStatement(part.text);
      markTrouble(editor.current!, part, sql, after);
      return after.kind === 'answer';
    };
    if (removal === undefined) void send();
    else confirm(removal, part.text, send);
  };
}

/** One editor tab: the editor, its toolbar, and the result of the last statement. */
export function SheetView({
  sheet: { id, text, isAsked },
  isFront,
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
  const asking = useAsking(session, range, isFront, dialect.chosen);
  const runPart = useRunPart(session, editor, asking);
  const hands = useRef({ runPart, onText });
  hands.current = { runPart, onText };
  useEffect(() => {
    const made = new Editor(host.current!, {
      text,
      label: words.query.editor,
      onRun: () => hands.current.runPart(),
      onChange: (changed) => hands.current.onText(changed),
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
    if (isAsked) runPart();
  }, []);
  const { answer } = asking.outcome;
  return (
    <div class="sheet" hidden={!isFront}>
      <div class="editor" ref={host} />
      <Bar
        asking={asking}
        text={text}
        range={range}
        dialect={dialect}
        onRun={runPart}
        onText={(sql) => editor.current!.setText(sql)}
      />
      {answer?.kind === 'rows' && (
        <AnswerView
          session={session}
          answer={answer}
          isOverTime={asking.followsRange}
          range={range}
        />
      )}
    </div>
  );
}

/** The toolbar: run or cancel, the status, and the options. */
function Bar({
  asking,
  text,
  range,
  dialect,
  onRun,
  onText,
}: {
  readonly asking: Asking;
  readonly text: string;
  readonly range: RangeHands;
  readonly dialect: DialectState;
  readonly onRun: (isLive: boolean) => void;
  readonly onText: (text: string) => void;
}) {
  const { query, live } = useWords();
  const { outcome } = asking;
  const isBusy = outcome.kind === 'running' || outcome.kind === 'live';
  const hasSelect = statementsOf(text).some(
    ({ from, to }) => verbOf(text.slice(from, to)) === 'select',
  );
  return (
    <div class="bar">
      {isBusy ? (
        <button type="button" class="primary" onClick={asking.cancel}>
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
        {usesRange(text) && <RangeChoice hands={range} />}
        {asking.mayRepeat && <RefreshChoice ms={asking.refreshMs} onChoose={asking.setRefreshMs} />}
        <DialectChoice state={dialect} />
        <KeptChoice text={text} onChoose={onText} />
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
          {outcome.sentence}
        </p>
      );
    case 'live':
    case 'answer': {
      const { answer } = outcome;
      if (answer.kind === 'rows' && answer.received !== undefined)
        return <LiveText answer={answer} isRunning={outcome.kind === 'live'} />;
      const text =
        answer.kind === 'affected'
          ? query.changed(countText(answer.rows))
          : query.rows(countText(answer.table.rows));
      return <p role="status">{`${text} · ${durationText(answer.elapsedMs)}`}</p>;
    }
  }
}

/** It is not announced while it runs, because it changes several times a second. */
function LiveText({
  answer: { table, received = 0 },
  isRunning,
}: {
  readonly answer: Extract<Answer, { readonly kind: 'rows' }>;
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
