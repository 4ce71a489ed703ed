/**
 * Words, names and signed literals: the leaves shared by DDL and administration statements.
 *
 * Names are in catalog form: lower-cased even in quotes, but unchanged in backquotes. Words that
 * are not names (passwords, option values, endpoints) keep their case.
 */
import type { Span } from './span.ts';

/** `a`, `'a'`: an identifier or a string where the grammar takes either; `text` without quotes, case as written. */
export interface Word extends Span {
  readonly kind: 'word';
  readonly text: string;
  readonly quoted: boolean;
}

/** `t`, `db.t`, `'t'`; `db` is undefined when the statement names none. */
export interface TableName extends Span {
  readonly kind: 'tableName';
  readonly db: string | undefined;
  readonly name: string;
}

/** A tag or option value: `1`, `-2.5`, `'x'`, `true`, `null`. */
export interface Literal extends Span {
  readonly kind: 'literal';
  readonly form: 'integer' | 'float' | 'string' | 'bool' | 'null' | 'time';
  /**
   * A number as written, with its minus sign but no plus; a string unquoted and unescaped; or
   * `true`, `false`, `null`. A `time`, which only a tag can be, is `now()`, or `now` or an integer
   * with an offset such as `-1d`.
   */
  readonly text: string;
}

/** `name type`, `name type(length)`, `name type unsigned` in a column or tag list. */
export interface ColumnDefinition extends Span {
  readonly kind: 'columnDefinition';
  readonly name: string;
  /** Written in backquotes, so it need not be an identifier. */
  readonly quoted: boolean;
  /** Lower-cased, followed by ` unsigned` if written. Not validated: `nosuch` parses. */
  readonly type: string;
  /** `(n)`: the number as written, may be negative; undefined without parentheses. */
  readonly length: number | undefined;
  readonly hints?: ColumnHints;
}

/** How TDengine 3 would store a column. The values are in lower case, and not validated. */
export interface ColumnHints {
  readonly encode?: string;
  readonly compress?: string;
  readonly level?: string;
}

/** `cache 16`, `keep 10,20`, `precision 'us'`: name lower-cased, values unchecked. */
export interface Option extends Span {
  readonly kind: 'option';
  readonly name: string;
  readonly values: readonly Literal[];
}
