/**
 * Raises the cluster's feature level, which determines the records and messages that dnodes may
 * use. See docs/internals/protocols/levels.md.
 */
import { errorMessageOf } from '@tdnode/common';
import { BUILD_LEVEL, OLDEST_LEVEL } from '@tdnode/contracts';
import { migrate, type Migrating } from '../migrations/migrate.ts';
import { levelInForce } from '../sdb/state.ts';
import type { ClusterContext } from './cluster-context.ts';
import type { Liveness } from './liveness.ts';

/** What the gate knows of the dnodes. */
export interface DnodeReports extends Pick<Migrating, 'settings'> {
  readonly liveness: Pick<Liveness, 'of'>;
  /** Whether reports are missing only because the mnode leader is new. */
  readonly isAwaitingReports: boolean;
}

/**
 * Runs on the mnode leader, which consults it for each status response. It raises the level to the
 * lowest that any dnode reports, and never lowers it. Older state gets `OLDEST_LEVEL` at once,
 * even while dnodes are offline, because this build cannot serve below that.
 */
export class LevelGate {
  readonly #context: Pick<ClusterContext, 'sdb' | 'logger'>;
  readonly #reports: DnodeReports;
  /**
   * The proposal under way, which resolves with the committed level. The sdb state already shows
   * the new level, but the record may still be rolled back.
   */
  #raising: Promise<number> | undefined;
  /** This term's first migration, while it is under way or once it has succeeded. */
  #migration: Promise<void> | undefined;
  #isMigrated = false;
  #lastLogged = '';

  constructor(context: Pick<ClusterContext, 'sdb' | 'logger'>, reports: DnodeReports) {
    this.#context = context;
    this.#reports = reports;
  }

  /** Whether this term's migration is committed. Until then, the leader does no other work. */
  get isMigrated(): boolean {
    return this.#isMigrated;
  }

  /** Starts a leadership term. */
  begin(): void {
    this.#migration = undefined;
    this.#isMigrated = false;
  }

  /** Migrates the state, once in each term. After a failure, the next call tries again. */
  async migrated(): Promise<void> {
    const migration = (this.#migration ??= this.#migrateTo(OLDEST_LEVEL));
    try {
      await migration;
      // Otherwise another term has begun meanwhile.
      if (this.#migration === migration) this.#isMigrated = true;
    } catch (error) {
      if (this.#migration === migration) this.#migration = undefined;
      throw error;
    }
  }

  /** Raises the level as far as the dnodes allow, and returns the level that is committed. */
  async committedLevel(): Promise<number> {
    const { state } = this.#context.sdb;
    if (this.#raising === undefined && state.featureLevel < BUILD_LEVEL) {
      const level = this.#supportedLevel();
      if (level > state.featureLevel)
        this.#raising = this.#raise(level).finally(() => (this.#raising = undefined));
    }
    return this.#raising ?? levelInForce(state);
  }

  /**
   * Returns the highest level that all dnodes support. An offline dnode counts as `OLDEST_LEVEL`,
   * because it may come back with an older build. One that has never joined or reported is ignored:
   * it holds no data, and is refused if it is too old. During an upgrade this runs for every report,
   * so it stops at the first dnode that rules out a raise.
   */
  #supportedLevel(): number {
    const { state } = this.#context.sdb;
    let supported = BUILD_LEVEL;
    for (const { id, endPoint, hasJoined } of state.dnodes.values()) {
      const { isOnline, hasReported, featureLevel } = this.#reports.liveness.of(id);
      const level = isOnline && hasReported ? featureLevel : OLDEST_LEVEL;
      if ((!hasJoined && !hasReported) || level >= supported) continue;
      const isLate = isOnline ? !hasReported : this.#reports.isAwaitingReports;
      const why = isOnline ? `reports level ${level}` : 'is offline';
      if (!isLate && supported === BUILD_LEVEL)
        this.#log(
          'info',
          `feature level ${BUILD_LEVEL} waits for dnode ${id} (${endPoint}), which ${why}`,
        );
      supported = level;
      if (supported <= state.featureLevel) break;
    }
    return supported;
  }

  /**
   * Proposes `level` and returns the level that is then in force. A failure, as on a full disk,
   * must not fail the status response; the next report tries again.
   */
  async #raise(level: number): Promise<number> {
    const before = levelInForce(this.#context.sdb.state);
    try {
      await this.#migrateTo(level);
    } catch (error) {
      this.#log(
        'warn',
        `feature level ${level} was not enabled, will retry: ${errorMessageOf(error)}`,
      );
      return before;
    }
    return level;
  }

  async #migrateTo(level: number): Promise<void> {
    const { sdb } = this.#context;
    const isRaised = level > levelInForce(sdb.state);
    await migrate({ sdb, settings: this.#reports.settings }, level);
    if (isRaised)
      this.#log('info', `feature level ${level} is enabled; older dnodes are refused from now on`);
  }

  #log(level: 'info' | 'warn', text: string): void {
    if (text !== this.#lastLogged) this.#context.logger[level]('MND', text);
    this.#lastLogged = text;
  }
}
