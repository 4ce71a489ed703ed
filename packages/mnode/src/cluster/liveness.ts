/**
 * Which dnodes are there, and what they said last. Pure: time comes as an argument, in ms of one monotonic clock;
 * a master of the mnode begins with nothing and knows all after one `statusInterval`.
 *
 * Invariants: only dnodes of the sdb have an entry; a dnode that does not fit (parameters, version, ids) is offline,
 * however often it reports; what an offline dnode's vnodes said is kept, but nobody counts on it.
 */
import {
  levelOfVersion,
  type ClusterParameters,
  type DnodeState,
  type HostLoad,
  type StatusReport,
  type VnodeReport,
} from '@tdnode/contracts';
import { mayBeLostDnode } from '../sdb/skipped-ids.ts';
import type { SdbState } from '../sdb/state.ts';
import {
  belowLevel,
  foreignCluster,
  parameterMismatch,
  versionMismatch,
  type Mismatch,
  type OfflineReason,
} from './parameters.ts';

/** Reports that may be missed before a dnode is offline. */
const MISSED_REPORTS = 3;

/** What is known of one dnode from its reports. */
export interface DnodeStatus {
  readonly isOnline: boolean;
  /** Why it is offline; '' while online. */
  readonly reason: OfflineReason | '';
  readonly cores: number;
  readonly load: HostLoad;
  /** By vgId. */
  readonly vnodes: ReadonlyMap<number, VnodeReport>;
  /** The highest feature level that it accepts; 0 before its first report. */
  readonly featureLevel: number;
  /** When it was heard last; before that, since when it is waited for. */
  readonly heardAt: number;
  /** Whether this comes from a report: of this very dnode more is assumed before it sends one. */
  readonly hasReported: boolean;
  /** Its connection closed, and no report has come since: it may be gone. */
  readonly hasHungUp: boolean;
  /** The first of the refused reports since the last accepted one. */
  readonly refusedSince?: number;
}

/** What a report means. */
export type Verdict =
  | { readonly kind: 'accepted'; readonly dnode: DnodeState; readonly cameOnline: boolean }
  | { readonly kind: 'unknown'; readonly detail: string }
  | { readonly kind: 'refused'; readonly reason: OfflineReason; readonly detail: string }
  | { readonly kind: 'dropped'; readonly detail: string };

export interface LivenessOptions {
  /** The cluster's, which are those of this mnode. */
  readonly parameters: ClusterParameters;
  readonly version: string;
}

const idle: HostLoad = { cpu: 0, memory: 0, disk: 0, bandwidth: 0 };
/** Reasons that say no more than that no report came, or what asking brought, which may have changed since. */
const SILENT_REASONS: ReadonlySet<string> = new Set<OfflineReason>([
  'status msg timeout',
  'status not received',
  'status reset by mnode',
  'clock not match',
]);
/** Online, or waited for since this mnode became master: silence has a limit for both. */
function mayStillReport({ isOnline, reason }: DnodeStatus): boolean {
  return isOnline || reason === 'status reset by mnode';
}

const nobody: readonly number[] = [];
const noVnodes: ReadonlyMap<number, VnodeReport> = new Map();

export class Liveness {
  readonly #options: LivenessOptions;
  readonly #dnodes = new Map<number, DnodeStatus>();
  /** Dnodes whose vnode calls itself master, by vgId; one that went offline may be among them. */
  readonly #claimants = new Map<number, readonly number[]>();
  /** Vgroups that have just begun: until a report names them, reports may be older than they. */
  readonly #unreported = new Set<number>();

  constructor(options: LivenessOptions) {
    this.#options = options;
  }

  /** Forgets every report. */
  clear(): void {
    this.#dnodes.clear();
    this.#claimants.clear();
    this.#unreported.clear();
  }

  /** This very dnode is there without a report; its own reports, where it sends any, say the rest. */
  putSelf(dnodeId: number, cores: number, now: number): void {
    this.#dnodes.set(dnodeId, {
      isOnline: true,
      reason: '',
      cores,
      load: idle,
      vnodes: noVnodes,
      featureLevel: 0,
      heardAt: now,
      hasReported: false,
      hasHungUp: false,
    });
  }

  /** Judges a report and remembers it. */
  onStatus(state: SdbState, report: StatusReport, now: number): Verdict {
    const dnode = identify(state, report);
    if (dnode.kind !== 'known') {
      if (dnode.kind === 'dropped') this.#mark(state, report.endPoint, 'dnodeId not match', now);
      return dnode;
    }
    const { id } = dnode.dnode;
    if (this.#unreported.size > 0)
      for (const { vgId } of report.vnodes) this.#unreported.delete(vgId);
    const mismatch = this.#mismatch(state, dnode.dnode, report);
    const before = this.of(id, now);
    if (mismatch !== undefined) {
      const isImpostor = !sameEndPoint(report.endPoint, dnode.dnode.endPoint);
      if (!isImpostor || !before.isOnline)
        this.#dnodes.set(id, {
          ...before,
          isOnline: false,
          reason: mismatch.reason,
          refusedSince: before.refusedSince ?? now,
          heardAt: now,
        });
      return { kind: 'refused', ...mismatch };
    }
    const vnodes = new Map(report.vnodes.map((vnode) => [vnode.vgId, vnode]));
    for (const vgId of before.vnodes.keys()) if (!vnodes.has(vgId)) this.#claim(vgId, id, false);
    for (const { vgId, role } of report.vnodes) this.#claim(vgId, id, role === 'master');
    this.#dnodes.set(id, {
      isOnline: true,
      reason: '',
      cores: report.cores,
      load: report.load,
      vnodes,
      featureLevel: levelOfVersion(report.version),
      heardAt: now,
      hasReported: true,
      hasHungUp: false,
    });
    return { kind: 'accepted', dnode: dnode.dnode, cameOnline: !before.isOnline };
  }

  /** A vgroup has begun, which no report may have named yet. */
  expectVgroup(vgId: number): void {
    this.#unreported.add(vgId);
  }

  /** Whether a dnode is there and has said, since the vgroup began, that it has no such vnode. */
  lacks(dnodeId: number, vgId: number): boolean {
    const { isOnline, hasReported, vnodes } = this.of(dnodeId);
    return isOnline && hasReported && !vnodes.has(vgId) && !this.#unreported.has(vgId);
  }

  /** One vnode's state as asked for, between two reports; undefined: the dnode has no such vnode. */
  putVnode(dnodeId: number, vgId: number, report: VnodeReport | undefined): void {
    const status = this.#dnodes.get(dnodeId);
    if (status === undefined) return;
    const vnodes = new Map(status.vnodes);
    if (report === undefined) vnodes.delete(vgId);
    else vnodes.set(vgId, report);
    this.#dnodes.set(dnodeId, { ...status, vnodes });
    this.#claim(vgId, dnodeId, report?.role === 'master');
  }

  /** Dnodes that said last of their vnode that it is the master, whether or not they are there still. */
  claimantsOf(vgId: number): readonly number[] {
    return this.#claimants.get(vgId) ?? nobody;
  }

  #claim(vgId: number, dnodeId: number, isMaster: boolean): void {
    const before = this.#claimants.get(vgId) ?? nobody;
    if (before.includes(dnodeId) === isMaster) return;
    const after = isMaster ? [...before, dnodeId] : before.filter((id) => id !== dnodeId);
    if (after.length === 0) this.#claimants.delete(vgId);
    else this.#claimants.set(vgId, after);
  }

  /** Its connection closed: what it said of its vnodes' roles is over; it is offline unless it reports again. */
  disconnected(dnodeId: number): void {
    const status = this.#dnodes.get(dnodeId);
    if (status === undefined) return;
    const vnodes = Array.from(
      status.vnodes,
      ([vgId, vnode]) => [vgId, { ...vnode, role: 'offline' }] as const,
    );
    this.#dnodes.set(dnodeId, { ...status, vnodes: new Map(vnodes), hasHungUp: true });
  }

  /** Time passed; returns the dnodes that went offline. `self` is never silent to itself. */
  tick(state: SdbState, self: number, now: number): number[] {
    const limit = MISSED_REPORTS * this.#options.parameters.statusInterval * 1000;
    const lost: number[] = [];
    for (const [id, status] of this.#dnodes) {
      if (!state.dnodes.has(id)) {
        for (const vgId of status.vnodes.keys()) this.#claim(vgId, id, false);
        this.#dnodes.delete(id);
      } else if (id !== self && mayStillReport(status) && now - status.heardAt > limit) {
        this.#dnodes.set(id, { ...status, isOnline: false, reason: 'status msg timeout' });
        if (status.isOnline) lost.push(id);
      }
    }
    for (const id of state.dnodes.keys()) if (!this.#dnodes.has(id)) this.#expect(state, id, now);
    return lost;
  }

  /**
   * Members that have been silent for longer than `offlineThreshold`, and new dnodes that have been refused for as long. A member
   * whose reports are refused does not expire, nor does a new dnode that has not started yet.
   */
  expired(state: SdbState, self: number, now: number): number[] {
    const limit = this.#options.parameters.offlineThreshold * 1000;
    const silent = this.#silent(state, self, now, limit);
    return [...state.dnodes.values()]
      .filter(({ id, hasJoined }) => {
        if (hasJoined) return silent.includes(id);
        return id !== self && now - (this.#dnodes.get(id)?.refusedSince ?? now) > limit;
      })
      .map(({ id }) => id);
  }

  /** Dnodes of which nothing at all is heard, for so long that a report should have come. */
  unheard(state: SdbState, self: number, now: number): number[] {
    const limit = MISSED_REPORTS * this.#options.parameters.statusInterval * 1000;
    return this.#silent(state, self, now, limit).filter((id) =>
      SILENT_REASONS.has(this.of(id).reason),
    );
  }

  /** A dnode that does not report has answered: it is there. */
  heard(id: number, now: number): void {
    const status = this.#dnodes.get(id);
    if (status !== undefined) this.#dnodes.set(id, { ...status, heardAt: now });
  }

  /** What asking a dnode that does not report brought; undefined: nothing that `show dnodes` could say. */
  explain(id: number, reason: OfflineReason | undefined): void {
    const status = this.#dnodes.get(id);
    if (status === undefined || status.isOnline) return;
    const wasClock = status.reason === 'clock not match';
    const after = reason ?? (wasClock ? 'status msg timeout' : status.reason);
    this.#dnodes.set(id, { ...status, reason: after });
  }

  #silent(state: SdbState, self: number, now: number, limitMs: number): number[] {
    return [...state.dnodes.keys()].filter((id) => {
      const status = this.#dnodes.get(id);
      return id !== self && status?.isOnline === false && now - status.heardAt > limitMs;
    });
  }

  /** What is known of a dnode; one that never reported is offline. */
  of(id: number, now = 0): DnodeStatus {
    return (
      this.#dnodes.get(id) ?? {
        isOnline: false,
        reason: 'status not received',
        cores: 0,
        load: idle,
        vnodes: noVnodes,
        featureLevel: 0,
        heardAt: now,
        hasReported: false,
        hasHungUp: false,
      }
    );
  }

  isOnline(id: number): boolean {
    return this.#dnodes.get(id)?.isOnline === true;
  }

  #expect(state: SdbState, id: number, now: number): void {
    const hasJoined = state.dnodes.get(id)?.hasJoined === true;
    const reason = hasJoined ? 'status reset by mnode' : 'status not received';
    this.#dnodes.set(id, { ...this.of(id, now), reason });
  }

  /** Says of the dnode that has this end point why it does not come. */
  #mark(state: SdbState, endPoint: string, reason: OfflineReason, now: number): void {
    for (const { id, ...dnode } of state.dnodes.values()) {
      if (!sameEndPoint(dnode.endPoint, endPoint) || this.isOnline(id)) continue;
      this.#dnodes.set(id, { ...this.of(id, now), reason, heardAt: now });
    }
  }

  /**
   * Whether a dnode goes on under another name: nobody is heard under the old one, and the new one is nobody else's. While
   * both are heard, one of them is a copy.
   */
  #hasMoved(state: SdbState, { id }: DnodeState, { endPoint }: StatusReport): boolean {
    const isTaken = [...state.dnodes.values()].some(
      (other) => other.id !== id && sameEndPoint(other.endPoint, endPoint),
    );
    return !isTaken && !this.isOnline(id);
  }

  #mismatch(state: SdbState, dnode: DnodeState, report: StatusReport): Mismatch | undefined {
    if (report.clusterId !== '' && report.clusterId !== state.clusterId)
      return foreignCluster(report.endPoint, report.clusterId, state.clusterId);
    if (!sameEndPoint(report.endPoint, dnode.endPoint) && !this.#hasMoved(state, dnode, report))
      return {
        reason: 'dnodeId not match',
        detail: `dnode ${dnode.id} is ${dnode.endPoint} here and calls itself ${report.endPoint}: its fqdn or serverPort was changed, or its dataDir was copied to another host`,
      };
    const lost = report.dnodeId === 0 && dnode.hasJoined ? onlyCopiesOn(state, dnode.id) : [];
    if (lost.length > 0) {
      const first = `vgroup ${lost[0]!}`;
      const what = lost.length === 1 ? first : `${lost.length} vgroups, ${first} among them`;
      return {
        reason: 'dnodeId not match',
        detail: `${report.endPoint} is dnode ${dnode.id}, but its dataDir is empty, and it had the only copy of ${what}: restore it from a backup, or discard the lost data (drop ${first})`,
      };
    }
    return (
      versionMismatch(report.version, this.#options.version) ??
      belowLevel(report.version, state.featureLevel) ??
      parameterMismatch(report.parameters, this.#options.parameters)
    );
  }
}

type Identity =
  | { readonly kind: 'known'; readonly dnode: DnodeState }
  | Extract<Verdict, { readonly kind: 'unknown' | 'dropped' }>;

/** By its id; the first time by its end point. */
function identify(state: SdbState, report: StatusReport): Identity {
  const { dnodeId, endPoint, clusterId } = report;
  const dnode =
    dnodeId === 0 || clusterId !== state.clusterId ? undefined : state.dnodes.get(dnodeId);
  if (dnode !== undefined) return { kind: 'known', dnode };
  if (dnodeId !== 0 && clusterId === state.clusterId && mayBeLostDnode(state, dnodeId))
    return {
      kind: 'unknown',
      detail: `dnode ${dnodeId} (${endPoint}) joined shortly before a takeover and is missing from the metadata: back up its data, empty its dataDir and create it again`,
    };
  if (dnodeId !== 0 && clusterId === state.clusterId)
    return {
      kind: 'dropped',
      detail: `dnode ${dnodeId} (${endPoint}) was dropped from this cluster and cannot rejoin with its old data: empty its dataDir and create it again`,
    };
  for (const known of state.dnodes.values())
    if (sameEndPoint(known.endPoint, endPoint)) return { kind: 'known', dnode: known };
  return {
    kind: 'unknown',
    detail: nobodyCreated(endPoint),
  };
}

/** What is said of a name that is not in `show dnodes`. */
export function nobodyCreated(endPoint: string): string {
  return `unknown dnode '${endPoint}' in this cluster: run create dnode '${endPoint}'; the name must match fqdn and serverPort in its taos.cfg`;
}

/** Names of hosts know no case. */
function sameEndPoint(a: string, b: string): boolean {
  return a.toLowerCase() === b.toLowerCase();
}

/** Vgroups that no other dnode can fill again. */
function onlyCopiesOn(state: SdbState, dnodeId: number): number[] {
  return [...state.dbs.values()].flatMap(({ vgroups }) =>
    vgroups
      .filter(({ replicas }) => replicas.length === 1 && replicas[0] === dnodeId)
      .map(({ vgId }) => vgId),
  );
}
