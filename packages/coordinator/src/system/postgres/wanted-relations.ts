/**
 * Finds the relations whose columns a query can return, since a view must be planned for its
 * columns. It only saves work: a condition that it does not understand allows every relation. Pure.
 */
import {
  conjunctsOf,
  expressionsOf,
  someExpression,
  type Expression,
  type FromItem,
  type SelectBranch,
  type SelectStatement,
} from '@tdnode/sql';
import { columnsOf } from './declarations.ts';
import { testOf, type Fact, type RelationTest } from './relation-tests.ts';

/** What the columns of a row say about the relation that it describes. The first identifies the row. */
const FACTS: ReadonlyMap<string, Readonly<Record<string, Fact>>> = new Map(
  Object.entries({
    _regclass: { oid: 'oid', spelling: 'spelling' },
    _standard_columns: { table_name: 'name', table_schema: 'schema' },
    pg_attribute: { attrelid: 'oid' },
    pg_class: { oid: 'oid', relname: 'name', relnamespace: 'schemaOid', relkind: 'kind' },
    pg_namespace: { oid: 'schemaOid', nspname: 'schema' },
  } as const),
);

/** Clients send fewer, and each one is tested for every relation. */
const MAX_EXPRESSIONS = 2000;
/** The longest chain of equalities that is followed. */
const MAX_LINKS = 4;

/** A column of an item of a `from` clause, by its name in the catalog's table. */
interface Place {
  readonly item: FromItem;
  readonly table: string;
  readonly column: string;
}

type IsEmpty = (table: string) => boolean;

/** The test for the relations whose rows in `table` can affect the result. */
export function wantedRelations(
  statement: SelectStatement,
  table: string,
  isEmpty: IsEmpty,
): RelationTest {
  const uses: { item: FromItem; branch: SelectBranch; outer: readonly FromItem[] }[] = [];
  let expressions = 0;
  const visit = ({ branches, tail }: SelectStatement, outer: readonly FromItem[]): void => {
    const visitParts = (whole: Expression, items: readonly FromItem[]): boolean =>
      someExpression(whole, (part) => {
        if ('select' in part) visit(part.select, items);
        return ++expressions > MAX_EXPRESSIONS;
      });
    for (const branch of branches) {
      for (const item of branch.from)
        if (item.kind === 'subquery') visit(item.select, []);
        else if (item.name === table) uses.push({ item, branch, outer });
      for (const expression of expressionsOf(branch)) visitParts(expression, branch.from);
    }
    for (const { expression } of tail?.orderBy ?? []) visitParts(expression, []);
  };
  visit(statement, []);
  if (expressions > MAX_EXPRESSIONS) return () => true;
  const tests = uses.map(({ item, branch, outer }) => {
    const row = new JoinedRow(branch, outer, isEmpty);
    row.describes(item, table);
    return row.test(item);
  });
  return (relation) => tests.some((test) => test(relation));
}

/** A row of a select's `from` clause, some of whose columns are known to describe one relation. */
class JoinedRow {
  readonly #branch: SelectBranch;
  readonly #outer: readonly FromItem[];
  readonly #isEmpty: IsEmpty;
  readonly #facts = new Map<FromItem, Readonly<Record<string, Fact>>>();

  constructor(branch: SelectBranch, outer: readonly FromItem[], isEmpty: IsEmpty) {
    this.#branch = branch;
    this.#outer = outer;
    this.#isEmpty = isEmpty;
  }

  describes(item: FromItem, table: string): void {
    this.#facts.set(item, FACTS.get(table)!);
  }

  /** Whether the row of `item` for a relation can pass the conditions. */
  test(item: FromItem): RelationTest {
    const conditions = conditionsOn(item, this.#branch);
    const links = conditions.flatMap((one) =>
      one.kind === 'binary' && one.op === '='
        ? [[one.left, one.right] as const, [one.right, one.left] as const]
        : [],
    );
    for (let round = 0; round < MAX_LINKS; round++)
      for (const [known, other] of links) this.#learn(other, this.#factOf(known));
    const isLinkedToNothing = links.some(([known, other]) => {
      const place = this.#placeOf(other);
      // No type is that of a relation's rows.
      if (place?.column === 'typrelid') return this.#factOf(known) === 'oid';
      return place !== undefined && this.#isEmpty(place.table);
    });
    if (isLinkedToNothing) return () => false;
    const tests = conditions.map((condition) =>
      testOf(condition, {
        factOf: (column) => this.#factOf(column),
        isReturnedBy: (select, fact) => this.#isReturnedBy(select, fact),
      }),
    );
    return (relation) => tests.every((test) => test(relation));
  }

  #isReturnedBy({ branches }: SelectStatement, fact: Fact): RelationTest {
    const branch = branches[0]!;
    const row = new JoinedRow(branch, [], this.#isEmpty);
    const item = row.#learn(branch.items[0]!.expression, fact);
    return item === undefined || branches.length > 1 ? () => true : row.test(item);
  }

  /** If the expression is the oid of a row and equals a fact, that row describes the relation too. */
  #learn(expression: Expression, fact: Fact | undefined): FromItem | undefined {
    if (fact !== 'oid' && fact !== 'schemaOid') return undefined;
    const place = this.#placeOf(expression);
    if (place === undefined) return undefined;
    const [key] = Object.entries(FACTS.get(place.table) ?? {});
    if (key?.[0] !== place.column || key[1] !== fact) return undefined;
    // Other columns of a subquery with a join may come from another row.
    if (!isOneTable(place.item)) return undefined;
    this.describes(place.item, place.table);
    return place.item;
  }

  #factOf(expression: Expression): Fact | undefined {
    const place = this.#placeOf(expression);
    return place && this.#facts.get(place.item)?.[place.column];
  }

  #placeOf(expression: Expression): Place | undefined {
    if (expression.kind !== 'column') return undefined;
    const { from } = this.#branch;
    const isOuter =
      expression.table !== undefined && !from.some((item) => nameOf(item) === expression.table);
    return placeIn(isOuter ? this.#outer : from, expression);
  }
}

/** The conditions that a row of the item must pass to have any effect. */
function conditionsOn(item: FromItem, { from, where }: SelectBranch): Expression[] {
  const joins = from.flatMap(({ join }) => join ?? []);
  const isPlain = joins.every(
    ({ side, mode, sources }) => side !== 'right' && side !== 'full' && !mode && !sources,
  );
  if (!isPlain) return [];
  const binding = joins.filter((join) => join.side !== 'left' || join === item.join);
  return [where, ...binding.map(({ on }) => on)].flatMap((one) => conjunctsOf(one));
}

function placeIn(items: readonly FromItem[], reference: Expression): Place | undefined {
  if (reference.kind !== 'column') return undefined;
  const { table, name } = reference;
  const places = items
    .filter((item) => table === undefined || nameOf(item) === table)
    .flatMap((item) => placeOfName(item, name) ?? []);
  return places.length === 1 ? places[0] : undefined;
}

function placeOfName(item: FromItem, name: string): Place | undefined {
  if (item.kind === 'table') {
    const columns = item.db === 'pg_catalog' ? columnsOf(item.name) : undefined;
    const hasColumn = columns?.some((column) => column.name === name) === true;
    return hasColumn ? { item, table: item.name, column: name } : undefined;
  }
  const { branches } = item.select;
  if (branches.length > 1 || item.columns !== undefined) return undefined;
  const { items, from } = branches[0]!;
  const listed = items.find(
    ({ alias, expression }) =>
      (alias ?? (expression.kind === 'column' && expression.name)) === name,
  );
  const inner = listed && placeIn(from, listed.expression);
  return inner && { ...inner, item };
}

function isOneTable(item: FromItem): boolean {
  if (item.kind === 'table') return true;
  const { from } = item.select.branches[0]!;
  return from.length === 1 && isOneTable(from[0]!);
}

function nameOf(item: FromItem): string | undefined {
  return item.alias ?? (item.kind === 'table' ? item.name : undefined);
}
