/** Balancing, split, backup and restore jobs, newest first, with their progress. */
import { bytesText } from '../../model/format.ts';
import type { Row } from '../../model/table.ts';
import { timeCell } from '../../model/time-text.ts';
import type { Session } from '../../net/session.ts';
import { useWords } from '../../words/choose.ts';
import { useOpenAction } from '../action.tsx';
import { List, mapRows, useRows, type ListColumn } from '../list.tsx';

interface Props {
  readonly session: Session;
  /** The list reloads at once when this count changes. */
  readonly started: number;
}

const EVERY_MS = 2000;

function Progress({ job }: { readonly job: Row }) {
  const { jobs } = useWords();
  const [done, total] = [Number(job['done_bytes']), Number(job['total_bytes'])];
  const isRunning = job['state'] === 'running';
  return (
    <>
      {isRunning && total === 0 && <progress aria-label={jobs.progress} />}
      {isRunning && total > 0 && (
        <div class="share">
          <progress value={done} max={total} aria-label={jobs.progress} />
          {`${bytesText(done)} / ${bytesText(total)}`}
        </div>
      )}
      <p class={job['state'] === 'failed' ? 'trouble' : ''}>{job['message']}</p>
    </>
  );
}

/** For superusers only. */
export function JobList({ session, started }: Props) {
  const { jobs, health } = useWords();
  const act = useOpenAction();
  const listing = useRows(session, 'show jobs', EVERY_MS, started);
  const states: Readonly<Record<string, string>> = jobs.states;
  const kill = (job: Row): void =>
    act({
      title: `${jobs.kill}: ${job['statement']}`,
      help: jobs.killHelp,
      sql: () => [`kill job ${job['job_id']}`],
      isDangerous: true,
      onDone: listing.reload,
    });
  const columns: ListColumn<Row>[] = [
    { header: 'SQL', cell: (job) => <code>{job['statement']}</code> },
    { header: health.user, cell: (job) => job['user'] },
    { header: health.when, cell: (job) => timeCell(job['created_time'], session.zone) },
    { header: jobs.state, cell: ({ state }) => states[String(state)] ?? state },
    { header: jobs.progress, cell: (job) => <Progress job={job} /> },
    {
      header: '',
      cell: (job) =>
        (job['state'] === 'waiting' || job['state'] === 'running') && (
          <button type="button" onClick={() => kill(job)}>
            {jobs.kill}
          </button>
        ),
    },
  ];
  return (
    <List
      title={jobs.title}
      listing={mapRows(listing, (rows) => rows.toReversed())}
      columns={columns}
      empty={jobs.none}
    />
  );
}
