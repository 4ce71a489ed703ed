import type { Table } from '../../model/table.ts';
import { endsOf, withRange, type TimeRange, type TimeSpan } from '../../model/time-range.ts';
import { emptyUntilCreated } from '../../net/server-error.ts';
import type { Session } from '../../net/session.ts';
import { queryRows, runSql } from '../../net/sql.ts';
import { useWords } from '../../words/choose.ts';
import { Loaded, useListing } from '../list.tsx';
import { Chart } from '../query/chart.tsx';
import { RangeChoice } from '../query/time-choices.tsx';
import { useTimeRange, type RangeControl } from '../query/use-time-range.ts';
import type { Live } from '../use-cluster.ts';

interface Props {
  readonly live: Live;
  readonly session: Session;
}

const EVERY_MS = 15_000;
/** Its windows are shorter than `monitorInterval`, so that a new server has lines after two samples. */
const FIRST_RANGE: TimeRange = { kind: 'last', ms: 3_600_000 };

/** A window without statements divides by zero, so it has no latency. `mem_taosd` is in MiB. */
const CHARTS = [
  { name: 'ingest', from: 'dn_activity', value: 'sum(rows_written) / sum(seconds)' },
  { name: 'memory', from: 'dn', value: 'max(mem_taosd) * 1.048576' },
  { name: 'inserts', from: 'dn_activity', value: 'sum(insert_ms) / sum(inserts)' },
  { name: 'selects', from: 'dn_activity', value: 'sum(select_ms) / sum(selects)' },
] as const;

interface LoadedChart {
  readonly name: (typeof CHARTS)[number]['name'];
  readonly table: Table;
  readonly span: TimeSpan;
}

/**
 * Returns the charts that have enough rows for a line. The queries run one after another, because a
 * browser opens only six connections per server.
 */
async function loadCharts(
  session: Session,
  range: TimeRange,
  signal: AbortSignal,
): Promise<LoadedChart[]> {
  // The samples have the server's time, from which the browser's may differ.
  const [clock] = await queryRows(session, 'select now() as server_time', { signal });
  const now = Number(clock!['server_time']);
  const span = endsOf(range, now);
  const charts: LoadedChart[] = [];
  for (const { name, from, value } of CHARTS) {
    const query = `select _wstart, fqdn, round(${value}, 2) as v from log.${from} where ts >= $from and ts < $to partition by fqdn interval($step)`;
    const result = await runSql(session, withRange(query, range, now), { dialect: 3, signal });
    if (result.kind === 'rows' && result.table.rows > 1)
      charts.push({ name, table: result.table, span });
  }
  return charts;
}

/** Charts of ingest, memory and latency from the `log` database, with a line per dnode. */
export function ServerCharts({ live: { state }, session }: Props) {
  const { serverCharts } = useWords();
  const control = useTimeRange(FIRST_RANGE);
  const hasLog = state?.databases['log'] !== undefined;
  const reason =
    state?.here['dnode']?.privilege === 'super' ? serverCharts.noLog : serverCharts.noAccess;
  return (
    <section class="list server-charts">
      <header>
        <h2>{serverCharts.title}</h2>
        {hasLog && <RangeChoice control={control} zone={session.zone} />}
      </header>
      {hasLog ? (
        <Charts session={session} control={control} />
      ) : (
        <p class="hint">{state === undefined ? '…' : reason}</p>
      )}
    </section>
  );
}

function Charts({
  session,
  control,
}: {
  readonly session: Session;
  readonly control: RangeControl;
}) {
  const { serverCharts } = useWords();
  const { range } = control;
  const listing = useListing(
    (signal) => emptyUntilCreated(loadCharts(session, range, signal)),
    [session, range],
    EVERY_MS,
  );
  return (
    <Loaded listing={listing} empty={serverCharts.noSamples}>
      {(charts) => (
        <div class="chart-grid">
          {charts.map(({ name, table, span }) => (
            <div key={name} role="group" aria-label={serverCharts.names[name]}>
              <h3>{serverCharts.names[name]}</h3>
              <Chart table={table} span={span} range={control} />
            </div>
          ))}
        </div>
      )}
    </Loaded>
  );
}
