/**
 * Which arbitrator has proved once that it knows the cluster's secret. `arbitrator` in taos.cfg is the permission to bring the secret
 * there, and this ends it: who answers at the address while the arbitrator is away, and says that it has none, gets nothing.
 */
import type { Clock, Logger } from '@tdnode/common';
import { RareLog } from '@tdnode/rpc';
import type { IdentityFiles } from './identity.ts';

/** See the head of this file. */
export class KnownArbitrator {
  readonly #files: Pick<IdentityFiles, 'readArbitrator' | 'writeArbitrator'>;
  readonly #log: RareLog;
  #written = '';

  constructor(
    files: Pick<IdentityFiles, 'readArbitrator' | 'writeArbitrator'>,
    logger: Logger,
    clock: Clock,
  ) {
    this.#files = files;
    this.#log = new RareLog(logger, 'SYN', clock);
  }

  /** The arbitrator at `host:port` is connected: it has proved the secret. */
  proved(address: string): void {
    if (this.#written === address) return;
    if (this.#files.readArbitrator() !== address) this.#files.writeArbitrator(address);
    this.#written = address;
  }

  /** Whether the secret may be brought to who answers at `host:port`. */
  mayBeGiven(address: string): boolean {
    if (this.#files.readArbitrator() !== address) return true;
    this.#log.warn(
      address,
      `no arbitrator is connected at ${address}, and the secret is not sent to that address a second time: if its folder was emptied, remove dnode/arbitrator.json from this dnode's dataDir`,
    );
    return false;
  }
}
