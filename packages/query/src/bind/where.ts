/**
 * The where clause. In a subquery, the conditions that use columns of the enclosing select are set
 * apart for its join.
 */
import type { Expression } from '@tdnode/sql';
import { fieldsIn } from '../logical/expr.ts';
import type { Expr } from '../logical/expr.ts';
import type { Site } from './context.ts';
import { bindConjuncts } from './expression.ts';
import type { Scope } from './scope.ts';

export interface BoundWhere {
  readonly conditions: readonly Expr[];
  readonly correlated: readonly Expr[];
  /**
   * The correlated conditions as equalities between an inner and an outer value. Undefined if any
   * has another form.
   */
  readonly equalities: readonly { readonly own: Expr; readonly outer: Expr }[] | undefined;
}

export function bindWhere(
  where: Expression | undefined,
  rows: Site,
  outer: Scope | undefined,
): BoundWhere {
  const outerFields = new Set<Expr>();
  const site: Site = {
    context: rows.context,
    scope: rows.scope,
    reason: 'illegal column name',
    special: (part) => {
      if (part.kind !== 'column') return rows.special(part);
      const column = outer === undefined || rows.scope.has(part) ? undefined : outer.find(part);
      if (column !== undefined) for (const field of fieldsIn([column.expr])) outerFields.add(field);
      return column?.expr;
    },
  };
  const all = bindConjuncts(where, site, 'where');
  if (outerFields.size === 0) return { conditions: all, correlated: [], equalities: [] };
  const usesOuter = (expr: Expr): boolean =>
    fieldsIn([expr]).some((field) => outerFields.has(field));
  const usesOwn = (expr: Expr): boolean =>
    fieldsIn([expr]).some((field) => !outerFields.has(field));
  const correlated = all.filter(usesOuter);
  const equalities = correlated.flatMap((condition) => {
    const sides = condition.kind === 'call' && condition.name === '=' ? condition.args : [];
    const [own, other] = [
      sides.find((side) => !usesOuter(side)),
      sides.find((side) => usesOuter(side) && !usesOwn(side)),
    ];
    return own === undefined || other === undefined ? [] : [{ own, outer: other }];
  });
  return {
    conditions: all.filter((one) => !usesOuter(one)),
    correlated,
    equalities: equalities.length === correlated.length ? equalities : undefined,
  };
}
