import { useState } from 'preact/hooks';
import { tablesReadBy } from '../../model/parse.ts';
import { errorMessageOf } from '../../net/server-error.ts';
import type { Session } from '../../net/session.ts';
import { useWords } from '../../words/choose.ts';
import { filledRange } from './over-time.ts';
import type { RangeControl } from './use-time-range.ts';

interface Props {
  readonly session: Session;
  readonly sql: string;
  readonly control: RangeControl;
}

/** Says that the time range has no rows, and offers the range in which the query's first table has some. */
export function EmptyRange({ session, sql, control }: Props) {
  const { query } = useWords();
  const [reason, setReason] = useState('');
  const [table] = tablesReadBy(sql);
  const find = async (name: string): Promise<void> => {
    try {
      const filled = await filledRange(session, name, control.range);
      if (filled === undefined) setReason(query.noOtherRange);
      else control.choose(filled);
    } catch (error) {
      setReason(errorMessageOf(error));
    }
  };
  return (
    <div class="no-chart empty-range" onDblClick={control.zoomOut}>
      <p class="hint">{query.emptyRange}</p>
      {table !== undefined && (
        <button type="button" onClick={() => void find(table)}>
          {query.findRows}
        </button>
      )}
      <p role="status">{reason}</p>
    </div>
  );
}
