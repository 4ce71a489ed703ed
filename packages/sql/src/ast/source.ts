/**
 * `create source`. A *path* names a topic level or else a field of the payload, with dots between
 * the keys of nested fields. A *template* is a name in which `{path}` stands for that value.
 */
import type { TableName } from './name.ts';
import type { Span } from './span.ts';
import type { Storable } from './stored.ts';

/** One level of a topic filter. */
export interface TopicLevel {
  /** As the broker gets it: `+`, `#` or fixed text. */
  readonly filter: string;
  /** Of a wildcard that is written `{name}` or `{name#}`. */
  readonly name: string | undefined;
}

/** One entry of `tags (…)` or `columns (…)`. */
export interface SourceField {
  /** For a column also `*` or `path.*`. */
  readonly path: string;
  /** A template. */
  readonly alias: string | undefined;
}

/** The unit of a number that counts from 1970. */
export type EpochUnit = 's' | 'ms' | 'us' | 'ns';

/** `time path as ms`, or `time path as iso [timezone '…']`. */
export interface SourceTime {
  readonly path: string;
  readonly form: EpochUnit | 'iso';
  /** The zone of ISO 8601 texts without an offset. */
  readonly zone: string | undefined;
}

/** `create source [if not exists] s from broker topic '…' into [db.]supertable …`. */
export interface CreateSource extends Storable, SourceDefinition {
  readonly kind: 'createSource';
  readonly ifNotExists: boolean;
  readonly name: string;
}

/** What a source reads, and how it stores that. */
export interface SourceDefinition {
  readonly broker: string;
  readonly topic: readonly TopicLevel[];
  /** The supertable's name is a template. */
  readonly into: TableName;
  readonly format: 'json' | 'value' | 'line';
  /** The unit of line protocol's timestamps, if it is stated. */
  readonly precision: EpochUnit | undefined;
  /** The path of the array whose elements are the rows. */
  readonly rows: string | undefined;
  /** The template of the child tables' names. */
  readonly table: string | undefined;
  readonly tags: readonly SourceField[];
  /** Empty: all fields that have no other use. */
  readonly columns: readonly SourceField[];
  /** Undefined: the time of arrival. */
  readonly time: SourceTime | undefined;
  readonly qos: 0 | 1;
  /** The client id, if it is stated. */
  readonly client: string | undefined;
  /** The room for rejected messages, if it is stated. */
  readonly rejectedKiB: number | undefined;
}

/** `alter source s …`. */
export interface AlterSource extends Span {
  readonly kind: 'alterSource';
  readonly name: string;
  /** What to do with the rejected messages, or the clauses to replace: after `from`, all of them. */
  readonly change: 'replay' | 'discard' | Partial<SourceDefinition>;
}
