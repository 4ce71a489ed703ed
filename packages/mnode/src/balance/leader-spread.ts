/** Pure planning of the transfers that even out the leaders of spread databases, by their load. */
import { Evenness, compareCosts, type Shift } from './evenness.ts';
import type { Layout, VgroupPiece } from './layout.ts';
import type { LeaderTransfer, LedVgroup } from './leader-transfer.ts';
import type { Weight } from './weights.ts';

/** Each transfer stops its vgroup's writes for a moment, so few are made at once. */
const LONGEST_CHAIN = 4;

interface Led extends LedVgroup {
  readonly weight: Weight;
}

/** Transfers of which each begins at the dnode where the one before ends. */
type Chain = readonly (Shift & { readonly vgId: number })[];

/** Returns the next transfers, all of one database. */
export function planSpreadLeaders(layout: Layout, vgroups: readonly LedVgroup[]): LeaderTransfer[] {
  const byId = new Map(vgroups.map((vgroup) => [vgroup.vgId, vgroup]));
  const ledOf = ({ vgroup, weight }: VgroupPiece): Led[] => {
    const led = byId.get(vgroup.vgId);
    return led === undefined ? [] : [{ ...led, weight }];
  };
  const databases = layout.input.databases
    .filter(({ isSpread }) => isSpread)
    .map((db) => ({ ...db, led: layout.piecesOf(db).flatMap(ledOf) }))
    .filter(({ led }) => led.length > 0);
  const evenness = new Evenness(layout.evenness.members);
  for (const { name, led } of databases) {
    evenness.expect(
      name,
      1,
      led.map(({ weight }) => weight),
    );
    for (const { weight, leader } of led)
      evenness.apply(name, { weight, source: 0, target: leader });
  }
  for (const { name, led, pause } of databases) {
    const chain = pause === undefined ? nextChain(evenness, name, led) : [];
    if (chain.length > 0)
      return chain.map(({ vgId, source, target }) => ({ vgId, from: source, to: target }));
  }
  return [];
}

/**
 * Returns the best transfers for one database. An idle dnode may have no replica of any vgroup that
 * a busy one leads. A chain then helps: A hands one vgroup to B, and B hands another to the idle C.
 * That search is costly, so it is made for the busiest dnode only.
 */
function nextChain(evenness: Evenness, db: string, led: readonly Led[]): Chain {
  const ledBy = new Map<number, Led[]>(evenness.members.map(({ id }) => [id, []]));
  for (const vgroup of led) ledBy.get(vgroup.leader)?.push(vgroup);
  const extended = (chain: Chain, source: number): Chain[] => {
    const links = ledBy.get(source)!.flatMap(({ vgId, weight, followers, preferredLeader }) =>
      followers
        .filter((target) => ledBy.has(target))
        .map((target) => ({
          vgId,
          weight,
          source,
          target,
          isReturn: target === preferredLeader,
        })),
    );
    // Transfers to the preferred leader come first and so win ties. Leaders thus return to their
    // dnodes after a restart.
    links.sort((a, b) => Number(b.isReturn) - Number(a.isReturn));
    return links.map((link) => [...chain, link]);
  };
  const sources = evenness.busiestFirst(db);
  const [busiest] = sources;
  if (busiest === undefined) return [];
  let best = bestOf(
    evenness,
    db,
    sources.flatMap((source) => extended([], source)),
  );
  let chains = extended([], busiest);
  const reached = new Set([busiest]);
  for (let length = 2; length <= LONGEST_CHAIN && best.length === 0; length++) {
    const longer: Chain[] = [];
    for (const chain of chains) {
      const end = chain.at(-1)!.target;
      if (!reached.has(end)) longer.push(...extended(chain, end));
      reached.add(end);
    }
    chains = longer;
    best = bestOf(evenness, db, chains);
  }
  return best;
}

function bestOf(evenness: Evenness, db: string, chains: readonly Chain[]): Chain {
  let best: Chain = [];
  let highest = 0;
  for (const chain of chains) {
    const gain = evenness.gainOf(db, chain);
    if (compareCosts(gain, highest) <= 0) continue;
    best = chain;
    highest = gain;
  }
  return best;
}
