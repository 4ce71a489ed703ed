import type { Clock, Logger } from '@tdnode/common';
import { RateLimitedLog } from '@tdnode/rpc';
import type { IdentityFiles } from './identity.ts';

/**
 * Remembers the address of the arbitrator that has proved that it knows the cluster secret. Setting
 * `arbitrator` in taos.cfg authorizes sending the secret to that address, but only until that
 * proof. An impostor that later answers there and claims to have no secret gets nothing.
 */
export class KnownArbitrator {
  readonly #files: Pick<IdentityFiles, 'readArbitrator' | 'writeArbitrator'>;
  readonly #log: RateLimitedLog;
  #verifiedAddress = '';

  constructor(
    files: Pick<IdentityFiles, 'readArbitrator' | 'writeArbitrator'>,
    logger: Logger,
    clock: Clock,
  ) {
    this.#files = files;
    this.#log = new RateLimitedLog(logger, 'SYN', clock);
  }

  /**
   * Records that the arbitrator at `host:port` is connected, which proves that it has the secret.
   */
  markVerified(address: string): void {
    if (this.#verifiedAddress === address) return;
    if (this.#files.readArbitrator() !== address) this.#files.writeArbitrator(address);
    this.#verifiedAddress = address;
  }

  /** Whether the secret may be sent to `host:port`. Logs a warning if not. */
  maySendSecret(address: string): boolean {
    if (this.#files.readArbitrator() !== address) return true;
    this.#log.warn(
      address,
      `no arbitrator is connected at ${address}, and the secret is not sent to that address a second time: if its folder was emptied, remove dnode/arbitrator.json from this dnode's dataDir`,
    );
    return false;
  }
}
