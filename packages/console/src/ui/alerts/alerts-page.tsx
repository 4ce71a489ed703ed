/** What is firing or pending, and the alert rules. */
import { byUrgency, membersText } from '../../model/alerts.ts';
import { countText } from '../../model/format.ts';
import { quoteName } from '../../model/quote.ts';
import type { Row } from '../../model/table.ts';
import type { Session } from '../../net/session.ts';
import { useWords } from '../../words/choose.ts';
import { ActionButton } from '../action-button.tsx';
import type { Action } from '../action.tsx';
import { LongList, Statement, timeColumn } from '../long-list.tsx';
import { mapRows, useRows, type ListColumn } from '../list.tsx';
import { useMayWrite } from '../use-may-write.ts';

interface Props {
  readonly session: Session;
}

const EVERY_MS = 3000;

/** Both lists reload every few seconds. */
export function AlertsPage({ session }: Props) {
  const words = useWords();
  return (
    <div class="alerts page">
      <h1>{words.pages.alerts}</h1>
      <ActiveList session={session} />
      <RuleList session={session} />
    </div>
  );
}

function Status({ status }: { readonly status: string }) {
  const names: Readonly<Record<string, string>> = useWords().alerts.statuses;
  return (
    <span class="alert-status" data-status={status}>
      {names[status] ?? status}
    </span>
  );
}

function ActiveList({ session }: Props) {
  const { alerts } = useWords();
  const listing = useRows(session, 'show alert states', EVERY_MS);
  const columns: ListColumn<Row>[] = [
    { header: alerts.name, cell: (row) => row['alert_name'] },
    { header: alerts.status, cell: (row) => <Status status={String(row['state'])} /> },
    { header: alerts.labels, cell: (row) => <code>{membersText(String(row['labels']))}</code> },
    { header: alerts.value, cell: (row) => <code>{membersText(String(row['value']))}</code> },
    timeColumn(alerts.since, 'active_since', session),
  ];
  return (
    <LongList
      title={alerts.active}
      listing={mapRows(listing, (rows) => byUrgency(rows, 'state'))}
      columns={columns}
      empty={alerts.noneActive}
    />
  );
}

function RuleList({ session }: Props) {
  const { alerts } = useWords();
  const listing = useRows(session, 'show alerts', EVERY_MS);
  const mayWrite = useMayWrite(session);
  const names = (listing.rows ?? [])
    .filter(mayWrite)
    .map((row) => String(row['alert_name']))
    .sort();
  const drop: Action = {
    title: alerts.drop,
    help: alerts.dropHelp,
    fields: [{ name: 'name', label: alerts.name, choices: names, value: names[0] ?? '' }],
    sql: ({ name }) => [`drop alert ${quoteName(name!)}`],
    isDangerous: true,
    onDone: listing.reload,
  };
  const countColumn = (name: 'firing' | 'pending'): ListColumn<Row> => ({
    header: alerts.statuses[name],
    cell: (row) => countText(Number(row[name])),
    isNumber: true,
  });
  const columns: ListColumn<Row>[] = [
    { header: alerts.name, cell: (row) => row['alert_name'] },
    { header: alerts.status, cell: (row) => <Status status={String(row['status'])} /> },
    { header: 'SQL', cell: (row) => <Rule rule={row} /> },
    countColumn('firing'),
    countColumn('pending'),
    timeColumn(alerts.evaluated, 'last_evaluation', session),
  ];
  return (
    <LongList
      title={alerts.rules}
      listing={mapRows(listing, (rows) => byUrgency(rows, 'status'))}
      columns={columns}
      empty={alerts.noRules}
    >
      {names.length > 0 && <ActionButton action={drop} />}
    </LongList>
  );
}

function Rule({ rule }: { readonly rule: Row }) {
  const { alerts } = useWords();
  const facts = [
    alerts.schedule(Number(rule['interval_ms']), Number(rule['for_ms'])),
    rule['db_name'],
    rule['user'],
    rule['targets'] && `→ ${rule['targets']}`,
  ];
  return (
    <>
      <Statement sql={rule['sql']} facts={facts} />
      {!rule['targets'] && <p class="hint">{alerts.noTarget}</p>}
      {Boolean(rule['last_error']) && <p class="trouble">{rule['last_error']}</p>}
    </>
  );
}
