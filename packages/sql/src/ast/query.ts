/**
 * The syntax tree of queries and their expressions, which contain each other. Nodes are plain
 * readonly unions with `kind`. Names are in catalog form, and other strings as written. An optional
 * property is absent unless its syntax is used.
 */
import type { PostgresTypeName, Precision, SqlDialect } from '@tdnode/common';
import type { Span } from './span.ts';

/** One or more selects joined by set operators. Common table expressions are already inlined as subqueries. */
export interface SelectStatement extends Span {
  readonly kind: 'select';
  readonly branches: readonly SelectBranch[];
  /**
   * The operator before each branch but the first; absent if all are `union all`. `intersect` binds
   * more tightly than the others.
   */
  readonly operators?: readonly SetOperator[];
  /** The clauses after a parenthesized last branch. */
  readonly tail?: Pick<SelectBranch, 'orderBy' | 'limit'>;
  /**
   * Set by `ParseCache` or `TreeShapes`: the same object for all selects that differ only in literals of their
   * where clause and in the trailing digits of their table's name. Such a select reads one table
   * and has no subquery.
   */
  readonly shape?: object;
  /** The precision of its times if it reads no stored table. Default: milliseconds. */
  readonly precision?: Precision | undefined;
  /** Its reader knows logical types. Otherwise the result has only storage types. */
  readonly keepsLogicalTypes?: true | undefined;
  /** An insert stores its rows, so integers that are otherwise shown as DOUBLE keep their digits. */
  readonly isInserted?: true;
  /** Set by `expandViews` on every select that is part of a view. */
  readonly view?: ViewSettings;
}

/** A view's qualified name, and the settings of the session that created it. */
export interface ViewSettings {
  readonly name: string;
  readonly dialect: SqlDialect;
  readonly timezone: string;
  /** False while the view is being created. */
  readonly isStored: boolean;
}

/** `union`, `except` or `intersect`; `all` keeps duplicates. */
export interface SetOperator {
  readonly name: 'union' | 'except' | 'intersect';
  readonly all: boolean;
}

/** One select of a union, clause by clause. */
export interface SelectBranch extends Span {
  readonly distinct: boolean;
  readonly items: readonly SelectItem[];
  /** Empty for selects such as `select server_version()`. */
  readonly from: readonly FromItem[];
  readonly where: Expression | undefined;
  readonly window: WindowClause | undefined;
  readonly sliding: WindowDuration | undefined;
  readonly fill: FillClause | undefined;
  readonly groupBy: readonly Expression[];
  /** Groups whose keys are not added to the result; not in 2.1.2. */
  readonly partitionBy: readonly Expression[];
  /** The alias of each of them, if any has one. Only a stream's `tags` and `subtable` refer to it. */
  readonly partitionAliases?: readonly (string | undefined)[];
  readonly having: Expression | undefined;
  readonly orderBy: readonly OrderItem[];
  readonly slimit: LimitClause | undefined;
  readonly limit: LimitClause | undefined;
  /** `distinct on (…)`: the first row for each value of these. */
  readonly distinctOn?: readonly Expression[];
  /** `select tags …`: one row per table. */
  readonly tagsOnly?: true;
  /** It has the hint `skip_tsma()`. */
  readonly skipsRollups?: true;
  /** `range(from, to)`: the times at which `interp` is evaluated, `every` apart. */
  readonly range?: readonly Expression[];
  readonly every?: DurationLiteral;
  /** `window w as (…)`. */
  readonly namedWindows?: readonly NamedWindow[];
  /** A filter that is applied after window functions. */
  readonly qualify?: Expression;
  /**
   * The branch is in parentheses, so its `order by` and `limit` are not those of the whole union.
   */
  readonly enclosed?: true;
  /** `source pivot (…)` is a subquery `select * from source` with this clause and no other. */
  readonly pivot?: PivotClause;
}

/** `pivot (aggregates for lists group by keys)`. */
export interface PivotClause {
  readonly aggregates: readonly PivotItem[];
  readonly lists: readonly PivotList[];
  /** Empty: all columns that the clause does not mention. */
  readonly keys: readonly PivotItem[];
}

/** `subject in (values)`, or `subject in (query)`. */
export interface PivotList {
  readonly subject: Expression;
  readonly values: readonly PivotItem[];
  readonly query?: Subquery;
}

/** An aggregate, value or key of a pivot. */
export type PivotItem = Pick<SelectItem, 'expression' | 'alias'>;

/** One entry of the `window` clause. */
export interface NamedWindow {
  readonly name: string;
  readonly over: Over;
}

/** One item between `select` and `from`. */
export interface SelectItem extends Span {
  readonly expression: Expression;
  /** In the case that TDengine prints as the column name. */
  readonly alias: string | undefined;
  /** The expression's source text, lower-cased. It only names a column that has no alias. */
  readonly text: string;
}

/** One item of the `from` clause. */
export type FromItem = FromTable | FromSelect;

/** A table or supertable, with its alias. */
export interface FromTable extends Span {
  readonly kind: 'table';
  readonly db: string | undefined;
  readonly name: string;
  readonly alias: string | undefined;
  readonly join?: JoinClause;
  /**
   * Set for a table inside a view that is read through a grant on the view. The rights of these
   * logins on the table are checked in place of the session's.
   */
  readonly readers?: readonly string[];
}

/** A nested select, with its alias. */
export interface FromSelect extends Span {
  readonly kind: 'subquery';
  readonly select: SelectStatement;
  readonly alias: string | undefined;
  /** For a view without an alias, the database that may qualify its columns. */
  readonly db?: string;
  /** New names for its first columns. */
  readonly columns?: readonly string[];
  /** `lateral`: it may use the columns of the items before it. */
  readonly isLateral?: true;
  readonly join?: JoinClause;
}

/** How an item is joined to all that precedes it; after a comma there is no such clause. */
export interface JoinClause {
  readonly side: 'inner' | 'left' | 'right' | 'full' | 'cross';
  readonly mode: 'semi' | 'anti' | 'asof' | 'window' | undefined;
  readonly on: Expression | undefined;
  readonly using: readonly string[];
  /** `window_offset(from, to)`: durations, possibly signed. */
  readonly offsets: readonly Expression[];
  /** In `join (b join c)`: the number of items in the parentheses, of which this clause's is the first. */
  readonly sources?: number;
  /** `jlimit`: the most matches of one row. */
  readonly limit: number | undefined;
}

/** The clause that cuts rows into windows. */
export type WindowClause = IntervalWindow | SessionWindow | StateWindow | EventWindow | CountWindow;

/** `interval(width, offset)` with its `sliding`. */
export interface IntervalWindow extends Span {
  readonly kind: 'interval';
  readonly width: WindowDuration;
  readonly offset: WindowDuration | undefined;
  /** `interval(6h, local)`: the windows follow the local clock, as days do. */
  readonly isLocal?: true;
  /** `auto` in place of the offset: a window starts at the query's lower time bound. */
  readonly isAuto?: true;
}

/** `session(column, gap)`. */
export interface SessionWindow extends Span {
  readonly kind: 'session';
  readonly column: ColumnReference;
  readonly gap: WindowDuration;
}

/** `state_window(expression)`. */
export interface StateWindow extends Span {
  readonly kind: 'state';
  readonly state: Expression;
  /** `true_for`: shorter windows are left out. */
  readonly trueFor?: DurationLiteral;
}

/** `event_window start with condition end with condition`. */
export interface EventWindow extends Span {
  readonly kind: 'event';
  readonly opens: Expression;
  readonly closes: Expression;
  /** `true_for`: shorter windows are left out. */
  readonly trueFor?: DurationLiteral;
}

/** `count_window(rows, step)`. */
export interface CountWindow extends Span {
  readonly kind: 'count';
  readonly rows: number;
  readonly step: number;
}

/** `fill(mode, values…)`. */
export interface FillClause extends Span {
  readonly mode: string;
  readonly values: readonly Expression[];
}

/** One item of `order by`. */
export interface OrderItem extends Span {
  readonly expression: Expression;
  readonly descending: boolean;
  readonly nulls?: 'first' | 'last';
}

/** `limit … offset …`, and `slimit … soffset …`. */
export interface LimitClause extends Span {
  readonly limit: number;
  readonly offset: number;
}

/** Any expression. */
export type Expression =
  | NumberLiteral
  | StringLiteral
  | BoolLiteral
  | NullLiteral
  | DurationLiteral
  | NowLiteral
  | ParameterReference
  | ColumnReference
  | Star
  | Call
  | Unary
  | Binary
  | Between
  | InList
  | IsNull
  | Cast
  | Case
  | Subquery
  | InSubquery;

/** `12`, `1.5e3`, `0x1F`: `text` as written, without sign. */
export interface NumberLiteral extends Span {
  readonly kind: 'number';
  readonly form: 'integer' | 'float' | 'hex' | 'binary';
  readonly text: string;
  /** It is a parameter, so its type must not depend on its value. */
  readonly isBound?: true;
  /** That type, if a PostgreSQL client has sent it. */
  readonly sentAs?: PostgresTypeName | undefined;
}

/** `'…'` or `"…"`. `value` has doubled quotes and escapes resolved as in TDengine. */
export interface StringLiteral extends Span {
  readonly kind: 'string';
  readonly value: string;
  /** It cannot be a column's name in the wrong quotes. */
  readonly isValue?: true;
  /** Compared with `tbname` in dialect 2, it does not also match its lowercase form. */
  readonly isExactName?: true;
  /** A parameter without a type. Among the alternatives of `case` or `coalesce`, it gets theirs. */
  readonly isUntyped?: true;
}

/** `true` or `false`. */
export interface BoolLiteral extends Span {
  readonly kind: 'bool';
  readonly value: boolean;
}

/** `null`. */
export interface NullLiteral extends Span {
  readonly kind: 'null';
}

/** `10s`, `1n`: amount and unit. */
export interface DurationLiteral extends Span {
  readonly kind: 'duration';
  readonly amount: number;
  readonly unit: DurationUnit;
  /** Minutes, written as `6M`, by which other programs mean months. */
  readonly isCapitalM?: true;
}
/** Units of a duration, smallest first; `n` months and `y` years have no fixed length. */
export type DurationUnit = 'b' | 'u' | 'a' | 's' | 'm' | 'h' | 'd' | 'w' | 'n' | 'y';

/** A duration in the clause of a time window. Without a unit, it counts the database's ticks. */
export interface WindowDuration extends Omit<DurationLiteral, 'unit'> {
  readonly unit: DurationUnit | '';
}

/** `now`: the time at which the statement began. */
export interface NowLiteral extends Span {
  readonly kind: 'now';
}

/** `$1`, or a literal that varies between the selects of a shape. A statement runs with values in their places. */
export interface ParameterReference extends Span {
  readonly kind: 'parameter';
  /** From 0. */
  readonly index: number;
  /** The parameter is an array, and the node stands for any of its items. */
  readonly isItem?: true;
}

/** `a`, `t.a`, `db.t.a`, `_c0`, `tbname`: qualifier and name. */
export interface ColumnReference extends Span {
  readonly kind: 'column';
  readonly db?: string;
  readonly table: string | undefined;
  readonly name: string;
  /** A key such as `order by 2`. In quotes, a number is a column's name. */
  readonly isPosition?: true;
}

/** `*`, `t.*` or `db.t.*`. */
export interface Star extends Span {
  readonly kind: 'star';
  readonly db?: string;
  readonly table: string | undefined;
}

/** `f(x, …)`: name lower-cased; `f()` has no arguments. */
export interface Call extends Span {
  readonly kind: 'call';
  readonly name: string;
  readonly args: readonly Expression[];
  /** By argument, the names in `cols(max(v), ts as peak)`. */
  readonly aliases?: readonly (string | undefined)[];
  /** By argument, the names in `time_bucket(1d, ts, origin => t)`. Other named arguments become positional. */
  readonly argumentNames?: readonly (string | undefined)[];
  /** `f(distinct x)`. */
  readonly distinct?: true;
  /** `f(x ignore nulls)`. */
  readonly ignoresNulls?: true;
  /** `filter (where …)`. */
  readonly filter?: Expression;
  /** `within group (order by …)`, or `order by` after the arguments. */
  readonly within?: readonly OrderItem[];
  readonly over?: Over;
}

/** `over (name partition by … order by … frame)`. */
export interface Over {
  /** An entry of the `window` clause that it builds on. */
  readonly base: string | undefined;
  readonly partitionBy: readonly Expression[];
  readonly orderBy: readonly OrderItem[];
  readonly frame: Frame | undefined;
}

/** `rows between … and …`, or `range between … and …`. */
export interface Frame {
  readonly unit: 'rows' | 'range';
  readonly from: FrameBound;
  readonly to: FrameBound;
}

/** One end of a frame. */
export interface FrameBound {
  readonly side: 'preceding' | 'current' | 'following';
  /** Undefined: `unbounded`, or the current row. */
  readonly offset: NumberLiteral | DurationLiteral | undefined;
}

/** `(select …)` as a value, and `exists (select …)`. */
export interface Subquery extends Span {
  readonly kind: 'subquery' | 'exists';
  readonly select: SelectStatement;
}

/** `operand op any (select …)`; `in` is `= any`. */
export interface InSubquery extends Span {
  readonly kind: 'inSubquery';
  readonly op: Comparison;
  readonly operand: Expression;
  readonly select: SelectStatement;
}

/** A sign, `~` or `not` before an operand. */
export interface Unary extends Span {
  readonly kind: 'unary';
  readonly op: '-' | '+' | '~' | 'not';
  readonly operand: Expression;
}

/** Operators that compare two values. */
export type Comparison = '=' | '<>' | '<' | '<=' | '>' | '>=';

/** Operators between two operands. */
export type BinaryOperator =
  | '+'
  | '-'
  | '*'
  | '/'
  | '%'
  | Comparison
  | 'and'
  | 'or'
  | 'like'
  | 'ilike'
  | 'match'
  | 'nmatch'
  | 'contains'
  | 'is distinct from'
  | '||'
  | '&'
  | '|'
  | '^'
  | '<<'
  | '>>'
  | '->';

/** `left op right`. */
export interface Binary extends Span {
  readonly kind: 'binary';
  readonly op: BinaryOperator;
  readonly left: Expression;
  readonly right: Expression;
  /** For `like` and `ilike`: the character after which a wildcard stands for itself. */
  readonly escape?: string;
  /** For `like`: `_` matches one byte of a BINARY value. Only the rewrites of dialect 2 set it. */
  readonly isBytewise?: true;
}

/** `operand between low and high`, both included. */
export interface Between extends Span {
  readonly kind: 'between';
  readonly operand: Expression;
  readonly low: Expression;
  readonly high: Expression;
}

/** `operand in (…)`. */
export interface InList extends Span {
  readonly kind: 'in';
  readonly operand: Expression;
  readonly items: readonly Expression[];
}

/** `operand is null`, or `is not null`. */
export interface IsNull extends Span {
  readonly kind: 'isNull';
  readonly operand: Expression;
  readonly negated: boolean;
}

/**
 * `cast(operand as type)`, `cast(operand as type(length))`. The type is lower-cased, followed by
 * ` unsigned` if written.
 */
export interface Cast extends Span {
  readonly kind: 'cast';
  /** Written as `try_cast`. */
  readonly isTry?: true;
  /** The column or tag in which a stream stores the result. A value that does not fit it is an error. */
  readonly storedIn?: string;
  /** It spells a parameter of this type, such as `date`, which is more exact than `type`. */
  readonly sentAs?: PostgresTypeName | undefined;
  readonly operand: Expression;
  readonly type: string;
  readonly length: number | undefined;
}

/** `case when a then x … else z end`, or `case subject when a then x … end`. */
export interface Case extends Span {
  readonly kind: 'case';
  /** The value that each `when` is compared with; undefined if they are conditions. */
  readonly subject: Expression | undefined;
  readonly branches: readonly CaseBranch[];
  readonly otherwise: Expression | undefined;
}

/** `when condition then result`. */
export interface CaseBranch {
  readonly when: Expression;
  readonly result: Expression;
}
