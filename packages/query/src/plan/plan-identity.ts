/**
 * Determines which result columns identify a row and which are measured values. Alert rules turn
 * the former into labels.
 */
import type { SelectStatement } from '@tdnode/sql';
import { bindContext } from '../bind/query.ts';
import { DIALECTS } from '../dialect/dialects.ts';
import { fieldsIn, isVolatile, type Expr, type Named } from '../logical/expr.ts';
import { mapInputs, type AggregateNode, type LogicalNode } from '../logical/nodes.ts';
import { isText } from '../scalar/value-types.ts';
import type { PlanEnvironment } from '../types/metadata.ts';

/** One result column. */
export interface ColumnIdentity {
  readonly name: string;
  /** It is `tbname`, a tag, a group key, a string constant, or computed from nothing but these. */
  readonly identifies: boolean;
  /** Equal for columns that repeat each other. */
  readonly origin: number;
}

/** What is known of the fields of the nodes visited so far. */
interface Lineage {
  readonly identifying: Set<Expr>;
  /** The expression that a field only passes on. */
  readonly origins: Map<Expr, Expr>;
}

/**
 * One entry for each column of the select's result. Throws TaosError if the select cannot be bound.
 */
export function planIdentity(
  select: SelectStatement,
  environment: PlanEnvironment,
): ColumnIdentity[] {
  const query = bindContext(environment, DIALECTS).bindQuery(select);
  const lineage: Lineage = { identifying: new Set(), origins: new Map() };
  visit(query.node, lineage);
  return query.columns.map(({ name, field }) => ({
    name,
    identifies: lineage.identifying.has(field),
    origin: (lineage.origins.get(field) ?? field).id,
  }));
}

function visit(node: LogicalNode, lineage: Lineage): LogicalNode {
  const { identifying } = lineage;
  mapInputs(node, (input) => visit(input, lineage));
  if (node.kind === 'scan') {
    for (const [field, { kind }] of node.sources)
      if (kind === 'tag' || kind === 'tbname') identifying.add(field);
  } else if (node.kind === 'project') {
    derive(node.outputs, lineage);
  } else if (node.kind === 'aggregate') {
    derive([...node.keys, ...node.companions], lineage);
    if (!isUnionDistinct(node)) for (const { field } of node.keys) identifying.add(field);
  } else if (node.kind === 'set') {
    for (const [i, field] of node.fields.entries())
      if (node.inputs.every(({ columns }) => identifies(columns[i]!, lineage)))
        identifying.add(field);
  }
  return node;
}

function derive(outputs: readonly Named[], lineage: Lineage): void {
  for (const { field, expr } of outputs) {
    if (identifies(expr, lineage)) lineage.identifying.add(field);
    lineage.origins.set(field, lineage.origins.get(expr) ?? expr);
  }
}

function identifies(expr: Expr, { identifying }: Lineage): boolean {
  if (isVolatile(expr)) return false;
  const fields = fieldsIn([expr]);
  return fields.length === 0 ? isText(expr) : fields.every((field) => identifying.has(field));
}

/** `union` removes duplicates by grouping on every column, which does not make keys of values. */
function isUnionDistinct({ input, keys, calls }: AggregateNode): boolean {
  return input.kind === 'set' && calls.length === 0 && keys.length === input.fields.length;
}
