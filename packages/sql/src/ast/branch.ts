/** Builds the selects that other syntax stands for. */
import type { Expression, FromItem, SelectBranch, SelectItem, SelectStatement } from './query.ts';
import type { Span } from './span.ts';

/** The clauses of a select after its items. */
export type Clauses = Omit<SelectBranch, 'distinct' | 'items' | 'start' | 'end'>;

/** Those of `select 1`. */
export const NO_CLAUSES: Clauses = {
  from: [],
  where: undefined,
  window: undefined,
  sliding: undefined,
  fill: undefined,
  groupBy: [],
  partitionBy: [],
  having: undefined,
  orderBy: [],
  slimit: undefined,
  limit: undefined,
};

/** `select * from source`. */
export function allFrom(source: FromItem): SelectBranch {
  const { start, end } = source;
  const expression: Expression = { kind: 'star', table: undefined, start, end };
  const items = [{ expression, alias: undefined, text: '*', start, end }];
  return { distinct: false, items, ...NO_CLAUSES, from: [source], start, end };
}

/** The `union all` of one select for each row. Its items have no `text`. */
export function selectOfRows(
  names: readonly string[],
  rows: readonly (readonly Expression[])[],
  { start, end }: Span,
): SelectStatement {
  const itemOf = (expression: Expression, i: number): SelectItem => ({
    expression,
    alias: names[i],
    text: '',
    start,
    end,
  });
  const branches = rows.map((row) => ({
    distinct: false,
    items: row.map(itemOf),
    ...NO_CLAUSES,
    start,
    end,
  }));
  return { kind: 'select', branches, start, end };
}
