import type { Session } from '../../net/session.ts';
import { useWords } from '../../words/choose.ts';
import type { Live } from '../use-cluster.ts';
import { ContinuousQueries } from './continuous-queries.tsx';
import { Inflows } from './inflows.tsx';
import { Subscriptions } from './subscriptions.tsx';
import { Transfers } from './transfers.tsx';

interface Props {
  readonly live: Live;
  readonly session: Session;
}

/** What runs in the background, and how far behind it is: sources, pipes, inflows, continuous queries, topics and their consumers. */
export function StreamsPage({ live, session }: Props) {
  const { streams } = useWords();
  const privilege = live.state?.here['dnode']?.privilege;
  return (
    <div class="streams page">
      <h1>{streams.title}</h1>
      <Transfers kind="source" live={live} session={session} />
      <Transfers kind="pipe" live={live} session={session} />
      <Inflows isSuper={privilege === 'super'} session={session} />
      {privilege === 'super' ? (
        <ContinuousQueries session={session} />
      ) : (
        <p class="hint">{privilege === undefined ? '…' : streams.rootOnly}</p>
      )}
      <Subscriptions session={session} />
    </div>
  );
}
