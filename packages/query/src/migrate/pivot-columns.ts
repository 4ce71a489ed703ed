/**
 * Release 0.6.0 cut off the end of a pivot's long column names, and 0.7.0 still accepted such a
 * *former name*. This rewrites the views and alert rules that they stored, so that the binder needs
 * only today's names.
 */
import {
  parseStored,
  printName,
  queryOfStored,
  replaceSpans,
  selectsIn,
  type ColumnReference,
  type FromItem,
  type SelectBranch,
  type SelectItem,
  type SelectStatement,
  type Span,
  type StoredText,
} from '@tdnode/sql';
import { shortened } from '../bind/items.ts';
import { writtenPivotNames } from '../bind/pivot.ts';
import { definitionOf } from '../bind/syntax.ts';

/** What the names in a `from` clause stand for. */
export interface StoredCatalog {
  /** Undefined if the name is not that of a view. */
  view(db: string, name: string): StoredText | undefined;
  /** The names of a table's columns and tags. */
  columns(db: string, name: string): readonly string[];
}

/** A pivot's column that has a former name. */
interface CutColumn {
  readonly name: string;
  readonly formerName: string;
}

/** The columns of a table or of a select's result. */
interface Columns {
  readonly names: readonly string[];
  readonly cut: readonly CutColumn[];
}

interface Source extends Columns {
  readonly qualifier: string | undefined;
}

/** The sources of a select, and then those of each select around it. */
type Scopes = readonly (readonly Source[])[];

interface Edit extends Span {
  readonly text: string;
}

const NO_COLUMNS: Columns = { names: [], cut: [] };

/** Whether a statement has a pivot with former names. If none has, none needs to be rewritten. */
export function hasCutPivotNames(stored: StoredText): boolean {
  if (!/pivot/iu.test(stored.sql)) return false;
  const query = queryOfStored(parseStored(stored));
  const branches = query === undefined ? [] : [...selectsIn(query)].flatMap((one) => one.branches);
  const columns = branches.flatMap(({ pivot }) => (pivot ? writtenPivotNames(pivot) : []));
  return columns.some(({ cutAtEnd }) => cutAtEnd !== undefined);
}

/**
 * Returns a stored statement's text with today's names. Its result columns keep theirs. A text that
 * has no former name is returned unchanged, so this may be repeated.
 */
export function withCurrentPivotNames(stored: StoredText, catalog: StoredCatalog): string {
  const { edits } = new Resolver(stored, catalog, new Map());
  return replaceSpans(stored.sql, edits, ({ text }) => text);
}

/** Finds the former names in one statement. */
class Resolver {
  readonly edits: Edit[] = [];
  readonly result: Columns;
  readonly #sessionDb: string;
  readonly #catalog: StoredCatalog;
  /** By database and name. */
  readonly #views: Map<string, Columns>;
  /** A common table expression is in the tree at each use, but in the text only once. */
  readonly #selects = new Map<SelectStatement, Columns>();

  constructor(stored: StoredText, catalog: StoredCatalog, views: Map<string, Columns>) {
    this.#sessionDb = stored.sessionDb ?? '';
    this.#catalog = catalog;
    this.#views = views;
    const statement = parseStored(stored);
    const select = queryOfStored(statement);
    const columns = select === undefined ? NO_COLUMNS : this.#select(select, []);
    this.result = renamed(columns, statement.kind === 'createView' ? statement.columns : undefined);
  }

  #select(select: SelectStatement, outer: Scopes): Columns {
    return this.#selects.getOrInsertComputed(select, () => {
      const [first, ...others] = select.branches;
      const result = this.#branch(first!, outer, undefined);
      // The `order by` of a union names the columns of its first branch.
      for (const branch of others)
        this.#branch(branch, outer, branch.enclosed === true ? undefined : result);
      this.#rewrite(select.tail ?? {}, [[{ ...result, qualifier: undefined }]]);
      return result;
    });
  }

  /** `sorted` is what its `order by` sorts, unless that is its own result. */
  #branch(branch: SelectBranch, outer: Scopes, sorted: Columns | undefined): Columns {
    const { from, items, orderBy, ...clauses } = branch;
    const sources: Source[] = [];
    for (const item of from) sources.push(this.#source(item, [sources, ...outer]));
    const scopes = [sources, ...outer];
    for (const item of items) this.#item(item, scopes);
    this.#rewrite([clauses, from.map(({ join }) => join)], scopes);
    const result = resultOf(branch, scopes);
    this.#rewrite(orderBy, [[{ ...(sorted ?? result), qualifier: undefined }], ...scopes]);
    return result;
  }

  #source(item: FromItem, scopes: Scopes): Source {
    if (item.kind === 'table') {
      const columns = this.#table(item.db ?? this.#sessionDb, item.name);
      return { ...columns, qualifier: item.alias ?? item.name };
    }
    const columns = this.#select(item.select, item.isLateral === true ? scopes : scopes.slice(1));
    return { ...renamed(columns, item.columns), qualifier: item.alias };
  }

  #table(db: string, name: string): Columns {
    const view = this.#catalog.view(db, name);
    if (view === undefined) return { names: this.#catalog.columns(db, name), cut: [] };
    const key = JSON.stringify([db, name]);
    if (!this.#views.has(key)) {
      // Renames can make a view read itself. It cannot run then, so its columns do not matter.
      this.#views.set(key, NO_COLUMNS);
      this.#views.set(key, new Resolver(view, this.#catalog, this.#views).result);
    }
    return this.#views.get(key)!;
  }

  /** An item without an alias is named after its text, so it gets its old name as an alias. */
  #item(item: SelectItem, scopes: Scopes): void {
    const { expression, alias, end } = item;
    const before = this.edits.length;
    this.#rewrite(expression, scopes);
    if (this.edits.length === before || alias !== undefined || namesItsResults(item)) return;
    const text = ` as ${printName(nameOf(item, scopes))}`;
    this.edits.push({ start: end, end, text });
  }

  /** Rewrites the names in any part of a tree. A loop, because it can be thousands of nodes deep. */
  #rewrite(root: object, scopes: Scopes): void {
    const nodes = new Set([root]);
    for (const node of nodes) {
      if (isSelect(node)) this.#select(node, scopes);
      else if (isColumn(node)) this.#reference(node, scopes);
      else
        for (const part of Object.values(node) as unknown[])
          if (typeof part === 'object' && part !== null) nodes.add(part);
    }
  }

  #reference(reference: ColumnReference, scopes: Scopes): void {
    const column = byFormerName(reference, scopes);
    if (column === undefined) return;
    const { db, table, start, end } = reference;
    const parts = [db, table, column.name].filter((part) => part !== undefined);
    this.edits.push({ start, end, text: parts.map(printName).join('.') });
  }
}

function resultOf({ pivot, items }: SelectBranch, scopes: Scopes): Columns {
  if (pivot !== undefined) {
    const columns = writtenPivotNames(pivot);
    return {
      names: columns.map(({ name }) => name),
      cut: columns.flatMap(({ name, cutAtEnd }) =>
        cutAtEnd === undefined ? [] : [{ name, formerName: cutAtEnd }],
      ),
    };
  }
  const parts = items.flatMap((item) => columnsOfItem(item, scopes));
  // Without repeats, or `select *, *` would double the lists in each subquery.
  return {
    names: [...new Set(parts.flatMap(({ names }) => names))],
    cut: [...new Set(parts.flatMap(({ cut }) => cut))],
  };
}

/** A column keeps its former name if it is passed on by `*`, or by today's name without an alias. */
function columnsOfItem(item: SelectItem, scopes: Scopes): readonly Columns[] {
  const { expression, alias } = item;
  if (expression.kind === 'star') return namedBy(expression, scopes[0]!);
  const names = [alias ?? nameOf(item, scopes)];
  if (expression.kind !== 'column' || alias !== undefined) return [{ names, cut: [] }];
  const cut = namedBy(expression, scopes[0]!).flatMap((source) => source.cut);
  return [{ names, cut: cut.filter(({ name }) => isNamed(name, expression)) }];
}

/** The name of an item that has no alias. */
function nameOf({ expression, text }: SelectItem, scopes: Scopes): string {
  // No name may have a line break.
  if (expression.kind !== 'column') return shortened(text).replaceAll(/\p{Cc}/gu, ' ');
  return byFormerName(expression, scopes)?.formerName ?? expression.name;
}

/** `last(a, b)` and `cols(…)` take no alias, and name their results after the columns themselves. */
function namesItsResults({ expression }: SelectItem): boolean {
  if (expression.kind !== 'call' || expression.args.length < 2) return false;
  if (expression.name === 'cols') return true;
  const isExpandable = definitionOf(expression)?.isExpandable === true;
  return isExpandable && expression.args[1]!.kind !== 'number';
}

/** Undefined if the reference finds a column by its real name first, or none at all. */
function byFormerName(reference: ColumnReference, scopes: Scopes): CutColumn | undefined {
  for (const scope of scopes) {
    const sources = namedBy(reference, scope);
    if (sources.some(({ names }) => names.some((name) => isNamed(name, reference)))) break;
    const cut = sources.flatMap((source) => source.cut);
    const found = cut.find(({ formerName }) => isNamed(formerName, reference));
    if (found !== undefined) return found;
  }
  return undefined;
}

/** The sources that a qualifier allows. */
function namedBy({ table }: Pick<ColumnReference, 'table'>, sources: readonly Source[]): Source[] {
  return sources.filter(({ qualifier }) => table === undefined || qualifier === table);
}

/** Unquoted names are lowercased, so a column is also found by its lowercase name. */
function isNamed(name: string, reference: ColumnReference): boolean {
  return name === reference.name || name.toLowerCase() === reference.name;
}

/** Applies a list of new names for the first columns. */
function renamed(columns: Columns, names: readonly string[] | undefined): Columns {
  return names === undefined ? columns : { ...columns, names: [...names, ...columns.names] };
}

function isSelect(node: object): node is SelectStatement {
  return 'kind' in node && node.kind === 'select';
}

function isColumn(node: object): node is ColumnReference {
  return 'kind' in node && node.kind === 'column';
}
