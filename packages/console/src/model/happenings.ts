/** Derives user-visible events from the difference between two cluster states. Pure. */
import type { ClusterState, Vnode } from './cluster-state.ts';

/** One event; `at` is server time in ms. */
export type Happening = { readonly at: number } & (
  | {
      readonly kind: 'copying' | 'moved' | 'copied';
      /** Ascending. */
      readonly vgIds: readonly number[];
      readonly from: string;
      readonly to: string;
    }
  | { readonly kind: 'master'; readonly vgIds: readonly number[]; readonly to: string }
  | {
      readonly kind: 'joined' | 'online' | 'offline' | 'dropping' | 'gone';
      readonly dnode: string;
      readonly reason: string;
    }
  | { readonly kind: 'created' | 'dropped'; readonly db: string }
);

/** Maximum length of the event list. */
const KEPT = 60;

/** Returns the events between two states, oldest first. */
export function happeningsOf(before: ClusterState, after: ClusterState, at: number): Happening[] {
  if (before === after) return [];
  return [
    ...dnodeHappenings(before, after, at),
    ...databaseHappenings(before, after, at),
    ...vnodeHappenings(before, after, at),
  ];
}

/**
 * Prepends new events to the bounded list. Matching vnode events within `MERGE_WINDOW_MS` become
 * one entry.
 */
export function remember(list: readonly Happening[], news: readonly Happening[]): Happening[] {
  const all = [...list];
  for (const one of news) {
    const like = all.findIndex((other) => sharesFate(other, one));
    if (like < 0) all.unshift(one);
    else all[like] = merged(all[like]!, one);
  }
  return all.slice(0, KEPT);
}

const MOMENT_MS = 4000;

function sharesFate(a: Happening, b: Happening): boolean {
  if (!('vgIds' in a && 'vgIds' in b) || a.kind !== b.kind || b.at - a.at > MOMENT_MS) return false;
  return a.to === b.to && ('from' in a ? a.from : '') === ('from' in b ? b.from : '');
}

function merged(a: Happening, b: Happening): Happening {
  if (!('vgIds' in a && 'vgIds' in b)) return a;
  const vgIds = [...new Set([...a.vgIds, ...b.vgIds])].sort((x, y) => x - y);
  return { ...a, vgIds };
}

function dnodeHappenings(before: ClusterState, after: ClusterState, at: number): Happening[] {
  const list: Happening[] = [];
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

function databaseHappenings(before: ClusterState, after: ClusterState, at: number): Happening[] {
  const made = Object.keys(after.databases).filter((db) => before.databases[db] === undefined);
  const gone = Object.keys(before.databases).filter((db) => after.databases[db] === undefined);
  return [
    ...made.map((db) => ({ at, kind: 'created', db }) as const),
    ...gone.map((db) => ({ at, kind: 'dropped', db }) as const),
  ];
}

function vnodeHappenings(before: ClusterState, after: ClusterState, at: number): Happening[] {
  const name = (id: number): string =>
    after.dnodes[id]?.endPoint ?? before.dnodes[id]?.endPoint ?? String(id);
  const old = vgroupsOf(before);
  return Array.from(vgroupsOf(after)).flatMap(([vgId, now]): Happening[] => {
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
    const source = masterOf(was) ?? was[0]!.dnode;
    const list: Happening[] = [];
    for (const { dnode, move } of now) {
      const earlier = was.find((one) => one.dnode === dnode);
      const copy = { at, vgIds, from: name(source), to: name(dnode) };
      if (earlier === undefined && move === 'in') list.push({ ...copy, kind: 'copying' });
      else if (earlier === undefined || (earlier.move === 'in' && move !== 'in'))
        if (!now.some((one) => one.move === 'out')) list.push({ ...copy, kind: 'copied' });
    }
    const master = masterOf(now);
    const isMoving = now.some(({ move }) => move !== '');
    if (master !== undefined && masterOf(was) !== master && !isMoving)
      list.push({ at, kind: 'master', vgIds, to: name(master) });
    return list;
  });
}

function vgroupsOf({ vnodes }: ClusterState): Map<number, Vnode[]> {
  const groups = new Map<number, Vnode[]>();
  for (const vnode of Object.values(vnodes))
    groups.set(vnode.vgId, [...(groups.get(vnode.vgId) ?? []), vnode]);
  return groups;
}

function masterOf(vnodes: readonly Vnode[]): number | undefined {
  return vnodes.find(({ role }) => role === 'master')?.dnode;
}
