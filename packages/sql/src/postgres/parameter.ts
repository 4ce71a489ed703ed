/** The values that a PostgreSQL client binds to `$1`, `$2` and so on. */

/**
 * A bound value. `text` is in PostgreSQL's text format: `NaN` is a float, bytes are `\x00ff`, a
 * bool is `t` or `f`, and a timestamp without an offset is in the session's zone. A value is
 * `unknown` if the client gave no type; like a string literal, it takes the type of its context.
 */
export type Parameter =
  | { readonly type: 'null'; readonly of?: Parameter['type'] }
  | {
      readonly type:
        | 'unknown'
        | 'text'
        | 'integer'
        | 'float'
        | 'bool'
        | 'timestamp'
        | 'interval'
        | 'bytes';
      readonly text: string;
      /** It only stands in for a value while a statement is described. */
      readonly isPlaceholder?: true;
    }
  | { readonly type: 'array'; readonly items: readonly Parameter[] };
