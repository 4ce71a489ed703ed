import { invalidOperation } from '@tdnode/common';
import type { Call, Expression } from '@tdnode/sql';
import type { AddedRows, BindContext, FilledGroups, Site } from '../../bind/context.ts';
import { bindExpression } from '../../bind/expression.ts';
import { fieldsIn, readsOnly, type Expr, type Field } from '../../logical/expr.ts';
import type { AggregateNode, LogicalNode } from '../../logical/nodes.ts';
import { fieldsOf } from '../../logical/properties.ts';
import { bindCarried, outerValuesOf, type Carried, type CarriedSite } from './carried-values.ts';
import { GapFill, invalidGapFill } from './gap-fill.ts';
import { bindSeries, type Sequence } from './generate-series.ts';

/** Collects the calls of `generate_series` and of TimescaleDB's gap filling in one select. */
export class PostgresAddedRows implements AddedRows {
  #series: Sequence | undefined;
  /** Undefined again once it is in the plan. */
  #gaps: GapFill | undefined;
  readonly #carried: Carried[] = [];

  get isEmpty(): boolean {
    return (this.#series ?? this.#gaps ?? this.#carried[0]) === undefined;
  }

  bind(call: Call, site: Site, lift?: (expr: Expr) => Expr): Expr | undefined {
    const { name } = call;
    if ((call.distinct ?? call.filter ?? call.within ?? call.over) !== undefined) return undefined;
    if (name === 'time_bucket_gapfill') return this.#bindBucket(call, site);
    if (name !== 'generate_series' && name !== 'locf' && name !== 'interpolate') return undefined;
    if (lift === undefined)
      throw invalidOperation(
        'invalid expression',
        `${name} is not allowed here: select it in a subquery`,
      );
    const bind = (arg: Expression): Expr => lift(bindExpression(arg, site));
    if (name !== 'generate_series') return this.#bindCarried(call, bind, site.context);
    const args = call.args.map(bind);
    if ((this.#series ?? this.#gaps) !== undefined)
      throw invalidOperation(
        'invalid expression',
        'a select list takes one function that adds rows',
      );
    site.context.reuse.forbid();
    this.#series = bindSeries(args, site.context);
    return this.#series.field;
  }

  #bindBucket(call: Call, site: Site): Expr {
    site.context.reuse.forbid();
    const gaps = new GapFill(call, site);
    this.#gaps ??= gaps;
    if (gaps.bucket !== this.#gaps.bucket) throw invalidGapFill('is allowed once in a select');
    return gaps.bucket;
  }

  #bindCarried(call: Call, bind: CarriedSite['bind'], context: BindContext): Expr {
    if (this.#gaps === undefined) throw invalidGapFill(`is needed in group by for ${call.name}`);
    const carried = bindCarried(call, { bind, bucket: this.#gaps.bucket, context });
    this.#carried.push(carried);
    return carried.field;
  }

  fill(aggregate: AggregateNode, where: readonly Expr[]): FilledGroups | undefined {
    const gaps = this.#gaps;
    if (gaps === undefined) return undefined;
    const fields = new Set(fieldsOf(aggregate));
    const other = this.#carried.find(({ value }) => !readsOnly(value, fields));
    if (other !== undefined)
      throw invalidGapFill(`takes only aggregates and keys in ${other.name}`);
    const keys = new Set(gaps.keysBeside(aggregate));
    const varies = (field: Field): boolean =>
      (fields.has(field) && !keys.has(field)) || this.#carried.some((one) => one.field === field);
    const varying = this.#carried.find((one) => fieldsIn(outerValuesOf(one)).some(varies));
    if (varying !== undefined)
      throw invalidGapFill(`takes no aggregate or bucket in prev and next of ${varying.name}`);
    this.#gaps = undefined;
    return gaps.fill(aggregate, where, this.#carried);
  }

  finish(input: LogicalNode): LogicalNode {
    if (this.#gaps !== undefined) throw invalidGapFill('must be a key of group by');
    return this.#series === undefined ? input : { kind: 'sequence', input, ...this.#series };
  }
}
