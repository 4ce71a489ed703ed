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
import type { SqlResult } from '@tdnode/taosc';
import { Targets } from '../insert/target.ts';
import { isArray } from '../translate/joined-arrays.ts';
import type { TranslationSession } from '../translate/scope.ts';
import { translateStatement } from '../translate/translate.ts';
import { parameterType } from '../types/parameters.ts';
import { PostgresError, SqlState } from '../wire/errors.ts';
import { withStoredTypes } from './column-types.ts';
import { ownTablesIn } from './own-tables.ts';
import { publicSchemaOf } from './public-schema.ts';
import { warnOfRepeat } from './repeat-warning.ts';
import { fillerOf, type SelectFiller } from './select-filler.ts';
import { withShape } from './select-shapes.ts';
import { describeSessionCalls, hasSessionCalls, runSessionCalls } from './session-calls.ts';
import type { Outcome, PreparedStatement, ResultShape, StatementHost } from './statement.ts';
import { withInputForms } from './update-values.ts';

/** The statements that only the coordinator reads, and that can therefore have parameters. */
const RUN_AS_TREES: ReadonlySet<Statement['kind']> = new Set([
  'select',
  'explain',
  'delete',
  'update',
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

/** A value of each type, for a statement that is only described. */
const PLACEHOLDERS: { readonly [Type in Parameter['type']]: Parameter } = {
  null: { type: 'null' },
  unknown: { type: 'unknown', text: '1', isPlaceholder: true },
  text: { type: 'text', text: '1', isPlaceholder: true },
  integer: { type: 'integer', text: '1' },
  float: { type: 'float', text: '1' },
  bool: { type: 'bool', text: 't' },
  timestamp: { type: 'timestamp', text: '2000-01-01' },
  interval: { type: 'interval', text: '1s', isPlaceholder: true },
  bytes: { type: 'bytes', text: '\\x' },
  array: { type: 'array', items: [] },
};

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
  readonly #text: string;
  readonly #host: StatementHost;
  readonly #options: OrdinaryOptions;
  /** Without the values of its parameters. */
  readonly #written: Statement;
  /** Whether the schema `public` may be named, also by a parameter in a query of the catalog. */
  readonly #mayNamePublic: boolean;
  /** From the second execution on, while the session's settings stay the same. */
  #last:
    | { readonly settings: object; readonly written: Statement; readonly fill: SelectFiller }
    | undefined;
  #hasRun = false;

  constructor(text: string, host: StatementHost, options: OrdinaryOptions) {
    this.#options = options;
    this.#written = parseStatement(text, { postgres: { parameters: [] } });
    this.isWrite = !READS.test(text);
    this.#text = text;
    this.#host = host;
    this.#mayNamePublic = /public|pg_|information_schema|reg[cn]/i.test(text);
  }

  async describe(types: ParameterTypes, signal: StopSignal): Promise<ResultShape | undefined> {
    const text = this.#text;
    const written = parseStatement(text, {
      postgres: { parameters: types.oids.map((oid) => PLACEHOLDERS[parameterType(oid)]) },
    });
    if (UNDESCRIBED.has(written.kind))
      throw new PostgresError(
        SqlState.featureNotSupported,
        'this statement cannot be described before it runs: send it as a simple query',
      );
    if (!READS_ROWS.test(written.kind)) return undefined;
    const plain =
      written.kind === 'select' && hasSessionCalls(written)
        ? await describeSessionCalls(written, types)
        : written;
    const statement = await this.#translate(plain, ({ start, end }) =>
      /\$\d/.test(text.slice(start, end)),
    );
    if (statement.kind === 'select') {
      const { columns, precision } = await this.#host.service.describeSelect(
        statement,
        text,
        this.#host.context(signal),
      );
      return withArrays({ columns, precision }, written);
    }
    const result = await this.#run(
      statement.kind === 'explain' ? { ...statement, analyze: false } : statement,
      signal,
    );
    if (result.kind !== 'rows') return undefined;
    if (Symbol.asyncIterator in result.batches)
      await result.batches[Symbol.asyncIterator]().return?.();
    return { columns: result.columns, precision: result.precision };
  }

  async execute(parameters: readonly Parameter[], signal: StopSignal): Promise<Outcome> {
    const last = this.#last;
    const filled = last?.settings === this.#host.settings() ? last.fill(parameters) : undefined;
    const { written, statement } = filled
      ? { written: last!.written, statement: filled }
      : await this.#bind(parameters);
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
    if (result.kind === 'rows' && result.warning !== undefined)
      this.#host.warn(SqlState.warning, result.warning);
    if (result.kind === 'rows') return { kind: 'rows', result: withArrays(result, written) };
    warnOfRepeat(result.repeatsTimeOf, this.#host);
    if (result.db !== undefined) this.#host.database = result.db;
    return { kind: 'done', tag: tagOf(statement, result.rows) };
  }

  async #bind(
    parameters: readonly Parameter[],
  ): Promise<{ readonly written: Statement; readonly statement: Statement }> {
    const written =
      parameters.length === 0
        ? this.#written
        : parseStatement(this.#text, { postgres: { parameters } });
    if (parameters.length > 0 && !RUN_AS_TREES.has(written.kind))
      throw invalidOperation(
        'invalid parameters',
        'only queries, insert, update and delete take parameters',
      );
    const plain =
      written.kind === 'select' && hasSessionCalls(written)
        ? await runSessionCalls(written, this.#host)
        : written;
    const translated = await this.#translate(plain);
    if (translated.kind !== 'select') return { written, statement: translated };
    const statement = withShape(translated);
    const fill =
      this.#hasRun && !this.#mayNamePublic && fillerOf(statement, this.#text, parameters);
    if (fill) this.#last = { settings: this.#host.settings(), written, fill };
    this.#hasRun = true;
    return { written, statement };
  }

  async #translate(
    written: Statement,
    hasPlaceholder?: TranslationSession['hasPlaceholder'],
  ): Promise<Statement> {
    const host = this.#host;
    const publicSchema = this.#mayNamePublic ? await publicSchemaOf(host) : undefined;
    const settings = (): ReadonlyMap<string, string> => host.settings();
    return translateStatement(written, {
      pid: host.pid,
      dialect: host.dialect,
      database: host.database,
      publicSchema,
      ownTables: this.#mayNamePublic ? await ownTablesIn(this.#text, host) : [],
      settings,
      hasPlaceholder,
      precision: this.#options.precision,
    });
  }

  /** Adds what the translation of a write cannot know. */
  async #completed(statement: Statement): Promise<Statement> {
    if (statement.kind === 'update')
      return withInputForms(statement, await Targets.current(statement.table, this.#host));
    if (statement.kind !== 'insertSelect') return withStoredTypes(statement, this.#host);
    const { rule = statement.rule } = this.#options;
    return rule === undefined ? { ...statement, reportsRepeats: true } : { ...statement, rule };
  }

  #run(statement: Statement, signal: StopSignal): Promise<SqlResult> {
    const { service } = this.#host;
    const context = this.#host.context(signal);
    // The audit log must show the values of a delete or update.
    const text =
      statement.kind === 'delete' || statement.kind === 'update' ? printed(statement) : this.#text;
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
