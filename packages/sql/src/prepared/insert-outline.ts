/**
 * Reads which tables an insert of values names, and which field each value of a change is for. It
 * accepts any text.
 */
import type { TableName } from '../ast/name.ts';
import { Keyword } from '../lexer/keyword.ts';
import { Lexer } from '../lexer/lexer.ts';
import { dequote, dequoteName } from '../lexer/quoted.ts';
import { TokenKind } from '../lexer/token-kind.ts';

const BETWEEN_TABLES: readonly number[] = [
  TokenKind.COMMA,
  TokenKind.SEMICOLON,
  Keyword.if,
  Keyword.not,
  Keyword.exists,
];

/** The column or tag that a value is stored in. */
export interface InsertedField {
  /** The table whose schema has it: the supertable, if the insert names one. */
  readonly table: TableName;
  /** Whether a position counts the tags. */
  readonly isTag: boolean;
  /** Its name if the insert lists the fields, and otherwise its position. */
  readonly field: string | number;
}

/** The outline of an insert. */
export interface InsertOutline {
  readonly tables: readonly TableName[];
  /** By the position of a value's first token, for the positions that were asked for. */
  readonly fields: ReadonlyMap<number, InsertedField>;
}

/**
 * Also reads `create table … using`, which has the same clauses. `wanted` has the positions of the
 * values whose fields are of interest.
 */
export function insertOutlineOf(
  sql: string,
  wanted: ReadonlySet<number> = new Set(),
): InsertOutline {
  const tables: TableName[] = [];
  const fields = new Map<number, InsertedField>();
  const lexer = new Lexer(sql);
  const isAt = (kind: number): boolean => lexer.kind === kind;
  do lexer.advance();
  while (!isAt(Keyword.into) && !isAt(Keyword.table) && !isAt(TokenKind.END));
  lexer.advance();

  let clause: 'names' | 'tags' | 'rows' = 'names';
  let columns: readonly string[] | undefined;
  /** The list after a supertable's name, which is of tags if `tags` follows. */
  let lastList: readonly string[] | undefined;
  let isAfterUsing = false;
  while (!isAt(TokenKind.END)) {
    if (isAt(TokenKind.LEFT_PAREN)) {
      const items = readList(lexer, clause === 'names');
      const table = tables.at(-1);
      const isTag: boolean = clause === 'tags';
      const names = isTag ? lastList : columns;
      for (const [i, { start }] of items.entries())
        if (clause !== 'names' && wanted.has(start) && table !== undefined)
          fields.set(start, { table, isTag, field: names?.[i] ?? i });
      lastList = clause === 'names' ? items.map(({ name }) => name) : undefined;
      if (isTag) clause = 'names';
    } else if (isAt(Keyword.using) || isAt(Keyword.values)) {
      isAfterUsing = isAt(Keyword.using);
      [clause, columns, lastList] = [
        isAfterUsing ? 'names' : 'rows',
        lastList ?? columns,
        undefined,
      ];
      lexer.advance();
    } else if (isAt(Keyword.tags)) {
      clause = 'tags';
      lexer.advance();
    } else if (BETWEEN_TABLES.includes(lexer.kind)) lexer.advance();
    else {
      if (!isAfterUsing) columns = undefined;
      [clause, lastList, isAfterUsing] = ['names', undefined, false];
      tables.push(readTableName(lexer));
    }
  }
  return { tables, fields };
}

/** The fields of `name = value` in an `update` or `alter table … set tag`, by the position of the value. */
export function assignedFieldsOf(
  sql: string,
  wanted: ReadonlySet<number>,
): ReadonlyMap<number, InsertedField> {
  const fields = new Map<number, InsertedField>();
  const lexer = new Lexer(sql);
  lexer.advance();
  if (lexer.kind === Keyword.alter) lexer.advance();
  lexer.advance();
  const table = readTableName(lexer);
  let field = '';
  let isAssigned = false;
  for (; lexer.kind !== Keyword.where && lexer.kind !== TokenKind.END; lexer.advance()) {
    if (isAssigned && wanted.has(lexer.start))
      fields.set(lexer.start, { table, isTag: false, field });
    isAssigned = lexer.kind === TokenKind.EQUAL;
    if (!isAssigned) field = nameAt(lexer);
  }
  return fields;
}

function readTableName(lexer: Lexer): TableName {
  const { start, end } = lexer;
  const first = nameAt(lexer);
  lexer.advance();
  if (lexer.kind !== TokenKind.DOT)
    return { kind: 'tableName', db: undefined, name: first, start, end };
  lexer.advance();
  const table = {
    kind: 'tableName',
    db: first,
    name: nameAt(lexer),
    start,
    end: lexer.end,
  } as const;
  lexer.advance();
  return table;
}

/** Reads to after the closing parenthesis, and returns the first token of each item. */
function readList(lexer: Lexer, hasNames: boolean): { start: number; name: string }[] {
  const items: { start: number; name: string }[] = [];
  let depth = 0;
  do {
    const { kind } = lexer;
    if (kind === TokenKind.LEFT_PAREN) depth++;
    if (kind === TokenKind.RIGHT_PAREN) depth--;
    lexer.advance();
    if (depth === 1 && (kind === TokenKind.LEFT_PAREN || kind === TokenKind.COMMA))
      items.push({ start: lexer.start, name: hasNames ? nameAt(lexer) : '' });
  } while (depth > 0 && lexer.kind !== TokenKind.END);
  return items;
}

function nameAt({ kind, text, start, end }: Lexer): string {
  const token = text.slice(start, end);
  if (kind === TokenKind.QUOTED_NAME) return dequoteName(token);
  return (kind === TokenKind.STRING ? dequote(token) : token).toLowerCase();
}
