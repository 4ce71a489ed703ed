import { bytesText } from '../../model/format.ts';
import type { Row } from '../../model/table.ts';
import type { Session } from '../../net/session.ts';
import { rejectedMessages } from '../../net/sources.ts';
import { useWords } from '../../words/choose.ts';
import { useListing, type ListColumn } from '../list.tsx';
import { LongList, timeColumn } from '../long-list.tsx';
import { Revealed } from '../revealed.tsx';

/** The last messages that a source could not store. They reload only on request, so that they can be read. */
export function RejectedMessages({
  source,
  session,
}: {
  readonly source: string;
  readonly session: Session;
}) {
  const { transfers } = useWords();
  const listing = useListing(
    (signal) => rejectedMessages(session, source, signal),
    [session, source],
  );
  const columns: ListColumn<Row>[] = [
    timeColumn(transfers.time, 'ts', session),
    {
      header: transfers.message,
      cell: (row) => (
        <Message topic={String(row['mqtt_topic'] ?? '')} payload={String(row['payload'] ?? '')} />
      ),
    },
    { header: transfers.size, cell: (row) => bytesText(Number(row['bytes'])), isNumber: true },
    { header: transfers.reason, cell: (row) => <p class="trouble">{row['reason']}</p> },
  ];
  return (
    <Revealed isLoaded={listing.rows !== undefined || listing.errorMessage !== ''}>
      <LongList
        title={transfers.rejectedTitle(source)}
        listing={listing}
        columns={columns}
        empty={transfers.noneRejected}
      >
        <button type="button" onClick={listing.reload}>
          {transfers.reload}
        </button>
      </LongList>
    </Revealed>
  );
}

/** An MQTT message. */
export function Message({ topic, payload }: { readonly topic: string; readonly payload: string }) {
  return (
    <>
      <p class="hint">{topic}</p>
      <code class="payload">{payload}</code>
    </>
  );
}
