/** The cells that continuous queries, sources and pipes share. */
import { durationText } from '../../model/format.ts';
import type { Row } from '../../model/table.ts';
import { timeCell } from '../../model/time-text.ts';
import { hasFault } from '../../model/transfers.ts';
import type { Session } from '../../net/session.ts';
import { useWords } from '../../words/choose.ts';

/** The row's status in the user's language. */
export function Status({ row: { status } }: { readonly row: Row }) {
  const statuses: Readonly<Record<string, string>> = useWords().streams.statuses;
  return (
    <span class="alert-status" data-status={status}>
      {statuses[String(status)] ?? status}
    </span>
  );
}

/** The row's last error, if any. It turns grey after a recovery. */
export function LastError({ row, session }: { readonly row: Row; readonly session: Session }) {
  const { streams } = useWords();
  if (!row['last_error']) return null;
  return (
    <p class={hasFault(row) ? 'trouble' : 'hint'}>
      {streams.lastError(timeCell(row['last_error_time'], session.zone), String(row['last_error']))}
    </p>
  );
}

/** The row's lag, or a dash if it is unknown. */
export function lagText({ lag_ms: lag }: Row): string {
  if (lag === null) return '–';
  return lag === 0 ? '0' : durationText(Number(lag));
}
