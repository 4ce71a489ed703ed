/** What the names in a select mean. A scope has one member for each item of the `from` clause. */
import { ErrorCode3, SCHEMALESS_TIME, invalidOperation } from '@tdnode/common';
import {
  printName,
  someExpression,
  type SelectItem,
  type ColumnReference,
  type Expression,
  type Span,
} from '@tdnode/sql';
import type { Expr } from '../logical/expr.ts';
import type { Source } from '../logical/nodes.ts';
import type { PlanTable } from '../types/metadata.ts';

/** A column as a select sees it. The `time` of a subquery is its first timestamp column. */
export interface ScopeColumn {
  readonly name: string;
  readonly expr: Expr;
  readonly role: Source['kind'];
}

/** The names of one item of the `from` clause. */
export interface ScopeMember {
  /** The alias or table name that qualifies its columns. */
  readonly qualifier: string | undefined;
  /** The database of a table without an alias, which may precede the qualifier. */
  readonly db?: string | undefined;
  readonly names: ReadonlyMap<string, ScopeColumn>;
  /** What `*` stands for, in order. */
  readonly star: readonly ScopeColumn[];
  /** In a join, for `count(member.*)`: NULL exactly where an outer join has found no row of it. */
  readonly presence?: Expr;
}

/** One name of `join … using`: its column on each side, and the column that stands for both. */
export interface UsingColumn {
  readonly left: ScopeColumn;
  readonly right: ScopeColumn;
  readonly merged: ScopeColumn;
}

/** What the joins of a scope have merged, and what `*` then stands for. */
interface Merges {
  readonly merged: readonly ScopeColumn[];
  readonly star: readonly ScopeColumn[];
}

/**
 * The prefix of pinned names. It cannot collide, since no name in SQL text starts with a control
 * character.
 */
const PINNED = '\0';

/** The names that one select can use. */
export class Scope {
  readonly members: readonly ScopeMember[];
  /** The stored table, if it is the only item of the `from` clause. */
  readonly table: PlanTable | undefined;
  /** Of a subquery: the names of the enclosing select, which `find` and `resolve` do not search. */
  outer: Scope | undefined;
  /**
   * The scopes of all enclosing selects. They only serve to explain why an outer name cannot be
   * used.
   */
  enclosing: readonly Scope[] = [];
  /**
   * The columns that `join … using` has merged. They hide the members' columns of the same name,
   * unless those are qualified.
   */
  readonly #merged: readonly ScopeColumn[];
  readonly #mergedStar: readonly ScopeColumn[] | undefined;
  readonly #pinned: ScopeColumn[] = [];
  #time: ScopeColumn | undefined;
  #isTimeNameTaken = false;

  constructor(members: readonly ScopeMember[], table?: PlanTable, merges?: Merges) {
    this.members = members;
    this.table = table;
    this.#merged = merges?.merged ?? [];
    this.#mergedStar = merges?.star;
    if (table !== undefined) this.#time = this.times[0];
  }

  /**
   * The names of both sides of a join. In `*`, the columns of `using` come once, and before the others
   * of `operand`: the part of the left side that follows its last comma.
   */
  static ofJoin(left: Scope, right: Scope, using: readonly UsingColumn[], operand = left): Scope {
    const members = [...left.members, ...right.members];
    if (using.length + left.#merged.length + right.#merged.length === 0) return new Scope(members);
    const own = using.map(({ merged }) => merged);
    const replaced = new Set(using.flatMap((one) => [one.left, one.right]));
    const isKept = (column: ScopeColumn): boolean => !replaced.has(column);
    const starOf = (scope: Scope): readonly ScopeColumn[] => scope.star(undefined) ?? [];
    const beforeComma = Math.max(0, starOf(left).length - starOf(operand).length);
    const before = starOf(left).slice(0, beforeComma);
    const after = [...starOf(left).slice(beforeComma), ...starOf(right)];
    return new Scope(members, undefined, {
      merged: [...own, ...[...left.#merged, ...right.#merged].filter(isKept)],
      star: [...before.filter(isKept), ...own, ...after.filter(isKept)],
    });
  }

  get isSupertable(): boolean {
    return this.table?.kind === 'stable';
  }

  /** The time column of each member that has one. */
  get times(): ScopeColumn[] {
    return this.members.flatMap(({ names }) => names.get('_c0') ?? []);
  }

  /**
   * The time column used by windows and time-series functions. Unless the scope is that of one
   * stored table, `useTime` sets it.
   */
  get time(): ScopeColumn | undefined {
    return this.#time;
  }

  useTime(expr: Expr | undefined): void {
    const columns = [...this.#merged, ...this.members.flatMap(({ star }) => star)];
    const name = columns.find((column) => column.expr === expr)?.name ?? 'ts';
    this.#time = expr && { name, expr, role: 'time' };
  }

  /** The name of a column that is one of these expressions, for messages. */
  nameOf(exprs: readonly Expr[]): string {
    for (const { qualifier, star } of this.members) {
      const column = star.find(({ expr }) => exprs.includes(expr));
      if (column !== undefined)
        return (qualifier === undefined ? '' : `${qualifier}.`) + column.name;
    }
    return 'the time';
  }

  /**
   * The column that the expression names. Undefined if it is not a name, or is unknown or
   * ambiguous.
   */
  find(expression: Expression | undefined): ScopeColumn | undefined {
    if (expression?.kind !== 'column') return undefined;
    const found = this.#matches(expression);
    return found.length === 1 ? found[0] : undefined;
  }

  /** Whether at least one member has the name. */
  has(reference: ColumnReference): boolean {
    return this.#matches(reference).length > 0;
  }

  /** False if a name begins with `db.table`, and that is not a member. */
  hasDatabaseOf({ db, table }: Pick<ColumnReference, 'db' | 'table'>): boolean {
    return db === undefined || this.members.some((one) => one.db === db && one.qualifier === table);
  }

  /** Resolves a reference. Throws with `reason` if it is unknown or ambiguous. */
  resolve(reference: ColumnReference, reason: string): ScopeColumn {
    const found = this.#matches(reference);
    if (found.length === 1) return found[0]!;
    const { table, name } = reference;
    if (found.length > 1)
      throw invalidOperation(
        reason,
        `several tables have a column ${name}: write table.${name}`,
        reference.start,
      ).withCode3(ErrorCode3.PAR_AMBIGUOUS_COLUMN);
    if (table !== undefined && this.enclosing.some((scope) => scope.has(reference)))
      throw invalidOperation(
        reason,
        `a subquery can use the outer column ${table}.${name} in its where and its select list, but not in an aggregate, a union or a further subquery`,
        reference.start,
      );
    if (!this.hasDatabaseOf(reference))
      throw invalidOperation(reason, `${reference.db}.${table} is not in the from clause`);
    if (table !== undefined && this.star(table) === undefined)
      throw invalidOperation(reason, `${table} is not in the from clause`, reference.start);
    if (this.members.length === 0)
      throw invalidOperation(
        'invalid expression in select clause',
        `columns require a from clause: select ${name} from ...`,
      );
    const owner =
      table ?? this.table?.name ?? (this.members.length > 1 ? 'the join' : 'the subquery');
    const detail = `${owner} has no column ${name}${this.#hintOfCase(name)}`;
    throw invalidOperation(reason, detail, reference.start).withCode3(
      ErrorCode3.PAR_INVALID_COLUMN,
    );
  }

  /** `_ts` stands for a time column `ts`, unless the select list defines an alias `_ts` in other terms. */
  noteAliases(items: readonly SelectItem[]): void {
    const isUse = (part: Expression): boolean =>
      part.kind === 'column' && part.name === SCHEMALESS_TIME;
    this.#isTimeNameTaken = items.some(
      ({ alias, expression }) => alias === SCHEMALESS_TIME && !someExpression(expression, isUse),
    );
  }

  /** Returns a reference to this column that no other column or alias can shadow. */
  pin(column: ScopeColumn, { start, end }: Span): ColumnReference {
    const name = PINNED + String(this.#pinned.push(column) - 1);
    return { kind: 'column', table: undefined, name, start, end };
  }

  /** What `*` or `q.*` stands for: columns, then the tags of a supertable. Undefined if `q` is unknown. */
  star(qualifier: string | undefined): readonly ScopeColumn[] | undefined {
    const members = this.members.filter(
      (member) => qualifier === undefined || member.qualifier === qualifier,
    );
    if (members.length === 0) return undefined;
    const merged = qualifier === undefined ? this.#mergedStar : undefined;
    return merged ?? members.flatMap(({ star }) => star);
  }

  /** An error hint for a column name that was written as a string literal. */
  quotedName(expression: Expression): string | undefined {
    if (expression.kind !== 'string' || expression.isValue) return undefined;
    const { value, start, end } = expression;
    for (const name of [value, value.toLowerCase()]) {
      if (
        !name.startsWith(PINNED) &&
        this.has({ kind: 'column', table: undefined, name, start, end })
      )
        return `'${value}' in quotes is a string; write the column as ${printName(name)}`;
    }
    return undefined;
  }

  /** Names the column that differs only in case, if there is one. */
  #hintOfCase(name: string): string {
    const folded = name.toLowerCase();
    const names = this.members.flatMap((member) => [...member.names.keys()]);
    const other = names.find((one) => one !== name && one.toLowerCase() === folded);
    return other === undefined ? '' : `, but one that is written ${printName(other)}`;
  }

  #matches(reference: ColumnReference): ScopeColumn[] {
    const { table, name } = reference;
    if (!this.hasDatabaseOf(reference)) return [];
    const pinned = name.startsWith(PINNED) ? this.#pinned[Number(name.slice(1))] : undefined;
    if (pinned !== undefined) return [pinned];
    if (table === undefined && this.#merged.length > 0) {
      const merged = this.#merged.filter((one) => one.name === name);
      if (merged.length > 0) return merged;
    }
    const found: ScopeColumn[] = [];
    for (const { qualifier, names } of this.members) {
      const column = table === undefined || table === qualifier ? names.get(name) : undefined;
      if (column !== undefined) found.push(column);
    }
    if (found.length > 0 || name !== SCHEMALESS_TIME || this.#isTimeNameTaken) return found;
    return this.#matches({ ...reference, name: 'ts' }).filter(({ role }) => role === 'time');
  }
}

/** Whether the column is a tag or the table's name. */
export function isTagOrName(column: ScopeColumn | undefined): boolean {
  return column?.role === 'tag' || column?.role === 'tbname';
}

/** Whether the expression is a reference that `Scope.pin` made. */
export function isPinned(expression: Expression): boolean {
  return expression.kind === 'column' && expression.name.startsWith(PINNED);
}
