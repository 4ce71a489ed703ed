import { countText, durationText } from '../../model/format.ts';
import type { StatementResult } from '../../net/sql.ts';
import { useWords } from '../../words/choose.ts';
import type { Words } from '../../words/en.ts';
import type { Outcome } from './use-runner.ts';

/** `3 rows · 2.1 ms`. */
export function summaryOf(query: Words['query'], result: StatementResult): string {
  const text =
    result.kind === 'affected'
      ? query.changed(countText(result.rows))
      : query.rows(countText(result.table.rows));
  const discarded = result.kind === 'affected' ? (result.discarded ?? 0) : 0;
  const loss = discarded === 0 ? '' : query.discarded(countText(discarded));
  const changeId = result.kind === 'affected' ? (result.changeId ?? 0) : 0;
  const undo = changeId === 0 ? '' : ` · ${query.undoWith(String(changeId))}`;
  const summary = `${text}${loss} · ${durationText(result.elapsedMs)}${undo}`;
  // A result with rows shows its warning beside them.
  const warning = result.kind === 'affected' ? (result.warning ?? '') : '';
  return warning === '' ? summary : `${summary} · ${warning}`;
}

/** The status of a statement in one line: its progress, its rows and time, or its error. */
export function OutcomeText({ outcome }: { readonly outcome: Outcome }) {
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
      return <p role="status">{summaryOf(query, result)}</p>;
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
