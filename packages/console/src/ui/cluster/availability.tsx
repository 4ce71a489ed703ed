import { risksOf } from '../../model/availability.ts';
import { isUserDatabase, type ClusterState } from '../../model/cluster-state.ts';
import { useWords } from '../../words/choose.ts';

/** Names the databases that are unavailable, refuse writes or have a single copy. */
export function Availability({ state }: { readonly state: ClusterState }) {
  const words = useWords().availability;
  // The server chooses the replicas of its own databases.
  const risks = risksOf(state).filter(({ db, risk }) => risk !== 'single' || isUserDatabase(db));
  const single = risks.filter(({ risk }) => risk === 'single').map(({ db }) => db);
  if (risks.length === 0) return null;
  return (
    <ul class="availability" aria-label={words.title}>
      {risks.map(
        ({ db, risk, vgIds, vgroups }) =>
          risk !== 'single' && (
            <li key={db} data-risk={risk}>
              <b>{words[risk](db)}</b> {words.vgroups(vgIds, vgroups)}
            </li>
          ),
      )}
      {single.length > 0 && <li class="hint">{words.single(single)}</li>}
    </ul>
  );
}
