import { countText } from '../../model/format.ts';
import { quoteName, quoteText } from '../../model/quote.ts';
import { consumerGroupsOf, lagOf, type ConsumerGroup } from '../../model/streams.ts';
import type { Row } from '../../model/table.ts';
import type { Session } from '../../net/session.ts';
import { useWords } from '../../words/choose.ts';
import { ActionButton } from '../action-button.tsx';
import type { Action } from '../action.tsx';
import { LongList, Statement, timeColumn } from '../long-list.tsx';
import { mapRows, useRows, type ListColumn, type Listing, type LoadedListing } from '../list.tsx';
import { useMayWrite } from '../use-may-write.ts';

const EVERY_MS = 3000;

/** Lists the topics of the databases that the user may read, with their groups and consumers. */
export function Subscriptions({ session }: { readonly session: Session }) {
  const { topics } = useWords();
  const listing = useRows(session, 'show topics', EVERY_MS);
  const offsets = useRows(session, 'show subscriptions', EVERY_MS);
  const statements = useRows(session, 'show statements', EVERY_MS);
  const mayWrite = useMayWrite(session);
  const writable = new Set(listing.rows?.filter(mayWrite).map((row) => String(row['topic_name'])));
  const drop = (name: string): Action => ({
    title: topics.dropTitle(name),
    help: topics.dropHelp,
    sql: () => [`drop topic ${quoteName(name)}`],
    isDangerous: true,
    onDone: listing.reload,
  });
  const columns: ListColumn<Row>[] = [
    { header: topics.topic, cell: (row) => row['topic_name'] },
    {
      header: 'SQL',
      cell: (row) => (
        <>
          <Statement sql={row['sql']} facts={[row['db_name'], row['user']]} />
          <TopicError topic={row} statements={statements} />
        </>
      ),
    },
    timeColumn(topics.created, 'create_time', session),
    {
      header: '',
      cell: (row) =>
        mayWrite(row) && (
          <ActionButton action={drop(String(row['topic_name']))} label={topics.drop} />
        ),
    },
  ];
  return (
    <>
      <LongList title={topics.title} listing={listing} columns={columns} empty={topics.none} />
      <Groups offsets={offsets} writable={writable} />
      <Consumers offsets={offsets} session={session} />
    </>
  );
}

function TopicError({
  topic,
  statements,
}: {
  readonly topic: Row;
  readonly statements: Listing<Row>;
}) {
  const { topics } = useWords();
  const { rows, errorMessage } = statements;
  if (errorMessage !== '') return <p class="hint">{topics.unchecked(errorMessage)}</p>;
  const own = rows?.find(({ kind, name }) => kind === 'topic' && name === topic['topic_name']);
  const table = String(own?.['missing_tables'] ?? '');
  return table === '' ? null : <p class="trouble">{topics.missing(table)}</p>;
}

function LagText({ vgroups }: { readonly vgroups: readonly Row[] }) {
  const { topics } = useWords();
  const { writes, unknown } = lagOf(vgroups);
  if (unknown.length === 0) return <>{countText(writes)}</>;
  return (
    <>
      {`≥ ${countText(writes)}`}
      <p class="trouble">{topics.noLeader(unknown.join(', '))}</p>
    </>
  );
}

/** `writable` names the topics whose groups the user may drop. */
function Groups({
  offsets,
  writable,
}: {
  readonly offsets: LoadedListing<Row>;
  readonly writable: ReadonlySet<string>;
}) {
  const { topics } = useWords();
  const drop = ({ name, topic }: ConsumerGroup): Action => ({
    title: topics.dropGroupTitle(name, topic),
    help: topics.dropGroupHelp,
    sql: () => [`drop consumer group ${quoteText(name)} on ${quoteName(topic)}`],
    isDangerous: true,
    onDone: offsets.reload,
  });
  const columns: ListColumn<ConsumerGroup>[] = [
    { header: topics.group, cell: ({ name }) => name },
    { header: topics.topic, cell: ({ topic }) => topic },
    {
      header: topics.assigned,
      cell: ({ vgroups }) =>
        `${vgroups.filter((row) => Boolean(row['consumer_id'])).length} / ${vgroups.length}`,
      isNumber: true,
    },
    { header: topics.lag, cell: ({ vgroups }) => <LagText vgroups={vgroups} />, isNumber: true },
    {
      header: '',
      cell: (group) =>
        writable.has(group.topic) && <ActionButton action={drop(group)} label={topics.drop} />,
    },
  ];
  return (
    <LongList
      title={topics.groups}
      listing={mapRows(offsets, consumerGroupsOf)}
      columns={columns}
      empty={topics.noGroups}
    />
  );
}

function Consumers({
  offsets,
  session,
}: {
  readonly offsets: Listing<Row>;
  readonly session: Session;
}) {
  const { topics, streams } = useWords();
  const listing = useRows(session, 'show consumers', EVERY_MS);
  const statuses: Readonly<Record<string, string>> = topics.statuses;
  const lag = (consumer: Row) => {
    const own = (offsets.rows ?? []).filter(
      (row) =>
        row['consumer_id'] === consumer['consumer_id'] && row['topic_name'] === consumer['topics'],
    );
    return own.length === 0 || offsets.errorMessage !== '' ? '–' : <LagText vgroups={own} />;
  };
  const columns: ListColumn<Row>[] = [
    {
      header: topics.consumer,
      cell: (row) => (
        <>
          <code>{row['client_id'] || row['consumer_id']}</code>
          <p class="hint">{`${row['user']} · ${row['fqdn']}`}</p>
        </>
      ),
    },
    { header: topics.group, cell: (row) => row['consumer_group'] },
    { header: topics.topic, cell: (row) => row['topics'] },
    { header: streams.status, cell: ({ status }) => statuses[String(status)] ?? status },
    { header: topics.lag, cell: lag, isNumber: true },
    timeColumn(topics.lastPoll, 'poll_time', session),
  ];
  return (
    <LongList
      title={topics.consumers}
      listing={listing}
      columns={columns}
      empty={topics.noConsumers}
    />
  );
}
