import {
  levelOfVersion,
  type DiskReport,
  type DnodeState,
  type FitnessReport,
  type HostLoad,
  type StatusReport,
  type VnodeReport,
} from '@tdnode/contracts';
import type { MnodeConfig } from '../config.ts';
import { mayBeLostDnode } from '../sdb/skipped-ids.ts';
import type { SdbState } from '../sdb/state.ts';
import {
  belowLevel,
  foreignCluster,
  versionMismatch,
  type Mismatch,
  type OfflineReason,
} from './parameters.ts';

/** Reports that may be missed before a dnode is offline. */
const MISSED_REPORTS = 3;

/** What is known of one dnode from its reports. */
export interface DnodeStatus {
  readonly isOnline: boolean;
  /** Why the dnode is offline; '' while it is online. */
  readonly reason: OfflineReason | '';
  readonly cores: number;
  readonly load: HostLoad;
  /** Empty before the first report. */
  readonly disks: readonly DiskReport[];
  readonly fitness?: FitnessReport | undefined;
  /** Its `minimalDataDirGB` and its number of engine threads. */
  readonly reserveBytes?: number;
  readonly engines?: number;
  readonly memoryLimitBytes?: number | undefined;
  /** By vgId. */
  readonly vnodes: ReadonlyMap<number, VnodeReport>;
  /** The highest feature level that the dnode accepts; 0 before its first report. */
  readonly featureLevel: number;
  /** Time of the last contact or, before the first, when the wait for it began. */
  readonly lastSeenAt: number;
  /**
   * Whether this status comes from a report. The local dnode is assumed to be online before its
   * first.
   */
  readonly hasReported: boolean;
  /** The connection closed and no report has arrived since, so the dnode may be down. */
  readonly isDisconnected: boolean;
  /** The `statusInterval` that it last reported, which lags behind a change of the cluster's. */
  readonly statusInterval?: number;
  /** Time of the first refused report since the last accepted one. */
  readonly refusedSince?: number;
}

/** The outcome of checking a status report. */
export type Verdict =
  | { readonly kind: 'accepted'; readonly dnode: DnodeState; readonly cameOnline: boolean }
  | { readonly kind: 'unknown'; readonly detail: string }
  | { readonly kind: 'refused'; readonly reason: OfflineReason; readonly detail: string }
  | { readonly kind: 'dropped'; readonly detail: string };

type LivenessOptions = Pick<MnodeConfig, 'cluster' | 'version'>;

const idle: HostLoad = { cpu: 0, memory: 0, disk: 0, bandwidth: 0 };
/**
 * Offline reasons that only mean that no report arrived, or that come from a probe and may be
 * outdated.
 */
const INCONCLUSIVE_REASONS: ReadonlySet<string> = new Set<OfflineReason>([
  'status msg timeout',
  'status not received',
  'status reset by mnode',
  'clock not match',
  'clusterId not match',
]);
/**
 * Whether the dnode is online, or awaited since this mnode became the leader. Both states time out.
 */
function canTimeOut({ isOnline, reason }: DnodeStatus): boolean {
  return isOnline || reason === 'status reset by mnode';
}

const noDnodes: readonly number[] = [];
const noVnodes: ReadonlyMap<number, VnodeReport> = new Map();

/**
 * Tracks which dnodes are online and what they last reported. Times are passed as arguments, in
 * monotonic ms. A new mnode leader starts empty and is up to date after one `statusInterval`.
 *
 * Only dnodes in the sdb have an entry. A dnode with a mismatching version or id is
 * offline however often it reports. The vnode reports of an offline dnode are kept but must not be
 * relied on.
 */
export class Liveness {
  readonly #options: LivenessOptions;
  readonly #dnodes = new Map<number, DnodeStatus>();
  /** Dnodes whose vnode reports itself as leader, by vgId. May include offline dnodes. */
  readonly #claimants = new Map<number, readonly number[]>();
  /**
   * Vgroups that have just begun, that is, accepted their first change (`hasBegun`), and that no
   * report has included since. Earlier reports may predate their vnodes, so their absence from
   * those means nothing.
   */
  readonly #unreported = new Set<number>();

  constructor(options: LivenessOptions) {
    this.#options = options;
  }

  /** Discards all reports. */
  clear(): void {
    this.#dnodes.clear();
    this.#claimants.clear();
    this.#unreported.clear();
  }

  /**
   * Marks the local dnode online without a report. Its reports, if it sends any, fill in the rest.
   */
  putSelf(dnodeId: number, cores: number, now: number): void {
    this.#dnodes.set(dnodeId, {
      isOnline: true,
      reason: '',
      cores,
      load: idle,
      disks: [],
      vnodes: noVnodes,
      featureLevel: 0,
      lastSeenAt: now,
      hasReported: false,
      isDisconnected: false,
    });
  }

  /** Checks a status report and records it. */
  onStatus(state: SdbState, report: StatusReport, now: number): Verdict {
    const dnode = identify(state, report);
    if (dnode.kind !== 'known') {
      if (dnode.kind === 'dropped')
        this.#setOfflineReason(state, report.endPoint, 'dnodeId not match', now);
      return dnode;
    }
    const { id, hasJoined } = dnode.dnode;
    // An empty host must not take the id of a member that is still running.
    if (report.dnodeId === 0 && hasJoined && this.isOnline(id) && !this.of(id).isDisconnected)
      return { kind: 'unknown', detail: `dnode ${id} of that name is online` };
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
          lastSeenAt: now,
        });
      return { kind: 'refused', ...mismatch };
    }
    // The report of a dnode that has returned cannot predate its vnodes.
    if (!before.isOnline || before.isDisconnected)
      for (const { vgroup } of state.vgroups.on(id)) this.#unreported.delete(vgroup.vgId);
    const vnodes = new Map(report.vnodes.map((vnode) => [vnode.vgId, vnode]));
    for (const vgId of before.vnodes.keys()) if (!vnodes.has(vgId)) this.#claim(vgId, id, false);
    for (const { vgId, role } of report.vnodes) this.#claim(vgId, id, role === 'master');
    this.#dnodes.set(id, {
      isOnline: true,
      reason: '',
      cores: report.cores,
      statusInterval: report.parameters.statusInterval,
      load: report.load,
      disks: report.disks ?? [],
      ...report.capacity,
      memoryLimitBytes: report.memoryLimitBytes,
      fitness: report.fitness,
      vnodes,
      featureLevel: levelOfVersion(report.version),
      lastSeenAt: now,
      hasReported: true,
      isDisconnected: false,
    });
    return { kind: 'accepted', dnode: dnode.dnode, cameOnline: !before.isOnline };
  }

  /**
   * Notes that a vgroup has just begun, so that `lacks` is false for it until a report has included
   * it.
   */
  expectVgroup(vgId: number): void {
    this.#unreported.add(vgId);
  }

  /**
   * Returns whether a dnode is online and has reported, since the vgroup began, that it lacks the
   * vnode.
   */
  lacks(dnodeId: number, vgId: number): boolean {
    const { isOnline, hasReported, vnodes } = this.of(dnodeId);
    return isOnline && hasReported && !vnodes.has(vgId) && !this.#unreported.has(vgId);
  }

  /**
   * Records a vnode state that was polled between two reports. Undefined means that the dnode has
   * no such vnode.
   */
  putVnode(dnodeId: number, vgId: number, report: VnodeReport | undefined): void {
    const status = this.#dnodes.get(dnodeId);
    if (status === undefined) return;
    const vnodes = new Map(status.vnodes);
    if (report === undefined) vnodes.delete(vgId);
    else vnodes.set(vgId, report);
    this.#dnodes.set(dnodeId, { ...status, vnodes });
    this.#claim(vgId, dnodeId, report?.role === 'master');
  }

  /**
   * Returns the dnodes that last reported their vnode as leader, whether or not they are still
   * online.
   */
  claimantsOf(vgId: number): readonly number[] {
    return this.#claimants.get(vgId) ?? noDnodes;
  }

  #claim(vgId: number, dnodeId: number, isLeader: boolean): void {
    const before = this.#claimants.get(vgId) ?? noDnodes;
    if (before.includes(dnodeId) === isLeader) return;
    const after = isLeader ? [...before, dnodeId] : before.filter((id) => id !== dnodeId);
    if (after.length === 0) this.#claimants.delete(vgId);
    else this.#claimants.set(vgId, after);
  }

  /**
   * Called when a dnode's connection closes. Its vnodes count as offline at once, and the dnode
   * times out unless it reports again.
   */
  disconnected(dnodeId: number): void {
    const status = this.#dnodes.get(dnodeId);
    if (status === undefined) return;
    const vnodes = Array.from(
      status.vnodes,
      ([vgId, vnode]) => [vgId, { ...vnode, role: 'offline' }] as const,
    );
    this.#dnodes.set(dnodeId, { ...status, vnodes: new Map(vnodes), isDisconnected: true });
  }

  /** Applies timeouts and returns the dnodes that went offline. `self` never times out. */
  tick(state: SdbState, self: number, now: number): number[] {
    const lost: number[] = [];
    for (const [id, status] of this.#dnodes) {
      const interval = Math.max(status.statusInterval ?? 0, this.#options.cluster.statusInterval);
      const limit = MISSED_REPORTS * interval * 1000;
      if (!state.dnodes.has(id)) {
        for (const vgId of status.vnodes.keys()) this.#claim(vgId, id, false);
        this.#dnodes.delete(id);
      } else if (id !== self && canTimeOut(status) && now - status.lastSeenAt > limit) {
        this.#dnodes.set(id, { ...status, isOnline: false, reason: 'status msg timeout' });
        if (status.isOnline) lost.push(id);
      }
    }
    for (const id of state.dnodes.keys())
      if (!this.#dnodes.has(id)) this.#awaitFirstReport(state, id, now);
    return lost;
  }

  /**
   * Returns the dnodes that have joined and been silent for longer than `offlineThreshold`, and the
   * new dnodes that have been refused for as long. A joined dnode whose reports are refused does
   * not expire, nor does a new dnode that has not started yet.
   */
  expired(state: SdbState, self: number, now: number): number[] {
    const limit = this.#options.cluster.offlineThreshold * 1000;
    const silent = this.#silent(state, self, now, limit);
    return [...state.dnodes.values()]
      .filter(({ id, hasJoined }) => {
        if (hasJoined) return silent.includes(id);
        return id !== self && now - (this.#dnodes.get(id)?.refusedSince ?? now) > limit;
      })
      .map(({ id }) => id);
  }

  /** Returns the dnodes whose report is overdue for no known reason. */
  overdue(state: SdbState, self: number, now: number): number[] {
    const limit = MISSED_REPORTS * this.#options.cluster.statusInterval * 1000;
    return this.#silent(state, self, now, limit).filter((id) =>
      INCONCLUSIVE_REASONS.has(this.of(id).reason),
    );
  }

  /**
   * Records that a dnode which does not report has responded to a probe, which postpones its
   * expiry.
   */
  markSeen(id: number, now: number): void {
    const status = this.#dnodes.get(id);
    if (status !== undefined) this.#dnodes.set(id, { ...status, lastSeenAt: now });
  }

  /**
   * Records the offline reason that a probe found; undefined if it found none that `show dnodes`
   * can print.
   */
  recordProbedReason(id: number, reason: OfflineReason | undefined): void {
    const status = this.#dnodes.get(id);
    if (status === undefined || status.isOnline) return;
    const wasProbed =
      status.reason === 'clock not match' || status.reason === 'clusterId not match';
    const after = reason ?? (wasProbed ? 'status msg timeout' : status.reason);
    this.#dnodes.set(id, { ...status, reason: after });
  }

  #silent(state: SdbState, self: number, now: number, limitMs: number): number[] {
    return [...state.dnodes.keys()].filter((id) => {
      const status = this.#dnodes.get(id);
      return id !== self && status?.isOnline === false && now - status.lastSeenAt > limitMs;
    });
  }

  /** Returns a dnode's status. One that has never reported is offline. */
  of(id: number, now = 0): DnodeStatus {
    return (
      this.#dnodes.get(id) ?? {
        isOnline: false,
        reason: 'status not received',
        cores: 0,
        load: idle,
        disks: [],
        vnodes: noVnodes,
        featureLevel: 0,
        lastSeenAt: now,
        hasReported: false,
        isDisconnected: false,
      }
    );
  }

  isOnline(id: number): boolean {
    return this.#dnodes.get(id)?.isOnline === true;
  }

  #awaitFirstReport(state: SdbState, id: number, now: number): void {
    const hasJoined = state.dnodes.get(id)?.hasJoined === true;
    const reason = hasJoined ? 'status reset by mnode' : 'status not received';
    this.#dnodes.set(id, { ...this.of(id, now), reason });
  }

  /** Sets the offline reason of the dnode with this endpoint, unless it is online. */
  #setOfflineReason(state: SdbState, endPoint: string, reason: OfflineReason, now: number): void {
    for (const { id, ...dnode } of state.dnodes.values()) {
      if (!sameEndPoint(dnode.endPoint, endPoint) || this.isOnline(id)) continue;
      this.#dnodes.set(id, { ...this.of(id, now), reason, lastSeenAt: now });
    }
  }

  /**
   * Returns whether a report under another endpoint means that the dnode has changed its endpoint:
   * the old one is offline and the new one belongs to no other dnode. If the old one is still
   * online, one of the two hosts runs on a copied `dataDir`.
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
    return (
      versionMismatch(report.version, this.#options.version) ??
      belowLevel(report.version, state.featureLevel)
    );
  }
}

type Identity =
  | { readonly kind: 'known'; readonly dnode: DnodeState }
  | Extract<Verdict, { readonly kind: 'unknown' | 'dropped' }>;

/** Identifies the reporting dnode by its id or, on first contact, by its endpoint. */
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
    detail: unknownDnodeMessage(endPoint),
  };
}

/** Returns the error message for an endpoint that is not in `show dnodes`. */
export function unknownDnodeMessage(endPoint: string): string {
  return `unknown dnode '${endPoint}' in this cluster: run create dnode '${endPoint}'; the name must match fqdn and serverPort in its taos.cfg`;
}

/** Host names are case-insensitive. */
function sameEndPoint(a: string, b: string): boolean {
  return a.toLowerCase() === b.toLowerCase();
}
