import { ErrorCode, TaosError, assert, invalidOperation } from '@tdnode/common';
import type { FromSelect, FromTable, SelectStatement, ViewSettings } from '../ast/query.ts';
import type { Span } from '../ast/span.ts';
import type { CreateView } from '../ast/view.ts';
import { printTableName } from '../printer/name.ts';
import { parseStored, type StoredText } from './parse-stored.ts';

/** What decides the meaning of a view. */
export interface ViewText extends StoredText {
  readonly timezone: string;
  /** It is checked before it is stored. */
  readonly isNew?: boolean;
}

/** Undefined if the name is not that of a view. */
export type FindView = (db: string, name: string) => ViewText | undefined;

const MAX_VIEW_DEPTH = 16;
/** Planning is recursive. An operator is one level, and a select with its lists about ten. */
const MAX_DEPTH = 640;
const SELECT_DEPTH = 6;
/** Views are written out at each use, so a chain of them could grow exponentially. */
const MAX_NODES = 100_000;
/** Text counts too, because it is parsed even if it yields few nodes. */
const CHARACTERS_PER_NODE = 8;

/** One use of a view. */
interface ViewUse {
  readonly settings: ViewSettings;
  readonly db: string | undefined;
  /** The names of the views that lead to it, and its own. */
  readonly path: readonly string[];
  /** Where the reader's statement names the outermost view. Errors point there. */
  readonly span: Span;
}

/** A copied node or list whose parts are still the original's. */
interface Pending {
  readonly copy: Record<string, unknown>;
  readonly use: ViewUse | undefined;
  readonly depth: number;
}

/**
 * Returns a copy of the select in which each view is a subquery. Within a view, every table has its
 * database and every select the view's settings. Throws TaosError for a cycle or too large a result.
 */
export function expandViews(
  select: SelectStatement,
  sessionDb: string | undefined,
  find: FindView,
): SelectStatement {
  // With a subquery, it is no longer what the plan cache knows by that shape.
  const { shape: _shape, ...root } = select;
  const pending: Pending[] = [{ copy: root, use: undefined, depth: 0 }];
  let nodes = 0;
  const copyOf = (node: object, use: ViewUse | undefined, depth: number): object => {
    if (use !== undefined) checkSize(use, ++nodes, depth);
    let own: object | undefined;
    if (isTable(node)) {
      const db = use === undefined ? (node.db ?? sessionDb ?? '') : databaseOf(node, use);
      const view = find(db, node.name);
      if (view !== undefined) {
        nodes += view.sql.length / CHARACTERS_PER_NODE;
        const { select: inner, columns } = parseView(view);
        const { name, alias = name, join } = node;
        const next = useOf(view, { ...node, db }, use);
        return {
          kind: 'subquery',
          select: copyOf(inner, next, depth) as SelectStatement,
          alias,
          ...(node.alias === undefined && { db }),
          ...(columns && { columns }),
          ...(join && { join: copyOf(join, use, depth) as typeof join }),
          ...next.span,
        } satisfies FromSelect;
      }
      own = use && { db };
    }
    const isSelect = 'branches' in node && 'kind' in node && node.kind === 'select';
    if (isSelect) own = use && { view: use.settings };
    const copy: object = Array.isArray(node)
      ? node.slice()
      : { ...node, ...own, ...(use && 'start' in node && movedSpan(node as Span, use)) };
    pending.push({
      copy: copy as Pending['copy'],
      use,
      depth: depth + (isSelect ? SELECT_DEPTH : 1),
    });
    return copy;
  };
  // A loop, because a chain of operators can be thousands of nodes deep.
  for (const { copy, use, depth } of pending)
    for (const [key, part] of Object.entries(copy))
      if (typeof part === 'object' && part !== null) copy[key] = copyOf(part, use, depth);
  return root;
}

/** The statement that a view keeps. */
export function parseView(view: StoredText): CreateView {
  const statement = parseStored(view);
  assert(statement.kind === 'createView', 'a view keeps the statement that created it');
  return statement;
}

/** The length stays, because it tells `order by 1` from a quoted name. */
function movedSpan({ start, end }: Span, { span }: ViewUse): Span {
  return { start: span.start, end: span.start + end - start };
}

function isTable(node: object): node is FromTable {
  return 'kind' in node && node.kind === 'table';
}

function databaseOf({ db, name }: FromTable, use: ViewUse): string {
  const own = db ?? use.db ?? '';
  if (own !== '') return own;
  throw new TaosError(ErrorCode.TSC_DB_NOT_SELECTED, undefined, {
    detail: `view ${use.settings.name} has no database for ${name}: run use <database>, or write db.${name}`,
  });
}

function useOf(
  { sessionDb, dialect, timezone, isNew = false }: ViewText,
  table: FromTable,
  outer: ViewUse | undefined,
): ViewUse {
  const name = printTableName(table);
  const path = [...(outer?.path ?? []), name];
  if (outer?.path.includes(name) === true)
    throw invalidOperation('view reads itself', path.join(' reads '));
  const span = outer?.span ?? { start: table.start, end: table.end };
  return { settings: { name, dialect, timezone, isStored: !isNew }, db: sessionDb, path, span };
}

function checkSize({ path }: ViewUse, nodes: number, depth: number): void {
  if (path.length > MAX_VIEW_DEPTH || depth > MAX_DEPTH)
    throw invalidOperation(
      'too many nested views',
      `${path[0]} exceeds ${MAX_VIEW_DEPTH} levels of views, or ${MAX_DEPTH} levels of operators, with ten for each select`,
    );
  if (nodes > MAX_NODES)
    throw invalidOperation(
      'too many nested views',
      `written out at each use, ${path[0]} and the statement's other views exceed ${MAX_NODES} syntax nodes`,
    );
}
