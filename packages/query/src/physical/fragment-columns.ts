/** How a fragment reads the values of expressions: as stored columns, tags, or columns that it computes. */
import type { GroupKey, Program, RowOutput, ScanColumn, Step, TagOutput } from '@tdnode/contracts';
import { canFail, type Expr, type Exprs } from '../logical/expr.ts';
import type { Source } from '../logical/nodes.ts';
import { isPerTable } from '../logical/properties.ts';

/** The columns of one fragment's scan: each once, numbered in the order in which they are first needed. */
export class FragmentColumns {
  readonly list: ScanColumn[];
  readonly sources: ReadonlyMap<Expr, Source>;
  readonly exprs: Exprs;
  readonly #positions = new Map<Expr, number>();

  /** `known` lists the columns that the scan already has. */
  constructor(sources: ReadonlyMap<Expr, Source>, exprs: Exprs, known: readonly ScanColumn[] = []) {
    this.sources = sources;
    this.exprs = exprs;
    this.list = [...known];
  }

  /** The position of a column with the expression's value in each row. */
  index(expr: Expr): number {
    return this.#positions.getOrInsertComputed(expr, () => this.#add(expr));
  }

  program(expr: Expr): Program {
    return this.exprs.program(expr, (part): Step | undefined => {
      const source = this.sources.get(part);
      if (source === undefined) return undefined;
      return 'colId' in source
        ? { kind: source.kind, colId: source.colId, type: part.type }
        : { kind: source.kind };
    });
  }

  /** An output that is the same for all rows of a table. */
  tagOutput(expr: Expr): TagOutput {
    const { type } = expr;
    if (expr.kind === 'constant') return { kind: 'constant', value: expr.value, type };
    return this.#tag(expr) ?? { kind: 'computed', program: this.program(expr), type };
  }

  rowOutput(expr: Expr): RowOutput {
    const kind = this.sources.get(expr)?.kind;
    if (kind === 'time') return { kind };
    // A value per table is computed even if none of its rows pass.
    return kind !== 'column' && isPerTable(this, expr) && !canFail(expr)
      ? this.tagOutput(expr)
      : { kind: 'column', index: this.index(expr) };
  }

  groupKey(expr: Expr): GroupKey {
    return this.#tag(expr) ?? { kind: 'column', index: this.index(expr), type: expr.type };
  }

  #tag(expr: Expr): Extract<GroupKey, { kind: 'tag' | 'tbname' }> | undefined {
    const source = this.sources.get(expr);
    if (source?.kind === 'tag') return { kind: 'tag', colId: source.colId, type: expr.type };
    return source?.kind === 'tbname' ? { kind: 'tbname' } : undefined;
  }

  #add(expr: Expr): number {
    const source = this.sources.get(expr);
    if (source?.kind === 'column') {
      const { colId } = source;
      const known = this.list.findIndex((column) => column.colId === colId);
      return known >= 0 ? known : this.list.push({ colId, type: expr.type }) - 1;
    }
    return (
      this.list.push({
        colId: -1 - this.list.length,
        type: expr.type,
        program: this.program(expr),
      }) - 1
    );
  }
}
