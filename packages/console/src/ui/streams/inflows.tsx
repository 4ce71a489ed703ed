import { quoteName, quoteText } from '../../model/quote.ts';
import type { Row } from '../../model/table.ts';
import { faultsFirst, hasFault } from '../../model/transfers.ts';
import type { Session } from '../../net/session.ts';
import { useWords } from '../../words/choose.ts';
import { ActionButton } from '../action-button.tsx';
import { mapRows, useRows, type ListColumn } from '../list.tsx';
import { LongList, timeColumn } from '../long-list.tsx';
import { Status, lagText } from './status.tsx';

const EVERY_MS = 2000;

interface Props {
  readonly isSuper: boolean;
  readonly session: Session;
}

/** Lists the pipes that copy into this cluster. Superusers can pause and drop them. */
export function Inflows({ isSuper, session }: Props) {
  const { transfers, streams } = useWords();
  const words = transfers.inflow;
  const listing = useRows(session, 'show inflows', EVERY_MS);
  const button = (verb: 'pause' | 'resume' | 'drop', name: string) => (
    <ActionButton
      label={transfers.verbs[verb]}
      action={{
        title: words.action(transfers.verbs[verb], name),
        help: words[verb],
        sql: () => [`${verb} inflow ${quoteName(name)}`],
        isDangerous: verb === 'drop',
        onDone: listing.reload,
      }}
    />
  );
  const buttons = ({ name, status }: Row) => (
    <div class="buttons">
      {button(status === 'paused' ? 'resume' : 'pause', String(name))}
      {button('drop', String(name))}
    </div>
  );
  const columns: ListColumn<Row>[] = [
    { header: transfers.name, cell: (row) => row['name'] },
    { header: streams.status, cell: (row) => <Status row={row} /> },
    { header: transfers.database, cell: (row) => row['db_name'] },
    { header: words.sender, cell: (row) => <Sender row={row} /> },
    timeColumn(words.lastContact, 'last_contact', session),
    { header: streams.lag, cell: lagText, isNumber: true },
    { header: '', cell: (row) => isSuper && buttons(row) },
  ];
  return (
    <div class="transfers">
      <LongList
        title={words.title}
        listing={mapRows(listing, faultsFirst)}
        columns={columns}
        empty={words.none}
      />
    </div>
  );
}

function Sender({ row }: { readonly row: Row }) {
  const facts = [
    `pipe ${row['pipe']}`,
    row['tag_name'] && `tag ${row['tag_name']} ${quoteText(String(row['tag_value']))}`,
    row['prefix'] && `prefix ${quoteText(String(row['prefix']))}`,
    row['user_name'] && `${row['user_name']}@${row['address']}`,
  ];
  return (
    <>
      {facts.filter(Boolean).join(' · ')}
      {row['detail'] !== '' && <p class={hasFault(row) ? 'trouble' : 'hint'}>{row['detail']}</p>}
    </>
  );
}
