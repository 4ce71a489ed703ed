/** What the part of InfluxQL that clients and Grafana send consists of, as trees (docs/protocol/influx.md has the list). */

/** A value, a condition, or something computed. */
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
  /** Nanoseconds. */
  | { readonly kind: 'duration'; readonly nanoseconds: bigint }
  | { readonly kind: 'star'; readonly cast: string | undefined };

/** `left operator right`. */
export type Binary = Extract<Expression, { kind: 'binary' }>;
/** `name(args)`. */
export type Call = Extract<Expression, { kind: 'call' }>;
/** A field or tag. */
export type Reference = Extract<Expression, { kind: 'reference' }>;

/** `fill(…)`: how windows without points look; a number is that number. */
export type Fill = 'null' | 'none' | 'previous' | 'linear' | number;

/** The database and retention policy before a measurement's name. */
export interface Qualifiers {
  readonly db: string | undefined;
  readonly policy: string | undefined;
}

/** What a `select` reads: a measurement, all whose names match, or the answer of another one. */
export type Source =
  | ({ readonly kind: 'measurement'; readonly name: string } & Qualifiers)
  | ({ readonly kind: 'matching'; readonly pattern: string } & Qualifiers)
  | { readonly kind: 'query'; readonly select: Select };

/** `group by time(every, offset)`, nanoseconds. */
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
  /** Names of tags, and patterns of names; '*': by all tags. */
  readonly tags: readonly (string | { readonly pattern: string })[] | '*';
  readonly fill: Fill | undefined;
  readonly isDescending: boolean;
  readonly limit: number | undefined;
  readonly offset: number;
  readonly seriesLimit: number | undefined;
  readonly seriesOffset: number;
  readonly zone: string | undefined;
}

/** `show …` of things that databases and measurements have. */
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
  /** `show … cardinality`: how many there are, in all or (`exact`) per measurement. */
  readonly cardinality: 'total' | 'exact' | undefined;
  readonly db: string | undefined;
  /** Of `from` and of `with measurement`; none: all. */
  readonly sources: readonly Source[];
  /** Tags whose values are asked for: names, and patterns of names. */
  readonly keys: readonly (string | { readonly pattern: string })[];
  readonly where: Expression | undefined;
  readonly limit: number | undefined;
  readonly offset: number;
}

/** `delete` of points, and `drop series`. */
export interface Delete {
  readonly kind: 'delete' | 'dropSeries';
  /** None: all measurements. */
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
