import { useMemo } from 'preact/hooks';
import { bytesText, countText, durationText, shortCount } from '../../model/format.ts';
import { ratesOf, type KindRate } from '../../model/statement-rates.ts';
import type { Row } from '../../model/table.ts';
import { timeCell } from '../../model/time-text.ts';
import { emptyUntilCreated } from '../../net/server-error.ts';
import type { Session } from '../../net/session.ts';
import { queryRows } from '../../net/sql.ts';
import { useWords } from '../../words/choose.ts';
import { useOpenAction } from '../action.tsx';
import { Availability } from '../cluster/availability.tsx';
import { List, useListing, useRows, type ListColumn, type LoadedListing } from '../list.tsx';
import { staleSince, useLiveListing, type Live } from '../use-cluster.ts';
import { MemoryList } from './memory-list.tsx';
import { ServerCharts } from './server-charts.tsx';

interface Props {
  readonly live: Live;
  readonly session: Session;
}

const FAST_POLL_MS = 2000;
const SLOW_POLL_MS = 15_000;
const SLOW_SQL =
  'select ts, username, time, sql from log.slowquery where ts > now - 1d order by time desc limit 20';
const EVENT_SQL = 'select ts, level, content, ipaddr from log.log order by ts desc limit 50';

/** Latencies are known only by bucket, so they are shown as upper bounds. */
function upTo(ms: number | undefined): string {
  if (ms === undefined) return '–';
  return ms === Infinity ? '> 10 s' : `≤ ${durationText(ms)}`;
}

/** Shows running and slow queries, statement latencies, memory, connections and the event log. */
export function HealthPage({ live, session }: Props) {
  const words = useWords();
  const isRoot = live.state?.here['dnode']?.privilege === 'super';
  const hasLog = live.state?.databases['log'] !== undefined;
  const rates = useMemo(() => ratesOf(live.samples, live.at), [live.samples, live.at]);
  const statements = useLiveListing(live, rates);
  const { health } = words;
  const columns: ListColumn<KindRate>[] = [
    { header: health.kind, cell: ({ kind }) => kind },
    { header: health.perSecond, cell: ({ perSecond }) => perSecond.toFixed(1), isNumber: true },
    { header: health.half, cell: ({ p50 }) => upTo(p50), isNumber: true },
    { header: '95 %', cell: ({ p95 }) => upTo(p95), isNumber: true },
    { header: '99 %', cell: ({ p99 }) => upTo(p99), isNumber: true },
    { header: health.failed, cell: ({ failed }) => countText(failed), isNumber: true },
  ];
  return (
    <div class="health page">
      <h1>{words.pages.health}</h1>
      {live.state !== undefined && staleSince(live) === undefined && (
        <Availability state={live.state} />
      )}
      <KeyMetrics live={live} rates={rates} />
      <ServerCharts live={live} session={session} />
      {isRoot && <Running session={session} />}
      {hasLog && <Slow session={session} />}
      <List
        title={health.statements}
        listing={statements}
        columns={columns}
        empty={health.noStatements}
      />
      <MemoryList live={live} />
      {isRoot && <Connections session={session} />}
      {hasLog ? <Events session={session} /> : <p class="hint">{health.noLog}</p>}
    </div>
  );
}

/** The headline metrics. */
function KeyMetrics({ live, rates }: { readonly live: Live; readonly rates: readonly KindRate[] }) {
  const { health, cluster } = useWords();
  const rows = live.rates.rates.at(-1)?.perSecond ?? 0;
  const backlog = live.state?.compaction['backlog']?.bytes ?? 0;
  const metrics = [
    [shortCount(Math.round(rows)), cluster.rowsPerSecond],
    [rates.reduce((sum, rate) => sum + rate.perSecond, 0).toFixed(1), health.all],
    [upTo(rates.find(({ kind }) => kind === 'select')?.p95), health.selects],
    ...(backlog > 0 ? [[bytesText(backlog), health.backlog]] : []),
  ];
  return (
    <dl class="figures">
      {metrics.map(([value, name]) => (
        <div key={name}>
          <dd>{value}</dd>
          <dt>{name}</dt>
        </div>
      ))}
    </dl>
  );
}

function Running({ session }: { readonly session: Session }) {
  const { health } = useWords();
  const act = useOpenAction();
  const listing = useRows(session, 'show queries', FAST_POLL_MS);
  const kill = (row: Row): void =>
    act({
      title: health.kill,
      help: String(row['sql']),
      sql: () => [`kill query ${row['query_id']}`],
      onDone: listing.reload,
    });
  const columns: ListColumn<Row>[] = [
    { header: health.user, cell: (row) => row['user'] },
    {
      header: health.time,
      cell: (row) => durationText(Number(row['time']) / 1000),
      isNumber: true,
    },
    { header: 'SQL', cell: (row) => <code>{row['sql']}</code> },
    {
      header: '',
      cell: (row) => (
        <button type="button" onClick={() => kill(row)}>
          {health.kill}
        </button>
      ),
    },
  ];
  return (
    <List title={health.running} listing={listing} columns={columns} empty={health.noQueries} />
  );
}

function Connections({ session }: { readonly session: Session }) {
  const { health } = useWords();
  const act = useOpenAction();
  const listing = useRows(session, 'show connections', SLOW_POLL_MS);
  const end = (row: Row): void =>
    act({
      title: health.end,
      sql: () => [`kill connection ${row['connId']}`],
      onDone: listing.reload,
    });
  const columns: ListColumn<Row>[] = [
    { header: health.user, cell: (row) => row['user'] },
    { header: health.program, cell: (row) => row['program'] },
    { header: health.address, cell: (row) => row['ip:port'] },
    {
      header: health.lastAccess,
      cell: (row) => timeCell(row['last_access'], session.zone, { digits: 3 }),
    },
    {
      header: '',
      cell: (row) => (
        <button type="button" onClick={() => end(row)}>
          {health.end}
        </button>
      ),
    },
  ];
  return <List title={health.connections} listing={listing} columns={columns} empty="–" />;
}

/** The monitor creates the tables of `log` a moment after the database. */
function useLogRows(session: Session, sql: string): LoadedListing<Row> {
  return useListing(
    (signal) => emptyUntilCreated(queryRows(session, sql, { signal })),
    [session, sql],
    SLOW_POLL_MS,
  );
}

function Slow({ session }: { readonly session: Session }) {
  const { health } = useWords();
  const listing = useLogRows(session, SLOW_SQL);
  const columns: ListColumn<Row>[] = [
    {
      header: health.time,
      cell: (row) => durationText(Number(row['time']) / 1000),
      isNumber: true,
    },
    { header: health.when, cell: (row) => timeCell(row['ts'], session.zone, { digits: 3 }) },
    { header: health.user, cell: (row) => row['username'] },
    { header: 'SQL', cell: (row) => <code>{row['sql']}</code> },
  ];
  return <List title={health.slow} listing={listing} columns={columns} empty={health.noSlow} />;
}

function Events({ session }: { readonly session: Session }) {
  const { health } = useWords();
  const listing = useLogRows(session, EVENT_SQL);
  const levels: Readonly<Record<string, string>> = health.levels;
  const columns: ListColumn<Row>[] = [
    { header: health.when, cell: (row) => timeCell(row['ts'], session.zone, { digits: 3 }) },
    { header: health.level, cell: (row) => levels[String(row['level'])] ?? row['level'] },
    { header: health.where, cell: (row) => row['ipaddr'] },
    { header: health.event, cell: (row) => row['content'] },
  ];
  return <List title={health.events} listing={listing} columns={columns} empty="–" />;
}
