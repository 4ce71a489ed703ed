import type { Span } from './span.ts';

/** A `create` statement whose query the cluster keeps. The span begins at `create`. */
export interface Storable extends Span {
  /** Present after `restore statement`. */
  readonly origin?: Origin;
}

/** What a restored statement keeps of its original. By default both are those of a new one. */
export interface Origin {
  readonly owner: string | undefined;
  /** Ms since 1970. */
  readonly created: number | undefined;
  /** The client id of a source. */
  readonly client?: string | undefined;
}
