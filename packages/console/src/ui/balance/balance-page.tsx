/** How evenly a database is spread, the plan that would improve it, and the jobs that carry out such plans. */
import { useState } from 'preact/hooks';
import type { Session } from '../../net/session.ts';
import { useWords } from '../../words/choose.ts';
import type { Live } from '../use-cluster.ts';
import { DatabaseBalance } from './database-balance.tsx';
import { DiskUsage } from './disk-usage.tsx';
import { JobList } from './job-list.tsx';

interface Props {
  readonly live: Live;
  readonly session: Session;
}

/** Shows one database at a time; only superusers see the jobs. */
export function BalancePage({ live, session }: Props) {
  const words = useWords();
  const [chosen, setChosen] = useState('');
  const [started, setStarted] = useState(0);
  const isRoot = live.state?.here['dnode']?.privilege === 'super';
  const dbs = Object.keys(live.state?.databases ?? {});
  const db = dbs.includes(chosen) ? chosen : (dbs.find((name) => name !== 'log') ?? dbs[0]);
  return (
    <div class="balance page">
      <h1>{words.pages.balance}</h1>
      {db === undefined ? (
        <p class="hint">
          {live.state === undefined ? words.connection.waiting : words.balance.noDatabases}
        </p>
      ) : (
        <>
          <label>
            {words.people.database}
            <select value={db} onChange={(event) => setChosen(event.currentTarget.value)}>
              {dbs.map((name) => (
                <option key={name} value={name}>
                  {name}
                </option>
              ))}
            </select>
          </label>
          <DatabaseBalance
            key={db}
            db={db}
            live={live}
            session={session}
            onStarted={() => setStarted((before) => before + 1)}
          />
        </>
      )}
      {db !== undefined && <DiskUsage key={db} db={db} session={session} />}
      {isRoot && <JobList session={session} started={started} />}
    </div>
  );
}
