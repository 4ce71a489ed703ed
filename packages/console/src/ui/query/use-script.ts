import type { SqlDialect } from '@tdnode/common';
import { useEffect, useRef, useState } from 'preact/hooks';
import { verbOf } from '../../model/first-tokens.ts';
import { tryParse } from '../../model/parse.ts';
import { removalOf } from '../../model/removal.ts';
import { joinStatements } from '../../model/statements.ts';
import { withRange, type TimeRange } from '../../model/time-range.ts';
import type { Session } from '../../net/session.ts';
import type { StatementResult } from '../../net/sql.ts';
import { useWords } from '../../words/choose.ts';
import type { Words } from '../../words/en.ts';
import { useConfirmRemoval } from '../recovery/confirm-removal.tsx';
import { useDrops } from '../recovery/drop-notice.tsx';
import type { Editor, EditorStatement } from './editor.ts';
import { markError } from './mark-error.ts';
import { summaryOf } from './outcome-text.tsx';
import { rememberStatement } from './stored-statements.ts';
import type { RefreshingRunner } from './use-refreshing-runner.ts';
import type { Outcome } from './use-runner.ts';

/** One of several statements that run in sequence. */
export interface Step {
  readonly sql: string;
  readonly status: string;
  /** Absent until it has run. */
  readonly hasFailed?: boolean;
  /** Its rows, if they are kept. */
  readonly result?: StatementResult | undefined;
}

/** The state and controls that `useScript` returns. */
export interface Script {
  /** Empty after a single statement. */
  readonly steps: readonly Step[];
  /** Runs the editor's statements. `isLive` subscribes to the last one. */
  readonly run: (isLive?: boolean) => void;
}

interface ScriptOptions {
  readonly session: Session;
  readonly dialect: SqlDialect | undefined;
  readonly range: TimeRange;
  readonly editor: { readonly current: Editor | undefined };
  readonly runner: RefreshingRunner;
  readonly onUse: (db: string) => void;
}

/** The steps of a script share this many values equally. A larger result is not kept. */
const MAX_KEPT_VALUES = 5_000_000;

/** The verbs that change the catalog, other than those of removals, which report themselves. */
const DEFINING_VERBS: ReadonlySet<string> = new Set([
  'create',
  'alter',
  'rename',
  'undo',
  'undrop',
  'restore',
]);

function stepOf({ query }: Words, sql: string, outcome: Outcome, steps: number): Step {
  if (outcome.kind === 'failed') return { sql, status: outcome.message, hasFailed: true };
  if (outcome.kind !== 'answer')
    return { sql, status: outcome.kind === 'nothing' ? query.notRun : query.cancelled };
  const { result } = outcome;
  const isKept =
    result.kind === 'rows' &&
    result.table.rows * result.table.columns.length <= MAX_KEPT_VALUES / steps;
  return {
    sql,
    status: summaryOf(query, result),
    hasFailed: false,
    result: isKept ? result : undefined,
  };
}

/** Returns a function that runs a statement, after confirmation if it removes something. If the user declines, the outcome is `nothing`. */
function useRunStatement({
  dialect,
  range,
  editor,
  runner,
}: ScriptOptions): (session: Session, part: EditorStatement, sql: string) => Promise<Outcome> {
  const confirm = useConfirmRemoval(dialect);
  return async (session, part, sql) => {
    let outcome: Outcome = { kind: 'nothing' };
    const send = async (text: string): Promise<StatementResult | undefined> => {
      outcome = (await runner.submit(session, text)) ?? { kind: 'cancelled' };
      markError(editor.current!, part, sql, outcome);
      return outcome.kind === 'answer' ? outcome.result : undefined;
    };
    // A removal must run over the same range that was counted and confirmed.
    const fixed = withRange(sql, range, Date.now());
    const removal = removalOf(fixed, session.db);
    await (removal === undefined ? send(sql) : confirm(session, removal, fixed, () => send(fixed)));
    return outcome;
  };
}

/**
 * Runs the selected statements in order. It stops at one that fails, is cancelled or is not
 * confirmed, and at a subscription.
 */
export function useScript(options: ScriptOptions): Script {
  const { editor, runner, onUse } = options;
  const words = useWords();
  const { countChange } = useDrops();
  const runStatement = useRunStatement(options);
  const [steps, setSteps] = useState<readonly Step[]>([]);
  const current = useRef<readonly EditorStatement[] | undefined>(undefined);
  useEffect(
    () => () => {
      current.current = undefined;
    },
    [],
  );
  const runAll = async (parts: readonly EditorStatement[], isLive: boolean): Promise<void> => {
    let { session } = options;
    for (const [i, part] of parts.entries()) {
      const note = (step: Step): void =>
        setSteps((all) => all.map((one, at) => (at === i ? step : one)));
      const needsPrefix = isLive && i === parts.length - 1 && verbOf(part.text) !== 'subscribe';
      const sql = needsPrefix ? `subscribe ${part.text}` : part.text;
      note({ sql, status: words.query.running });
      const outcome = await runStatement(session, part, sql);
      if (current.current !== parts) return;
      note(stepOf(words, sql, outcome, parts.length));
      if (outcome.kind !== 'answer' || verbOf(sql) === 'subscribe') break;
      const statement = tryParse(sql);
      if (statement?.kind !== 'use') continue;
      session = { ...session, db: statement.name };
      onUse(statement.name);
    }
    current.current = undefined;
    if (parts.some(({ text }) => DEFINING_VERBS.has(verbOf(text)))) countChange();
  };
  const run = (isLive = false): void => {
    const parts = editor.current!.toRun;
    // New statements replace a refresh or a subscription, but not statements that still run.
    const isBusy = current.current !== undefined && runner.outcome.kind === 'running';
    if (parts.length === 0 || isBusy) return;
    current.current = parts;
    editor.current!.setError(undefined);
    rememberStatement(joinStatements(parts.map(({ text }) => text)));
    setSteps(
      parts.length === 1
        ? []
        : parts.map(({ text }) => ({ sql: text, status: words.query.notRun })),
    );
    void runAll(parts, isLive);
  };
  return { steps, run };
}
