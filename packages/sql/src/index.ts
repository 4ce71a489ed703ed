export type * from './ast/span.ts';
export type * from './ast/name.ts';
export type * from './ast/query.ts';
export type * from './ast/table.ts';
export type * from './ast/admin.ts';
export type * from './ast/alert.ts';
export type * from './ast/correction.ts';
export type * from './ast/feed.ts';
export type * from './ast/operations.ts';
export type * from './ast/rollup.ts';
export type * from './ast/source.ts';
export type * from './ast/statement.ts';
export * from './ast/inflow.ts';
export { printInflowClause } from './printer/inflow.ts';
export * from './ast/transfer.ts';
export type * from './ast/view.ts';
export {
  conjunctsOf,
  expressionsOf,
  mapClauses,
  mapParts,
  partsOf,
  someExpression,
} from './ast/map-parts.ts';
export { comparesTbname, isTbname } from './ast/tbname.ts';
export * as build from './build.ts';
export { MAX_CACHED_LENGTH, TreeShapes } from './parse-cache/shapes.ts';
export { ParseCache } from './parse-cache/parse-cache.ts';
export { accessesOf, accessesOfStream, rightToInsert } from './access/accesses-of.ts';
export { columnNamesOf, leadingRowsOf, readsOneTable, soleCondition } from './access/columns-of.ts';
export {
  SYSTEM_DATABASES,
  selectsIn,
  skipsRollups,
  tableUseKey,
  tablesOf,
} from './access/tables-of.ts';
export { unqualifiedTablesOf, unqualifiedTablesOfInsert } from './access/unqualified-tables.ts';
export { filterText, sourcePaths, templateParts } from './parser/source.ts';
export { printCreateSource } from './printer/source.ts';
export { isCreateStored, parseStatement } from './parser/statement.ts';
export { parseExpressionText, parsePrintedTableName } from './parser/parts.ts';
export { canFollow } from './parser/can-follow.ts';
export { SQL_WORDS } from './lexer/words.ts';
export { atSubquery } from './parser/lookahead.ts';
export { isIdentifier } from './lexer/identifier.ts';
export {
  MASKED_CHAR,
  QUOTED,
  isBlank,
  isClosed,
  masked,
  splitScript,
  type Masked,
} from './lexer/mask.ts';
export { dequoteName, quoteEscaped, quoteName } from './lexer/quoted.ts';
export { printStatement } from './printer/statement.ts';
export { printStreamHead, printTrigger } from './printer/table.ts';
export { millisecondsOf } from './lexer/duration.ts';
export { printExpression } from './printer/expression.ts';
export { printLiteral, printName, printTableName } from './printer/name.ts';
export * from './schema-growth.ts';
export { InsertParser } from './insert/insert-parser.ts';
export type { InsertContext } from './insert/insert-parser.ts';
export { isInsertSelect, ruleOfInsert } from './insert/insert-select.ts';
export { awaitsSelect, outlineOf } from './parser/outline.ts';
export {
  addDuration,
  convertInserted,
  convertLiteral,
  convertTagLiteral,
  withoutExtreme,
  type ValueContext,
} from './insert/value.ts';
export { isValidQuotedName, decodeName } from './insert/name-token.ts';
export type { InsertName } from './insert/name-token.ts';
export type { ChildTable, InsertCatalog, InsertNeeds, TableSchema } from './insert/catalog.ts';
export { isPreparedInsert, parsePreparedInsert } from './prepared/prepared-insert.ts';
export type { PreparedInsert } from './prepared/prepared-insert.ts';
export { asLiterals, boundNumberText, type Bindings } from './ast/bound.ts';
export {
  boundTableName,
  findExactTables,
  isShortName,
  type NameCatalog,
} from './prepared/bound-names.ts';
export { BoundStatement, type BindScope, type BoundSql } from './prepared/bound-statement.ts';
export type { BoundLiteral, BoundValue } from './prepared/bound-text.ts';
export { mistakenUnitOf } from './prepared/mistaken-unit.ts';
export { placeholdersOf } from './prepared/placeholders.ts';
export { printOrigin } from './printer/origin.ts';
export { printCreateRollup, printRollupFunction } from './printer/rollup.ts';
export { printStoredView } from './printer/view.ts';
export { MAX_VIEW_DEPTH, expandViews, parseView } from './stored/expand-views.ts';
export {
  expandedStar,
  resolveColumns,
  tableSource,
  type ColumnSource,
  type ColumnUse,
} from './stored/column-uses.ts';
export {
  describePaused,
  describeStored,
  isTransferKind,
  parseStored,
  queryOfStored,
  type StoredKind,
  type StoredText,
} from './stored/parse-stored.ts';
export * from './stored/stream-results.ts';
export { renameStored } from './stored/rename-stored.ts';
export { replaceSpans } from './stored/replace-spans.ts';
export type { Parameter } from './postgres/parameter.ts';
export { inferFromCast, withValues } from './postgres/bound-value.ts';
export { OPEN_TYPE, ParameterTypes } from './postgres/parameter-types.ts';
export { withPostgresStrings } from './postgres/requote.ts';
export { splitStatements, type StatementText } from './postgres/split-statements.ts';
export { nativeType } from './postgres/type-name.ts';
export { allFrom, selectOfRows } from './ast/branch.ts';
export { durationOfInterval, durationOfText } from './lexer/duration.ts';
export { POSTGRES_RESERVED } from './lexer/keyword.ts';
export { TokenKind } from './lexer/token-kind.ts';
export { Cursor } from './parser/cursor.ts';
export { parseExpression } from './parser/expression.ts';
export { parseName, parseTableName } from './parser/name.ts';
export { parseDuplicateRule } from './parser/duplicate-rule.ts';
export { writtenNumber } from './ast/written-number.ts';
