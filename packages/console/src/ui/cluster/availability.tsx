import { risksOf } from '../../model/availability.ts';
import type { ClusterState } from '../../model/cluster-state.ts';
import { useWords } from '../../words/choose.ts';

/** Names the databases that are unavailable, refuse writes or lack replicas. */
export function Availability({ state }: { readonly state: ClusterState }) {
  const words = useWords().availability;
  const risks = risksOf(state);
  if (risks.length === 0) return null;
  return (
    <ul class="availability" aria-label={words.title}>
      {risks.map(({ db, risk, vgIds, vgroups }) => (
        <li key={db} data-risk={risk}>
          <b>{words[risk](db)}</b> {words.vgroups(vgIds, vgroups)}
        </li>
      ))}
    </ul>
  );
}
