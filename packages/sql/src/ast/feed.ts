/** Statements on topics, consumer groups and named streams, as TDengine 3 writes them, and `subscribe`. */
import type { TableName } from './name.ts';
import type { Expression, SelectStatement } from './query.ts';
import type { Span } from './span.ts';
import type { Storable } from './stored.ts';

/** What a topic delivers. */
export type TopicSource =
  | { readonly what: 'select'; readonly select: SelectStatement }
  | { readonly what: 'stable'; readonly table: TableName; readonly where: Expression | undefined }
  | { readonly what: 'database'; readonly db: string };

/** `create topic [if not exists] t as select … | stable s [where …] | database d`. */
export interface CreateTopic extends Storable {
  readonly kind: 'createTopic';
  readonly ifNotExists: boolean;
  readonly name: string;
  readonly source: TopicSource;
}

interface Drop extends Span {
  readonly ifExists: boolean;
  /** Written `force`: also while it has consumers. */
  readonly isForced: boolean;
}

/** `drop topic [if exists] [force] t`. */
export interface DropTopic extends Drop {
  readonly kind: 'dropTopic';
  readonly name: string;
}

/** `drop consumer group [if exists] [force] g on t`. */
export interface DropConsumerGroup extends Drop {
  readonly kind: 'dropConsumerGroup';
  readonly group: string;
  readonly topic: string;
}

/** `drop stream [if exists] s`. */
export interface DropStream extends Span {
  readonly kind: 'dropStream';
  readonly ifExists: boolean;
  readonly name: string;
}

/** `recalculate stream s from t [to t]`, also for a result table or a tsma. */
export interface Recalculate extends Span {
  readonly kind: 'recalculate';
  readonly what: 'stream' | 'tsma';
  readonly target: TableName;
  readonly from: Expression;
  readonly to: Expression | undefined;
}

/** `subscribe topic t [from earliest]`, `subscribe select …`: a result that does not end. */
export interface Subscribe extends Span {
  readonly kind: 'subscribe';
  readonly source: { readonly topic: string } | { readonly select: SelectStatement };
  readonly from: 'earliest' | 'latest';
}

/** Any of these statements. */
export type FeedStatement =
  | CreateTopic
  | DropTopic
  | DropConsumerGroup
  | DropStream
  | Recalculate
  | Subscribe;
