/** The dependencies of the protocol adapters. */
import type { Clock, Logger } from '@tdnode/common';
import type { DataService } from '@tdnode/coordinator';

/** Adapters parse requests and format responses. Everything in between is the coordinator's. */
export interface ProtocolServices {
  readonly data: DataService;
  readonly clock: Clock;
  readonly logger: Logger;
  /**
   * Counts and logs parts of a request that cannot be stored, such as exemplars. `what` is a plural
   * noun.
   */
  readonly noteUnstored: (what: string, count: number) => void;
}

/** A port without authentication, and where its points go. */
export interface ListenerOptions extends ProtocolServices {
  readonly port: number;
  readonly host: string;
  readonly db: string;
  readonly user: string;
}
