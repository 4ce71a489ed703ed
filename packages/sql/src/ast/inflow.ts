/** Statements on inflows: the pipes of other clusters, as their target sees them. */
import type { Span } from './span.ts';
import type { CreatePipe } from './transfer.ts';

/** `{pause | resume} inflow name`. */
export interface AlterInflow extends Span {
  readonly kind: 'alterInflow';
  readonly name: string;
  readonly isPaused: boolean;
}

/** `drop inflow [if exists] name`. */
export interface DropInflow extends Span {
  readonly kind: 'dropInflow';
  readonly ifExists: boolean;
  readonly name: string;
}

/** Any statement on an inflow, except `show`. */
export type InflowStatement = AlterInflow | DropInflow;

/** `for inflow into db [tag n 'v'] [prefix 'p']`, which limits a token. */
export interface InflowClause extends Pick<CreatePipe, 'tag' | 'prefix'> {
  readonly db: string;
}
