/** Derives user-visible events from the difference between two cluster states. Pure. */
import type { ClusterState, Vnode } from './cluster-state.ts';

/** One event; `at` is server time in ms. */
export type ClusterEvent = { readonly at: number } & (
  | {
      readonly kind: 'copying' | 'moved' | 'copied';
      /** Ascending. */
      readonly vgIds: readonly number[];
      readonly from: string;
      readonly to: string;
    }
  | { readonly kind: 'master'; readonly vgIds: readonly number[]; readonly to: string }
  | {
      readonly kind: 'joined' | 'online' | 'degraded' | 'offline' | 'dropping' | 'gone';
      readonly dnode: string;
      readonly reason: string;
    }
  | { readonly kind: 'created' | 'dropped'; readonly db: string }
);

/** Maximum length of the event list. */
const MAX_EVENTS = 60;

/** Returns the events between two states, oldest first. */
export function clusterEventsOf(
  before: ClusterState,
  after: ClusterState,
  at: number,
): ClusterEvent[] {
  // A state without dnodes was sent while no mnode responded, so its differences are no events.
  if ([before, after].some(({ dnodes }) => Object.keys(dnodes).length === 0)) return [];
  if (before === after) return [];
  return [
    ...dnodeEvents(before, after, at),
    ...databaseEvents(before, after, at),
    ...vnodeEvents(before, after, at),
  ];
}

/**
 * Prepends new events to the bounded list. Matching vnode events within `MERGE_WINDOW_MS` become
 * one entry.
 */
export function addEvents(
  list: readonly ClusterEvent[],
  events: readonly ClusterEvent[],
): ClusterEvent[] {
  const all = [...list];
  for (const one of events) {
    const matchIndex = all.findIndex((other) => canMerge(other, one));
    if (matchIndex < 0) all.unshift(one);
    else all[matchIndex] = merged(all[matchIndex]!, one);
  }
  return all.slice(0, MAX_EVENTS);
}

const MERGE_WINDOW_MS = 4000;

function canMerge(a: ClusterEvent, b: ClusterEvent): boolean {
  if (!('vgIds' in a && 'vgIds' in b) || a.kind !== b.kind || b.at - a.at > MERGE_WINDOW_MS)
    return false;
  return a.to === b.to && ('from' in a ? a.from : '') === ('from' in b ? b.from : '');
}

function merged(a: ClusterEvent, b: ClusterEvent): ClusterEvent {
  if (!('vgIds' in a && 'vgIds' in b)) return a;
  const vgIds = [...new Set([...a.vgIds, ...b.vgIds])].sort((x, y) => x - y);
  return { ...a, vgIds };
}

function dnodeEvents(before: ClusterState, after: ClusterState, at: number): ClusterEvent[] {
  const list: ClusterEvent[] = [];
  for (const [id, { endPoint, status, reason }] of Object.entries(after.dnodes)) {
    const old = before.dnodes[id]?.status;
    if (old === status) continue;
    const kind = old === undefined ? 'joined' : status === 'ready' ? 'online' : status;
    list.push({ at, kind, dnode: endPoint, reason });
  }
  for (const [id, { endPoint }] of Object.entries(before.dnodes))
    if (after.dnodes[id] === undefined)
      list.push({ at, kind: 'gone', dnode: endPoint, reason: '' });
  return list;
}

function databaseEvents(before: ClusterState, after: ClusterState, at: number): ClusterEvent[] {
  const made = Object.keys(after.databases).filter((db) => before.databases[db] === undefined);
  const gone = Object.keys(before.databases).filter((db) => after.databases[db] === undefined);
  return [
    ...made.map((db) => ({ at, kind: 'created', db }) as const),
    ...gone.map((db) => ({ at, kind: 'dropped', db }) as const),
  ];
}

function vnodeEvents(before: ClusterState, after: ClusterState, at: number): ClusterEvent[] {
  const name = (id: number): string =>
    after.dnodes[id]?.endPoint ?? before.dnodes[id]?.endPoint ?? String(id);
  const old = vgroupsOf(before);
  return Array.from(vgroupsOf(after)).flatMap(([vgId, now]): ClusterEvent[] => {
    const was = old.get(vgId);
    if (was === undefined) return [];
    const vgIds = [vgId];
    const left = was.filter(({ dnode }) => !now.some((one) => one.dnode === dnode));
    if (left.length > 0) {
      const to = now.find(({ dnode }) => was.every((one) => one.dnode !== dnode)) ?? now.at(-1)!;
      return left.map(({ dnode }) => ({
        at,
        vgIds,
        kind: 'moved',
        from: name(dnode),
        to: name(to.dnode),
      }));
    }
    const source = leaderOf(was) ?? was[0]!.dnode;
    const list: ClusterEvent[] = [];
    for (const { dnode, move } of now) {
      const earlier = was.find((one) => one.dnode === dnode);
      const copy = { at, vgIds, from: name(source), to: name(dnode) };
      if (earlier === undefined && move === 'in') list.push({ ...copy, kind: 'copying' });
      else if (earlier === undefined || (earlier.move === 'in' && move !== 'in'))
        if (!now.some((one) => one.move === 'out')) list.push({ ...copy, kind: 'copied' });
    }
    const leader = leaderOf(now);
    const isMoving = now.some(({ move }) => move !== '');
    if (leader !== undefined && leaderOf(was) !== leader && !isMoving)
      list.push({ at, kind: 'master', vgIds, to: name(leader) });
    return list;
  });
}

function vgroupsOf({ vnodes }: ClusterState): Map<number, Vnode[]> {
  const groups = new Map<number, Vnode[]>();
  for (const vnode of Object.values(vnodes))
    groups.set(vnode.vgId, [...(groups.get(vnode.vgId) ?? []), vnode]);
  return groups;
}

function leaderOf(vnodes: readonly Vnode[]): number | undefined {
  return vnodes.find(({ role }) => role === 'master')?.dnode;
}
