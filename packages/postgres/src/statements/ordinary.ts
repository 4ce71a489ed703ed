/** Selects, DDL and TDnode's other statements: each is parsed, translated and passed to the coordinator. */
import {
  TaosError,
  assert,
  invalidOperation,
  type DuplicateRule,
  type Precision,
  type StopSignal,
} from '@tdnode/common';
import {
  parseStatement,
  printStatement,
  type Parameter,
  type ParameterTypes,
  type Statement,
} from '@tdnode/sql';
import { EXPLAIN_COLUMNS, type SqlResult } from '@tdnode/coordinator';
import { Targets } from '../insert/target.ts';
import { isArray } from '../translate/joined-arrays.ts';
import type { TranslationSession } from '../translate/scope.ts';
import { translateStatement } from '../translate/translate.ts';
import { PostgresError, SqlState } from '../wire/errors.ts';
import { withStoredTypes } from './column-types.ts';
import { ownTablesIn } from './own-tables.ts';
import { inferFromColumns } from './describe-write.ts';
import { ParsedText } from './parsed-text.ts';
import { publicSchemaOf } from './public-schema.ts';
import { describeSessionCalls, hasSessionCalls, runSessionCalls } from './session-calls.ts';
import { inPostgresSyntax } from './show-create.ts';
import type { Outcome, PreparedStatement, ResultShape, StatementHost } from './statement.ts';
import { withInputForms } from './update-values.ts';

/** The statements that only the coordinator reads, and that can therefore have parameters. */
const RUN_AS_TREES: ReadonlySet<Statement['kind']> = new Set([
  'select',
  'explain',
  'delete',
  'update',
  'dropTables',
  'insertSelect',
]);
/** The statements that have effects and return rows, whose columns only running them can tell. */
const UNDESCRIBED: ReadonlySet<Statement['kind']> = new Set([
  'backup',
  'balanceDatabase',
  'checkDatabase',
  'checkPipe',
  'createToken',
  'restore',
  'splitVgroup',
  'verifyBackup',
]);
/** The kinds of statements that only return rows. */
const READS_ROWS = /^(?:select|show|describe|explain|subscribe)/;
/** The beginnings of the statements that leave nothing to roll back. */
const READS =
  /^(?:\(|(?:select|with|values|show|desc|describe|explain|use|check|kill|reset|verify|subscribe)\b)/i;

/** What a statement gets from the INSERT that it belongs to. */
export interface OrdinaryOptions {
  /** Of a select without a table. */
  readonly precision?: Precision;
  /** Of an `insert … select`. */
  readonly rule?: DuplicateRule;
}

/** Parses any statement that the coordinator runs. `text` begins with its first token. Throws TaosError. */
export function prepareOrdinary(
  text: string,
  host: StatementHost,
  options: OrdinaryOptions = {},
): PreparedStatement {
  return new OrdinaryStatement(text, host, options);
}

class OrdinaryStatement implements PreparedStatement {
  readonly isWrite: boolean;
  readonly #parsed: ParsedText;
  readonly #host: StatementHost;
  readonly #options: OrdinaryOptions;
  /** Whether the schema `public` may be named, also by a parameter in a query of the catalog. */
  readonly #mayNamePublic: boolean;

  constructor(text: string, host: StatementHost, options: OrdinaryOptions) {
    this.#options = options;
    this.#parsed = ParsedText.of(text);
    this.isWrite = !READS.test(text);
    this.#host = host;
    this.#mayNamePublic = /public|pg_|information_schema|reg[cn]/i.test(text);
  }

  async describe(types: ParameterTypes, signal: StopSignal): Promise<ResultShape | undefined> {
    const { text, tree } = this.#parsed;
    if (UNDESCRIBED.has(tree.kind))
      throw new PostgresError(
        SqlState.featureNotSupported,
        'this statement cannot be described before it runs: send it as a simple query',
      );
    this.#checkParameters(types.oids.length);
    if (!READS_ROWS.test(tree.kind) && types.isComplete) return undefined;
    const written =
      types.oids.length === 0
        ? tree
        : parseStatement(text, { postgres: { parameters: [], types } });
    const plain = hasSessionCalls(written) ? await describeSessionCalls(written, types) : written;
    const session = { ...(await this.#session()), parameterTypes: types };
    const shape = await this.#shapeOf(translateStatement(plain, session), types, signal);
    return shape && withArrays(shape, written);
  }

  async execute(parameters: readonly Parameter[], signal: StopSignal): Promise<Outcome> {
    const parsed = this.#parsed;
    this.#checkParameters(parameters.length);
    const session = await this.#session();
    // Whether a parameter is an array shows only in the tree with values.
    const needsValues = hasSessionCalls(parsed.tree) || selectsParameter(parsed.tree);
    const written = needsValues ? parsed.bound(parameters) : parsed.tree;
    const statement = hasSessionCalls(written)
      ? translateStatement(await runSessionCalls(written, this.#host, session), session)
      : parsed.translated(parameters, session);
    const result = await this.#run(
      this.isWrite ? await this.#completed(statement) : statement,
      signal,
    );
    if (
      result.kind === 'rows' &&
      !READS_ROWS.test(statement.kind) &&
      result.columns[0]?.name === 'affected_rows'
    )
      return { kind: 'done', tag: tagOf(statement, 0) };
    if (result.warning !== undefined) this.#host.warn(SqlState.warning, result.warning);
    if (
      result.kind === 'rows' &&
      (statement.kind === 'showCreateView' || statement.kind === 'showCreateTable')
    )
      return {
        kind: 'rows',
        result: await inPostgresSyntax(result, statement, this.#host, signal),
      };
    if (result.kind === 'rows') return { kind: 'rows', result: withArrays(result, written) };
    if (result.db !== undefined) this.#host.database = result.db;
    return { kind: 'done', tag: tagOf(statement, result.rows) };
  }

  #checkParameters(count: number): void {
    if (count > 0 && !RUN_AS_TREES.has(this.#parsed.tree.kind))
      throw invalidOperation(
        'invalid parameters',
        'only queries, insert, update and delete take parameters',
      );
  }

  async #shapeOf(
    statement: Statement,
    types: ParameterTypes,
    signal: StopSignal,
  ): Promise<ResultShape | undefined> {
    const host = this.#host;
    const { kind } = statement;
    if (kind === 'update' || kind === 'insertSelect')
      await inferFromColumns(statement, types, host);
    const bound = kind === 'explain' || kind === 'insertSelect' ? statement.select : statement;
    if (
      bound.kind === 'select' ||
      bound.kind === 'update' ||
      bound.kind === 'delete' ||
      bound.kind === 'dropTables'
    ) {
      const shape = await host.service.describe(
        bound,
        types,
        this.#parsed.text,
        host.context(signal),
      );
      if (kind === 'explain') return { ...shape, columns: EXPLAIN_COLUMNS };
      return kind === 'select' ? shape : undefined;
    }
    // The others, such as `show`, have no effects.
    const result = await this.#run(statement, signal);
    if (result.kind !== 'rows') return undefined;
    if (Symbol.asyncIterator in result.batches)
      await result.batches[Symbol.asyncIterator]().return?.();
    return { columns: result.columns, precision: result.precision };
  }

  async #session(): Promise<TranslationSession> {
    const host = this.#host;
    const publicSchema = this.#mayNamePublic ? await publicSchemaOf(host) : undefined;
    const settings = (): ReadonlyMap<string, string> => host.settings();
    return {
      pid: host.pid,
      database: host.database,
      publicSchema,
      ownTables: this.#mayNamePublic ? await ownTablesIn(this.#parsed.text, host) : [],
      settings,
      precision: this.#options.precision,
    };
  }

  /** Adds what the translation of a write cannot know. */
  async #completed(statement: Statement): Promise<Statement> {
    if (statement.kind === 'update')
      return withInputForms(statement, await Targets.current(statement.table, this.#host));
    if (statement.kind !== 'insertSelect') return withStoredTypes(statement, this.#host);
    const { rule = statement.rule } = this.#options;
    return rule === undefined ? statement : { ...statement, rule };
  }

  #run(statement: Statement, signal: StopSignal): Promise<SqlResult> {
    const { service } = this.#host;
    const context = this.#host.context(signal);
    // The audit log must show the values of a delete, update or drop.
    const text = ['delete', 'update', 'dropTables'].includes(statement.kind)
      ? printed(statement)
      : this.#parsed.text;
    if (RUN_AS_TREES.has(statement.kind)) return service.executeParsed(statement, text, context);
    return service.execute(Buffer.from(printed(statement)), context).catch(withoutPosition);
  }
}

function printed(statement: Statement): string {
  assert(statement.kind !== 'insert', "in PostgreSQL's syntax, insert is parsed with a select");
  return printStatement(statement);
}

/** A position in the printed text means nothing to the client. */
function withoutPosition(error: unknown): never {
  if (!(error instanceof TaosError) || error.position === undefined) throw error;
  throw new TaosError(
    error.code,
    error.message,
    error.detail === undefined ? {} : { detail: error.detail },
  );
}

function selectsParameter(statement: Statement): boolean {
  if (statement.kind !== 'select') return false;
  return statement.branches[0]!.items.some(({ expression }) => expression.kind === 'parameter');
}

/** Marks the columns that are selected as arrays. */
function withArrays<T extends ResultShape>(shape: T, written: Statement): T {
  const items = written.kind === 'select' ? written.branches[0]!.items : [];
  if (items.length !== shape.columns.length || !items.some(({ expression }) => isArray(expression)))
    return shape;
  const columns = shape.columns.map((column, i) =>
    isArray(items[i]!.expression) ? { ...column, isArray: true } : column,
  );
  return { ...shape, columns };
}

/** The command tag, such as `CREATE TABLE`. */
function tagOf(statement: Statement, rows: number): string {
  if (statement.kind === 'insertSelect') return `INSERT 0 ${rows}`;
  if (statement.kind === 'delete') return `DELETE ${rows}`;
  if (statement.kind === 'update') return `UPDATE ${rows}`;
  const [, verb, object] = /^(\w+)(?: or replace)?( \w+)?/.exec(printed(statement))!;
  return (/^(?:create|alter|drop)$/.test(verb!) ? verb! + object! : verb!).toUpperCase();
}
