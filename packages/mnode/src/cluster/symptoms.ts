/**
 * Pure detection of the dnodes that would serve worse as leaders than others. Every rule compares
 * dnodes, so a fault that they all share moves no leader and leaves them all ready.
 */
import type { FitnessReport } from '@tdnode/contracts';
import type { ClusterView } from './view.ts';

/**
 * A dnode is *starved* if it is stalled for at least this share of the time, and at least
 * `STARVED_FACTOR` times as much as the median dnode.
 */
const STARVED_SHARE = 0.25;
const STARVED_FACTOR = 4;

export type Symptom =
  | { readonly cause: 'stall'; readonly share: number }
  | {
      readonly cause: 'link';
      /** The running dnodes to which it has no connection. */
      readonly peers: readonly number[];
      /** Those of them that have no more broken links than it has. */
      readonly soundPeers: readonly number[];
    };

type Reports = ReadonlyMap<number, FitnessReport>;

/** Returns the worse symptom of each dnode that has one, according to the last reports. */
export function findSymptoms(view: ClusterView): Map<number, Symptom> {
  const reports = new Map<number, FitnessReport>();
  for (const id of view.state.dnodes.keys()) {
    const { isOnline, isDisconnected, fitness } = view.liveness.of(id);
    if (isOnline && !isDisconnected && fitness !== undefined) reports.set(id, fitness);
  }
  const starvedShare = Math.max(STARVED_SHARE, STARVED_FACTOR * medianStall(reports));
  const isStarved = (id: number): boolean =>
    (view.liveness.of(id).fitness?.stalledShare ?? 0) >= starvedShare;
  const links = brokenLinks(view, reports, isStarved);
  const countOf = (id: number): number => links.get(id)?.size ?? 0;
  const fewest = Math.min(...Array.from(reports.keys(), countOf));
  const symptoms = new Map<number, Symptom>();
  for (const [id, { stalledShare }] of reports) {
    if (countOf(id) > fewest) {
      const peers = [...links.get(id)!].sort((a, b) => a - b);
      const soundPeers = peers.filter((peer) => countOf(peer) <= countOf(id));
      symptoms.set(id, { cause: 'link', peers, soundPeers });
    } else if (isStarved(id)) {
      symptoms.set(id, { cause: 'stall', share: stalledShare });
    }
  }
  return symptoms;
}

/** Returns, for both ends of each broken link between running dnodes, the other ends. */
function brokenLinks(
  view: ClusterView,
  reports: Reports,
  isStarved: (id: number) => boolean,
): Map<number, Set<number>> {
  const links = new Map<number, Set<number>>();
  const add = (from: number, to: number): void => {
    // A starved dnode's stalls break its connections, so such a link does not count against the
    // dnode at the other end.
    if (isStarved(to)) return;
    links.set(from, (links.get(from) ?? new Set<number>()).add(to));
  };
  for (const [id, { unreachable }] of reports) {
    for (const peer of unreachable) {
      if (!reports.has(peer) && !wouldReportElsewhere(view, reports, peer)) continue;
      add(id, peer);
      add(peer, id);
    }
  }
  return links;
}

/** Whether a silent dnode is connected to another mnode, and so would be online if that one led. */
function wouldReportElsewhere({ state, self }: ClusterView, reports: Reports, id: number): boolean {
  const isReachedBy = (mnode: number): boolean =>
    reports.get(mnode)?.unreachable.includes(id) === false;
  if (state.dnodes.get(id)?.hasJoined !== true || isReachedBy(self)) return false;
  return [...state.mnodes.keys()].some(isReachedBy);
}

/** The lower median, so that one of two dnodes is compared with the other. */
function medianStall(reports: Reports): number {
  const shares = Array.from(reports.values(), ({ stalledShare }) => stalledShare);
  shares.sort((a, b) => a - b);
  return shares[Math.floor((shares.length - 1) / 2)] ?? 0;
}
