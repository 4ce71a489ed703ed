import { useState } from 'preact/hooks';
import { countText } from '../../model/format.ts';
import { timeText } from '../../model/time-text.ts';
import type { Session } from '../../net/session.ts';
import { previewSource, type PreviewedMessage } from '../../net/sources.ts';
import { useWords } from '../../words/choose.ts';
import { mapRows, useListing, type ListColumn } from '../list.tsx';
import { LongList } from '../long-list.tsx';
import { Revealed } from '../revealed.tsx';
import { Message } from './rejected-messages.tsx';

const SECONDS = [5, 60] as const;
const ROWS_SHOWN = 3;

interface Props {
  readonly sql: string;
  readonly session: Session;
}

/**
 * Tries a `create source` on live messages. The result stays while the statement is edited, since
 * it shows the names of the fields, but is marked as outdated.
 */
export function SourcePreview({ sql, session }: Props) {
  const { preview } = useWords().transfers;
  const [request, setRequest] = useState<{ readonly sql: string; readonly seconds: number }>();
  return (
    <>
      <div class="buttons preview-buttons">
        {SECONDS.map((seconds) => (
          <button
            key={seconds}
            type="button"
            onClick={({ currentTarget }) =>
              currentTarget.form!.reportValidity() && setRequest({ sql, seconds })
            }
          >
            {preview.start(seconds)}
          </button>
        ))}
        <p class="hint" role="status">
          {request === undefined || request.sql === sql ? preview.help : preview.outdated}
        </p>
      </div>
      {request !== undefined && <Messages key={request} {...request} session={session} />}
    </>
  );
}

function Messages({ sql, seconds, session }: Props & { readonly seconds: number }) {
  const { preview, message } = useWords().transfers;
  const listing = useListing(
    async (signal) => [await previewSource(session, sql, seconds, signal)],
    [],
  );
  if (listing.rows === undefined && listing.errorMessage === '')
    return <p role="status">{preview.listening}</p>;
  const columns: ListColumn<PreviewedMessage>[] = [
    { header: message, cell: (one) => <Message {...one} /> },
    { header: preview.rows, cell: (one) => <Outcome message={one} session={session} /> },
  ];
  return (
    <Revealed isLoaded>
      <LongList
        title={preview.title}
        listing={mapRows(listing, ([one]) => one!.messages)}
        columns={columns}
        empty={preview.none}
      >
        <p class="trouble">{listing.rows?.[0]?.warning}</p>
      </LongList>
    </Revealed>
  );
}

function Outcome({
  message: { rows, rowCount, reason },
  session,
}: {
  readonly message: PreviewedMessage;
  readonly session: Session;
}) {
  const { longList } = useWords();
  return (
    <>
      {rows.slice(0, ROWS_SHOWN).map(({ supertable, table, time, tags, columns }, index) => (
        <div key={index} title={table}>
          <p class="hint">{`${supertable} (${pairsText(tags)})`}</p>
          <code class="payload">
            {`${timeText(Date.parse(time), session.zone, { digits: 3 })}  ${pairsText(columns)}`}
          </code>
        </div>
      ))}
      {rowCount > ROWS_SHOWN && (
        <p class="hint">{longList.first(countText(ROWS_SHOWN), countText(rowCount))}</p>
      )}
      {reason !== null && <p class="trouble">{reason}</p>}
    </>
  );
}

/** Strings keep their quotes, which tell `"21.5"` from a number. */
function pairsText(values: Readonly<Record<string, unknown>>): string {
  return Object.entries(values)
    .map(([name, value]) => `${name}=${JSON.stringify(value)}`)
    .join(', ');
}
