/** The values that a PostgreSQL client binds to `$1`, `$2` and so on. */
import type { PostgresTypeName } from '@tdnode/common';

/**
 * A bound value. `text` is in PostgreSQL's text format: `NaN` is a float, bytes are `\x00ff`, a
 * bool is `t` or `f`, and a timestamp without an offset is in the session's zone. A value is
 * `unknown` if the client gave no type; like a string literal, it takes the type of its context.
 * `sentAs` tells apart the types that share a `type`, such as `int4` and `int8`.
 */
export type Parameter =
  | { readonly type: 'null'; readonly of?: Parameter['type']; readonly sentAs?: PostgresTypeName }
  | {
      readonly type:
        | 'unknown'
        | 'text'
        | 'integer'
        | 'float'
        | 'bool'
        | 'timestamp'
        | 'time'
        | 'interval'
        | 'bytes';
      readonly text: string;
      readonly sentAs?: PostgresTypeName;
    }
  | { readonly type: 'array'; readonly items: readonly Parameter[] };
