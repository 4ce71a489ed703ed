/**
 * The zone rule: as few pairs of a vgroup's replicas as possible share a zone. A dnode without a
 * label shares its zone with no other, so labelling a cluster one dnode at a time moves only
 * replicas that are known to be together.
 */
import type { Move } from '@tdnode/contracts';

/** Returns a dnode's zone; '' if it has none. */
export type ZoneOf = (dnodeId: number) => string;

/** Returns the lookup for a list of dnodes. */
export function zonesAmong(
  dnodes: readonly { readonly id: number; readonly zone: string }[],
): ZoneOf {
  const zones = new Map(dnodes.map(({ id, zone }) => [id, zone]));
  return (id) => zones.get(id) ?? '';
}

/** Counts the other dnodes among `replicas` that are in the zone of `dnodeId`. */
export function zonePeers(zoneOf: ZoneOf, replicas: readonly number[], dnodeId: number): number {
  const zone = zoneOf(dnodeId);
  if (zone === '') return 0;
  return replicas.filter((id) => id !== dnodeId && zoneOf(id) === zone).length;
}

/** Returns how many fewer pairs of replicas share a zone after a move; negative if more do. */
export function spreadGain(
  zoneOf: ZoneOf,
  replicas: readonly number[],
  { source, target }: Pick<Move, 'source' | 'target'>,
): number {
  const staying = replicas.filter((id) => id !== source);
  return zonePeers(zoneOf, staying, source) - zonePeers(zoneOf, staying, target);
}

/** Returns, in their order, the candidates for another replica whose zones have the fewest. */
export function inEmptiestZones(
  zoneOf: ZoneOf,
  replicas: readonly number[],
  candidates: readonly number[],
): number[] {
  const peers = candidates.map((id) => zonePeers(zoneOf, replicas, id));
  const fewest = Math.min(...peers);
  return candidates.filter((_, i) => peers[i] === fewest);
}

/** Picks the dnodes of a new vgroup from at least `count` candidates, which are listed best first. */
export function pickSpread(zoneOf: ZoneOf, candidates: readonly number[], count: number): number[] {
  const picked: number[] = [];
  while (picked.length < count) {
    const rest = candidates.filter((id) => !picked.includes(id));
    picked.push(inEmptiestZones(zoneOf, picked, rest)[0]!);
  }
  return picked;
}
