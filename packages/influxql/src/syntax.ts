/**
 * The syntax tree of the InfluxQL subset that clients and Grafana send (listed in
 * docs/write/influx.md).
 */

/** Any expression, including conditions. */
export type Expression =
  | {
      readonly kind: 'binary';
      readonly operator: string;
      readonly left: Expression;
      readonly right: Expression;
    }
  | { readonly kind: 'reference'; readonly name: string; readonly cast: string | undefined }
  | { readonly kind: 'call'; readonly name: string; readonly args: readonly Expression[] }
  | { readonly kind: 'string' | 'pattern'; readonly text: string }
  | { readonly kind: 'number'; readonly value: number; readonly text: string }
  | { readonly kind: 'boolean'; readonly value: boolean }
  | { readonly kind: 'duration'; readonly nanoseconds: bigint }
  | { readonly kind: 'star'; readonly cast: string | undefined };

/** `left operator right`. */
export type Binary = Extract<Expression, { kind: 'binary' }>;
/** `name(args)`. */
export type Call = Extract<Expression, { kind: 'call' }>;
/** A field or tag. */
export type Reference = Extract<Expression, { kind: 'reference' }>;

/** `fill(…)`: how windows without points are filled. A number is the fill value. */
export type Fill = 'null' | 'none' | 'previous' | 'linear' | number;

/** The database and retention policy before a measurement's name. */
export interface Qualifiers {
  readonly db: string | undefined;
  readonly policy: string | undefined;
}

/** What a `select` reads: a measurement, all measurements that match a pattern, or a subquery. */
export type Source =
  | ({ readonly kind: 'measurement'; readonly name: string } & Qualifiers)
  | ({ readonly kind: 'matching'; readonly pattern: string } & Qualifiers)
  | { readonly kind: 'query'; readonly select: Select };

/** `group by time(every, offset)`, in nanoseconds. */
export interface Window {
  readonly every: bigint;
  readonly offset: bigint;
}

/** `select … from …` */
export interface Select {
  readonly kind: 'select';
  readonly items: readonly {
    readonly expression: Expression;
    readonly alias: string | undefined;
  }[];
  readonly sources: readonly Source[];
  readonly where: Expression | undefined;
  readonly window: Window | undefined;
  /** The `group by` tags, as names and patterns, or '*' for all tags. */
  readonly tags: readonly (string | { readonly pattern: string })[] | '*';
  readonly fill: Fill | undefined;
  readonly isDescending: boolean;
  readonly limit: number | undefined;
  readonly offset: number;
  readonly seriesLimit: number | undefined;
  readonly seriesOffset: number;
  readonly zone: string | undefined;
}

/** `show …`: a listing of databases, measurements or their metadata. */
export interface Show {
  readonly kind: 'show';
  readonly what:
    | 'databases'
    | 'measurements'
    | 'retention policies'
    | 'tag keys'
    | 'field keys'
    | 'tag values'
    | 'series';
  /** `show … cardinality`: a count, in total or (`exact`) per measurement. */
  readonly cardinality: 'total' | 'exact' | undefined;
  readonly db: string | undefined;
  /** From `from` or `with measurement`. Empty means all measurements. */
  readonly sources: readonly Source[];
  /** The tags whose values are listed, as names and patterns. */
  readonly keys: readonly (string | { readonly pattern: string })[];
  readonly where: Expression | undefined;
  readonly limit: number | undefined;
  readonly offset: number;
}

/** `delete` of points, and `drop series`. */
export interface Delete {
  readonly kind: 'delete' | 'dropSeries';
  /** As the client wrote it. */
  readonly text: string;
  /** Empty means all measurements. */
  readonly sources: readonly Source[];
  readonly where: Expression | undefined;
}

/** One statement. */
export type InfluxStatement =
  | Select
  | Show
  | Delete
  /** `duration` is in nanoseconds. */
  | {
      readonly kind: 'createDatabase';
      readonly name: string;
      readonly duration: bigint | undefined;
    }
  | { readonly kind: 'dropDatabase' | 'dropMeasurement'; readonly name: string };
