import { reportIfBug, type Clock, type Timer } from '@tdnode/common';
import { NetworkError } from '@tdnode/contracts';
import type { RpcServer } from '@tdnode/rpc';

/** The interval of checks. */
export const READER_CHECK_MS = 5_000;
/** A single ping may be missed by a host that is only busy. */
const MAX_MISSED_PINGS = 2;

/** Dependencies of `LostReaders`. Dnodes are named by their endpoints. */
export interface LostReadersOptions {
  readonly server: Pick<RpcServer, 'streamReaders' | 'drop'>;
  /** Whether a dnode has a replication connection, whose loss ends its streams at once. */
  readonly isConnected: (endPoint: string) => boolean;
  readonly ping: (endPoint: string) => Promise<unknown>;
  readonly clock: Clock;
}

/**
 * Ends the streams of a host that is lost while it has no replication connection, as when only that
 * port is blocked, or the dnode has been dropped. TCP would take a quarter of an hour or more to
 * notice, since it sends no keep-alives while data waits.
 */
export class LostReaders {
  readonly #options: LostReadersOptions;
  /** The pings in a row that each unconnected reader has missed. */
  #missed = new Map<string, number>();
  #timer: Timer | undefined;
  #isChecking = false;

  constructor(options: LostReadersOptions) {
    this.#options = options;
  }

  start(): void {
    this.#timer ??= this.#options.clock.every(READER_CHECK_MS, () => void this.#check());
  }

  stop(): void {
    this.#timer?.cancel();
  }

  async #check(): Promise<void> {
    const { server, isConnected } = this.#options;
    if (this.#isChecking) return;
    this.#isChecking = true;
    const missed = new Map<string, number>();
    const examine = async (reader: string): Promise<void> => {
      if (isConnected(reader) || (await this.#answers(reader))) return;
      const count = (this.#missed.get(reader) ?? 0) + 1;
      if (count < MAX_MISSED_PINGS) missed.set(reader, count);
      else server.drop(reader);
    };
    await Promise.all(Array.from(server.streamReaders(), examine));
    this.#missed = missed;
    this.#isChecking = false;
  }

  async #answers(reader: string): Promise<boolean> {
    try {
      await this.#options.ping(reader);
      return true;
    } catch (error) {
      reportIfBug(error);
      // A refusal shows that the host runs.
      return !(error instanceof NetworkError);
    }
  }
}
