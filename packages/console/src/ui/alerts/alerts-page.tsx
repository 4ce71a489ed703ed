/** What is firing or pending, and the alert rules. */
import { byUrgency, membersText } from '../../model/alerts.ts';
import { countText } from '../../model/format.ts';
import type { Row } from '../../model/table.ts';
import { timeCell } from '../../model/time-text.ts';
import type { Session } from '../../net/session.ts';
import { useWords } from '../../words/choose.ts';
import { List, mapRows, useRows, type ListColumn } from '../list.tsx';

interface Props {
  readonly session: Session;
}

const EVERY_MS = 3000;
/** One rule can be active for thousands of tables. */
const MAX_SHOWN = 200;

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
    { header: alerts.since, cell: (row) => timeCell(row['active_since'], session.zone) },
  ];
  return (
    <List
      title={alerts.active}
      listing={mapRows(listing, (rows) => byUrgency(rows, 'state').slice(0, MAX_SHOWN))}
      columns={columns}
      empty={alerts.noneActive}
    >
      {listing.rows !== undefined && listing.rows.length > MAX_SHOWN && (
        <p class="hint">{alerts.first(countText(MAX_SHOWN), countText(listing.rows.length))}</p>
      )}
    </List>
  );
}

function RuleList({ session }: Props) {
  const { alerts } = useWords();
  const listing = useRows(session, 'show alerts', EVERY_MS);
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
    { header: alerts.evaluated, cell: (row) => timeCell(row['last_evaluation'], session.zone) },
  ];
  return (
    <List
      title={alerts.rules}
      listing={mapRows(listing, (rows) => byUrgency(rows, 'status'))}
      columns={columns}
      empty={alerts.noRules}
    />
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
      <code>{rule['sql']}</code>
      <p class="hint">{facts.filter(Boolean).join(' · ')}</p>
      {Boolean(rule['last_error']) && <p class="trouble">{rule['last_error']}</p>}
    </>
  );
}
