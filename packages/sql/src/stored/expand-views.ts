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
  /** The `readers` of its tables. */
  readonly readers?: readonly string[] | undefined;
}

/** Undefined if the name is not that of a view. */
export type FindView = (
  db: string,
  name: string,
  readers: readonly string[] | undefined,
) => ViewText | undefined;

/** The most views that can be nested. */
export const MAX_VIEW_DEPTH = 16;
/** Planning is recursive. An operator is one level, and a select with its lists about ten. */
const MAX_DEPTH = 640;
const SELECT_DEPTH = 6;
const MAX_NODES = 100_000;
/** A plan has a part for each use of a view, so that of a chain could grow exponentially. */
const MAX_WRITTEN_OUT = 500_000;
/** Text counts too, because it is parsed even if it yields few nodes. */
const CHARACTERS_PER_NODE = 8;

/** The first use of a view. */
interface ViewUse {
  readonly settings: ViewSettings;
  readonly db: string | undefined;
  readonly readers: readonly string[] | undefined;
  /** The names of the views that lead to it, and its own. */
  readonly path: readonly string[];
  /** Where the reader's statement names the outermost view. Errors point there. */
  readonly span: Span;
}

/** A copied node or list whose parts are still the original's. */
interface Pending {
  readonly copy: Record<string, unknown>;
  readonly depth: number;
}

/** A copied select, and the size of what belongs to views in it. */
interface Expanded {
  readonly select: SelectStatement;
  /** Its nodes, if each view were written out at each use. */
  nodes: number;
  /** The levels of nodes, and of views, below it. */
  height: number;
  views: number;
  /** The outermost view that it is part of or, failing that, one that it reads. For errors. */
  name: string | undefined;
}

/** A statement is expanded again for each level of its views. */
const parsedViews = new WeakMap<ViewText, CreateView>();

/**
 * Returns a copy of the select in which each view is a subquery. All uses of a view have the same
 * select object. Within a view, every table has its database and every select the view's settings.
 * Throws TaosError for a cycle or too large a result.
 */
export function expandViews(
  select: SelectStatement,
  sessionDb: string | undefined,
  find: FindView,
): SelectStatement {
  // With a subquery, it is no longer what the plan cache knows by that shape.
  const { shape: _shape, ...root } = select;
  return new Expander(sessionDb ?? '', find).expand(root, undefined, 0).select;
}

class Expander {
  readonly #sessionDb: string;
  readonly #find: FindView;
  /** By the original. */
  readonly #expanded = new Map<SelectStatement, Expanded>();
  /** The nodes of views that have been copied. */
  #nodes = 0;

  constructor(sessionDb: string, find: FindView) {
    this.#sessionDb = sessionDb;
    this.#find = find;
  }

  /** `base` is the number of levels above the select. */
  expand(original: SelectStatement, use: ViewUse | undefined, base: number): Expanded {
    const select = { ...original, ...(use && { view: use.settings, ...movedSpan(original, use) }) };
    const result: Expanded = { select, nodes: 0, height: 0, views: 0, name: use?.path[0] };
    const pending: Pending[] = [{ copy: select, depth: base === 0 ? 0 : SELECT_DEPTH }];
    const nested = (
      inner: SelectStatement,
      own: ViewUse | undefined,
      depth: number,
    ): SelectStatement => {
      const part = this.#expanded.get(inner) ?? this.expand(inner, own, base + depth);
      if (part.name === undefined) return part.select;
      result.name = own?.path[0] ?? part.name;
      result.nodes += part.nodes;
      result.height = Math.max(result.height, depth + part.height);
      result.views = Math.max(result.views, part.views + (own === use ? 0 : 1));
      this.#checkSize(result, use, base);
      return part.select;
    };
    const copyOf = (node: object, depth: number): object => {
      if (isSelect(node)) return nested(node, use, depth);
      if (use !== undefined) {
        this.#nodes++;
        result.nodes += 1 + ('value' in node ? String(node.value).length / CHARACTERS_PER_NODE : 0);
        result.height = Math.max(result.height, depth);
        this.#checkSize(result, use, base);
      }
      return isTable(node) ? copyOfTable(node, depth) : shallowCopy(node, depth);
    };
    const shallowCopy = (node: object, depth: number): object => {
      const copy: object = Array.isArray(node)
        ? node.slice()
        : { ...node, ...(use && 'start' in node && movedSpan(node as Span, use)) };
      pending.push({ copy: copy as Pending['copy'], depth: depth + 1 });
      return copy;
    };
    const copyOfTable = (table: FromTable, depth: number): object => {
      const { name, alias = name, join } = table;
      const db = use === undefined ? (table.db ?? this.#sessionDb) : databaseOf(table, use);
      const readers = use?.readers ?? table.readers;
      const view = this.#find(db, name, readers);
      if (view === undefined)
        return shallowCopy(use ? { ...table, db, ...(readers && { readers }) } : table, depth);
      const next = useOf(view, { ...table, db }, use);
      const { select: inner, columns } = this.#parse(view);
      return {
        kind: 'subquery',
        select: nested(inner, next, depth),
        alias,
        ...(table.alias === undefined && { db }),
        ...(columns && { columns }),
        ...(join && { join: copyOf(join, depth) as typeof join }),
        ...next.span,
      } satisfies FromSelect;
    };
    // A loop, because a chain of operators can be thousands of nodes deep.
    for (const { copy, depth } of pending)
      for (const [key, part] of Object.entries(copy))
        if (typeof part === 'object' && part !== null) copy[key] = copyOf(part, depth);
    this.#expanded.set(original, result);
    return result;
  }

  #parse(view: ViewText): CreateView {
    const parsed = parsedViews.get(view) ?? parseView(view);
    parsedViews.set(view, parsed);
    if (!this.#expanded.has(parsed.select)) this.#nodes += view.sql.length / CHARACTERS_PER_NODE;
    return parsed;
  }

  #checkSize(
    { name, nodes, height, views }: Expanded,
    use: ViewUse | undefined,
    base: number,
  ): void {
    if ((use?.path.length ?? 0) + views > MAX_VIEW_DEPTH || base + height > MAX_DEPTH)
      throw invalidOperation(
        'too many nested views',
        `${name} exceeds ${MAX_VIEW_DEPTH} levels of views, or ${MAX_DEPTH} levels of operators, with ten for each select`,
      );
    if (this.#nodes > MAX_NODES || nodes > MAX_WRITTEN_OUT)
      throw invalidOperation(
        'too many nested views',
        `${name} and the statement's other views exceed ${MAX_NODES} syntax nodes, or ${MAX_WRITTEN_OUT} if written out at each use`,
      );
  }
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

function isSelect(node: object): node is SelectStatement {
  return 'branches' in node && 'kind' in node && node.kind === 'select';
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
  { sessionDb, dialect, timezone, isNew = false, readers }: ViewText,
  table: FromTable,
  outer: ViewUse | undefined,
): ViewUse {
  const name = printTableName(table);
  const path = [...(outer?.path ?? []), name];
  if (outer?.path.includes(name) === true)
    throw invalidOperation('view reads itself', path.join(' reads '));
  const span = outer?.span ?? { start: table.start, end: table.end };
  const settings = { name, dialect, timezone, isStored: !isNew };
  return { settings, db: sessionDb, readers, path, span };
}
