import { errorMessageOf, type Logger } from '@tdnode/common';
import { BACKUP_PARAMETER_NAMES, type BackupParameters } from '@tdnode/contracts';
import type { IdentityFiles } from './identity.ts';

/** Dependencies of `ClusterBackupParameters`. */
export interface BackupParametersOptions {
  /** From this dnode's taos.cfg. */
  readonly own: BackupParameters;
  readonly file: Pick<IdentityFiles, 'readBackupParameters' | 'writeBackupParameters'>;
  readonly logger: Logger;
  /** Called with the parameters in effect: by the constructor, and after each change. */
  readonly onChange: (parameters: BackupParameters) => void;
}

/**
 * The backup parameters in effect on this dnode, which are the mnode leader's. They are saved,
 * because after a restart the vnodes trim their WAL before the first status response arrives.
 */
export class ClusterBackupParameters {
  readonly #options: BackupParametersOptions;
  /** Undefined while this dnode has not learned them. */
  #current: BackupParameters | undefined;
  #lastWarning = '';

  constructor(options: BackupParametersOptions) {
    this.#options = options;
    try {
      this.#current = options.file.readBackupParameters();
    } catch (error) {
      options.logger.warn(
        'DND',
        `the backup parameters of taos.cfg apply until the mnode responds: ${errorMessageOf(error)}`,
      );
    }
    options.onChange(this.#current ?? options.own);
  }

  /**
   * Adopts the parameters of a status response. Below feature level 36 it has none, and those of
   * taos.cfg apply.
   */
  adopt(received: BackupParameters | undefined, hasMnode: boolean): void {
    const { own, file, onChange } = this.#options;
    const parameters = received ?? own;
    if (hasMnode) this.#warnOfDifferences(parameters);
    if (BACKUP_PARAMETER_NAMES.every((name) => this.#current?.[name] === parameters[name])) return;
    this.#current = parameters;
    onChange(parameters);
    file.writeBackupParameters(parameters);
  }

  #warnOfDifferences(leader: BackupParameters): void {
    const { own, logger } = this.#options;
    const text = BACKUP_PARAMETER_NAMES.filter((name) => own[name] !== leader[name])
      .map((name) => `${name} is ${own[name]} here and ${leader[name]} on the mnode leader`)
      .join(', ');
    if (text !== '' && text !== this.#lastWarning)
      logger.warn(
        'DND',
        `${text}: the cluster changes to this dnode's values if its mnode becomes the leader; make taos.cfg the same on all dnodes with an mnode`,
      );
    this.#lastWarning = text;
  }
}
