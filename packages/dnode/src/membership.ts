/**
 * This dnode's place in a cluster: knocks until it is let in, then reports every `statusInterval` and takes up what it
 * is answered (docs/protocol/rpc.md, `mnode.status`).
 *
 * Whoever never joined serves nothing and says why. Whoever was dropped is told so here, and ends.
 */
import type { MasterFinder } from '@tdnode/client';
import { ErrorCode, TaosError, sentenceOf, type Clock, type Logger } from '@tdnode/common';
import {
  knock,
  status,
  streamsHash,
  type ClusterParameters,
  type DnodeRole,
  type HostLoad,
  type StatusAnswer,
  type StatusReport,
  type StreamDefinition,
  type StreamProgress,
  type VnodeCommand,
  type VnodeReport,
} from '@tdnode/contracts';
import type { Mnode } from '@tdnode/mnode';
import type { ClusterMap } from './cluster-map.ts';
import type { DnodeIdentity, IdentityFiles } from './identity.ts';

/** A sentence that did not change is said again after this. */
const SAY_AGAIN_MS = 60_000;

/** What a dnode says of itself that does not change while it runs. */
export interface SelfDescription {
  /** `fqdn:port`. */
  readonly endPoint: string;
  readonly version: string;
  readonly cores: number;
  readonly role: DnodeRole;
  readonly parameters: ClusterParameters;
}

/** What a membership stands on. */
export interface MembershipOptions {
  readonly self: SelfDescription;
  readonly files: IdentityFiles;
  readonly map: ClusterMap;
  /** What is on this dnode. */
  readonly vnodes: {
    reports(): Promise<VnodeReport[]>;
    /** Carries out one command of an answer. */
    obey(command: VnodeCommand): Promise<void>;
  };
  /** How far the continuous queries are that run here, by uid. */
  readonly streamRuns: ReadonlyMap<number, StreamProgress>;
  readonly load: { read(): Promise<HostLoad> };
  /** Finds the mnode's master among `candidates()`. */
  readonly finder: MasterFinder;
  /** The mnode of this process, while it is the master. */
  readonly localMnode: () => Mnode | undefined;
  /** Whether there is a secret to sign reports with: without one this dnode can only knock. */
  readonly hasSecret: () => boolean;
  /** False where a dnode surely does not answer: it is asked last. */
  readonly mayAnswer: (dnodeId: number) => boolean;
  /** firstEp and secondEp. */
  readonly doors: readonly string[];
  readonly clock: Clock;
  readonly logger: Logger;
  /** This dnode belongs to a cluster from now on. */
  readonly onJoined: (identity: DnodeIdentity) => void;
  /** Whether the cluster hears this dnode, whenever that changes. */
  readonly onHeard: (isHeard: boolean) => void;
  /** A report was answered, and the vnodes here have the options that the answer brought. */
  readonly onConfirmed: () => void;
  /** A status response named the cluster's feature level. */
  readonly onFeatureLevel: (level: number) => void;
  /** The replica id of the mnode that is to be here; 0: none. */
  readonly onMnode: (replicaId: number) => void;
  /** This dnode was dropped from its cluster and must end. */
  readonly onDropped: (sentence: string) => void;
}

/** What a dnode says that waits at `doors`, or at none: a cluster was there when it would have founded one. */
export function whyOutside(endPoint: string, doors: readonly string[], reason: string): string {
  if (doors.length === 0)
    return `${endPoint} has not joined a cluster and is not serving: firstEp in its taos.cfg names itself; set firstEp or secondEp to a dnode of the cluster and restart taosd`;
  return `${endPoint} has not joined a cluster and is not serving; it contacted ${doors.join(', ')}: ${reason}`;
}

/** See the head of this file. */
export class Membership {
  readonly #options: MembershipOptions;
  #identity: DnodeIdentity | undefined;
  #why = 'this dnode has not joined a cluster yet';
  #said = { text: '', at: 0 };
  #running: Promise<void> | undefined;
  #queued: Promise<void> | undefined;
  #timer: NodeJS.Timeout | undefined;
  /** Whether changes are reported before the next `statusInterval`. */
  #isAnnouncing = false;
  #isClosed = false;
  #isHeard = false;
  #streams: readonly StreamDefinition[] = [];

  constructor(options: MembershipOptions, identity: DnodeIdentity | undefined) {
    this.#options = options;
    this.#identity = identity;
  }

  /** 0: never joined. */
  get dnodeId(): number {
    return this.#identity?.dnodeId ?? 0;
  }

  /** Empty: never joined. */
  get clusterId(): string {
    return this.#identity?.clusterId ?? '';
  }

  /** The continuous queries that this dnode is to run; undefined while its cluster does not hear it. */
  get streams(): readonly StreamDefinition[] | undefined {
    return this.#isHeard ? this.#streams : undefined;
  }

  /** Why this dnode answers nothing; undefined once it belongs to a cluster. */
  notReady(): TaosError | undefined {
    if (this.#identity !== undefined) return undefined;
    return new TaosError(ErrorCode.MND_NOT_READY, undefined, { detail: this.#why });
  }

  /** Whom to ask for the mnode's master. */
  candidates(): readonly string[] {
    const { map, doors, self, mayAnswer } = this.#options;
    if (this.#identity === undefined) return doors;
    const known = [...map.mnodes, ...map.dnodes];
    const there = known.filter(({ dnodeId }) => mayAnswer(dnodeId));
    // Names of taos.cfg last: those that were heard may all have changed.
    return [...[...there, ...known].map(({ endPoint }) => endPoint), ...doors].filter(
      (endPoint) => endPoint.toLowerCase() !== self.endPoint.toLowerCase(),
    );
  }

  /** This dnode belongs to a cluster from now on: it was let in, or has founded it. */
  join(identity: DnodeIdentity): void {
    this.#options.files.writeIdentity(identity);
    this.#identity = identity;
    this.#options.onJoined(identity);
  }

  /** Begins to report. */
  start(): void {
    this.#isAnnouncing = true;
    void this.#loop();
  }

  /** A replica here plays another role: the cluster hears of it at once. */
  announce(): void {
    if (this.#isAnnouncing) void this.beat();
  }

  /** This dnode hands over what it leads: that is not worth a report each. */
  endsSoon(): void {
    this.#isAnnouncing = false;
  }

  /** Reports once more, after what is under way; resolves when that report was answered or failed. */
  beat(): Promise<void> {
    this.#queued ??= this.#beatAfter(this.#running);
    return this.#queued;
  }

  /** Reports no more. */
  async close(): Promise<void> {
    this.#isClosed = true;
    clearTimeout(this.#timer);
    await this.#running;
  }

  async #loop(): Promise<void> {
    await this.beat();
    if (this.#isClosed) return;
    const { statusInterval } = this.#options.self.parameters;
    this.#timer = setTimeout(() => void this.#loop(), statusInterval * 1000);
  }

  async #beatAfter(before: Promise<void> | undefined): Promise<void> {
    await before;
    this.#running = this.#queued;
    this.#queued = undefined;
    if (!this.#isClosed) await this.#report();
  }

  async #report(): Promise<void> {
    const { localMnode, finder, hasSecret, self } = this.#options;
    try {
      if (!hasSecret()) {
        const { endPoint } = self;
        const { detail } = await finder.call(knock, { endPoint, clusterId: this.clusterId });
        this.#say(this.#waiting(detail));
        return;
      }
      const report = await this.#describe();
      const mnode = localMnode();
      const answer =
        mnode === undefined ? await finder.call(status, report) : await mnode.onStatus(report);
      this.#take(answer);
    } catch (error) {
      const reason = sentenceOf(error);
      this.#setHeard(false);
      this.#say(this.#identity === undefined ? this.#waiting(reason) : `no answer: ${reason}`);
    }
  }

  async #describe(): Promise<StatusReport> {
    const { self, vnodes, load, streamRuns } = this.#options;
    const runs = Array.from(streamRuns, ([uid, progress]) => ({ uid, ...progress }));
    return {
      ...self,
      dnodeId: this.dnodeId,
      clusterId: this.clusterId,
      load: await load.read(),
      vnodes: await vnodes.reports(),
      streams: { hash: streamsHash(this.#streams), runs },
    };
  }

  #take(answer: StatusAnswer): void {
    if (this.#isClosed) return;
    switch (answer.kind) {
      case 'welcome':
        this.#welcome(answer);
        return;
      case 'unknown':
        this.#say(this.#waiting(answer.detail));
        return;
      case 'refused':
        this.#setHeard(false);
        this.#say(`this dnode is offline in its cluster (${answer.reason}): ${answer.detail}`);
        return;
      case 'dropped':
        this.#isClosed = true;
        clearTimeout(this.#timer);
        this.#options.onDropped(answer.detail);
        return;
    }
  }

  #welcome(answer: Extract<StatusAnswer, { readonly kind: 'welcome' }>): void {
    const { map, self, logger } = this.#options;
    const { dnodeId, clusterId } = answer;
    if (dnodeId !== this.dnodeId || clusterId !== this.clusterId) {
      this.join({ dnodeId, clusterId });
      logger.info('DND', `${self.endPoint} joined cluster ${clusterId} as dnode ${dnodeId}`);
      void this.beat(); // the cluster knows now that this dnode knows its id
    }
    if (answer.featureLevel !== undefined) this.#options.onFeatureLevel(answer.featureLevel);
    map.update(answer.dnodes, answer.mnodes);
    this.#options.onMnode(answer.mnodeId);
    if (!this.#isHeard && this.#said.text !== '')
      logger.info('DND', `dnode ${dnodeId} is online in its cluster`);
    if (answer.streams !== undefined) this.#streams = answer.streams;
    this.#setHeard(true);
    this.#said = { text: '', at: 0 };
    const obeyed = answer.commands.map((command) => {
      const vgId = command.kind === 'drop' ? command.vgId : command.config.vgId;
      return this.#options.vnodes.obey(command).then(
        () => logger.info('DND', `vgId:${vgId} ${command.kind} requested by a status response`),
        (error: unknown) =>
          logger.error('DND', `vgId:${vgId} ${command.kind} failed: ${String(error)}`),
      );
    });
    void Promise.all(obeyed).then(() => this.#options.onConfirmed());
  }

  #setHeard(isHeard: boolean): void {
    if (isHeard !== this.#isHeard) this.#options.onHeard(isHeard);
    this.#isHeard = isHeard;
  }

  #waiting(reason: string): string {
    const { doors, self } = this.#options;
    return whyOutside(self.endPoint, doors, reason);
  }

  /** Says a sentence once a minute while it stays the same. */
  #say(text: string): void {
    const { clock, logger } = this.#options;
    const now = clock.monotonic();
    this.#why = text;
    if (text === this.#said.text && now - this.#said.at < SAY_AGAIN_MS) return;
    this.#said = { text, at: now };
    logger.warn('DND', text);
  }
}
