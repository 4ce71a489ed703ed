import type { ClusterState } from '../../model/cluster-state.ts';
import { useWords } from '../../words/choose.ts';
import { DiskList } from './disk-list.tsx';

/** What the connected dnode knows without an mnode leader: which peers it reaches, and its disks. */
export function OwnView({ state }: { readonly state: ClusterState }) {
  const words = useWords().outage;
  return (
    <section class="own-view" aria-label={words.ownView}>
      <h2>{words.ownView}</h2>
      <ul class="availability">
        {Object.values(state.peers).map(({ endPoint, isReachable }) => (
          <li key={endPoint} data-risk={isReachable ? 'none' : 'unavailable'}>
            {isReachable ? words.reachable(endPoint) : words.unreachable(endPoint)}
          </li>
        ))}
      </ul>
      <DiskList state={state} dnodeId={state.here['dnode']?.id} />
    </section>
  );
}
