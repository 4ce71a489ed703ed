/**
 * Enables segment format 2 once every dnode reads it. Segment files travel between dnodes in snapshots and patches, so no vnode
 * may write the format earlier. Page: docs/operations/upgrade.md.
 */
import { sentenceOf } from '@tdnode/common';
import { SEGMENT_FORMAT_2_LEVEL } from '../sdb/records.ts';
import type { ClusterContext } from './cluster-context.ts';
import type { Liveness } from './liveness.ts';

/** What the gate knows of the dnodes. */
export interface DnodeReports {
  readonly liveness: Pick<Liveness, 'of'>;
  /** Whether reports are missing only because the mnode leader is new. */
  readonly isGathering: boolean;
}

/** Runs on the mnode leader, which consults it for each status response. */
export class FormatGate {
  readonly #context: Pick<ClusterContext, 'sdb' | 'logger'>;
  readonly #reports: DnodeReports;
  /** The proposal under way. The state shows its record already, but it may still be rolled back. */
  #enabling: Promise<boolean> | undefined;
  #lastLogged = '';

  constructor(context: Pick<ClusterContext, 'sdb' | 'logger'>, reports: DnodeReports) {
    this.#context = context;
    this.#reports = reports;
  }

  /** Raises the feature level if the dnodes allow it, and returns the level that is committed; 0: none. */
  async committedLevel(): Promise<number> {
    const { sdb } = this.#context;
    const isEnabled = sdb.state.featureLevel >= SEGMENT_FORMAT_2_LEVEL;
    if (!isEnabled && this.#enabling === undefined && this.#allDnodesRead())
      this.#enabling = this.#enable().finally(() => (this.#enabling = undefined));
    return (await this.#enabling) === false ? 0 : sdb.state.featureLevel;
  }

  /** A dnode that was created and never heard has no files, and is refused later if it is too old. */
  #allDnodesRead(): boolean {
    for (const { id, endPoint, hasJoined } of this.#context.sdb.state.dnodes.values()) {
      const { isOnline, hasReported, lastKind } = this.#reports.liveness.of(id);
      if (!hasJoined && !hasReported) continue;
      if (isOnline && hasReported && lastKind >= SEGMENT_FORMAT_2_LEVEL) continue;
      const isLate = isOnline ? !hasReported : this.#reports.isGathering;
      const why = isOnline ? `reports feature level ${lastKind}` : 'is offline';
      if (!isLate)
        this.#log('info', `segment format 2 waits for dnode ${id} (${endPoint}), which ${why}`);
      return false;
    }
    return true;
  }

  /** A failure, as on a full disk, must not fail the status response; the next report tries again. */
  async #enable(): Promise<boolean> {
    try {
      await this.#context.sdb.propose([{ kind: 'enableSegmentFormat2' }]);
    } catch (error) {
      this.#log('warn', `segment format 2 was not enabled, will retry: ${sentenceOf(error)}`);
      return false;
    }
    this.#log(
      'info',
      `segment format 2 is enabled; dnodes below feature level ${SEGMENT_FORMAT_2_LEVEL} are refused from now on`,
    );
    return true;
  }

  #log(level: 'info' | 'warn', text: string): void {
    if (text !== this.#lastLogged) this.#context.logger[level]('MND', text);
    this.#lastLogged = text;
  }
}
