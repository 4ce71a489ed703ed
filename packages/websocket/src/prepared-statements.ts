/**
 * Prepared statements (docs/internals/protocols/websocket.md), in both APIs: `stmt2_*` for Java,
 * Node, Python and Rust, and the older `init`, `prepare`, … for Go. Both bind values to a
 * statement's `?` placeholders and execute it.
 */
import {
  ErrorCode,
  SqlType,
  TaosError,
  invalidOperation,
  type Account,
  type Claim,
  type Column,
  type Precision,
  type SqlDialect,
} from '@tdnode/common';
import {
  isPreparedInsert,
  parsePreparedInsert,
  placeholdersOf,
  type BoundValue,
} from '@tdnode/sql';
import type { DataService } from '@tdnode/coordinator';
import type { BindFields } from './prepared/bind-fields.ts';
import { literalAt, type BoundColumn, type BoundTable } from './prepared/bound-column.ts';
import { readJsonTags } from './prepared/json-tags.ts';
import { PreparedInserter, type InsertLogin } from './prepared/prepared-insert.ts';
import { readBindMessage } from './bind-message.ts';
import { BinaryAction, type BinaryMessage, type Members, type TextMessage } from './messages.ts';
import { widthOf } from './raw-block.ts';
import { readRawBlock } from './raw-block-reader.ts';

/** The parts of a connection that its prepared statements use. */
export interface StatementHost {
  readonly data: DataService;
  /** Pays for the statements and their bound values. */
  readonly account: () => Account;
  readonly login: () => Omit<InsertLogin, 'dialect'>;
  /** The dialect of the connection's statements. */
  readonly dialect: () => Promise<SqlDialect>;
  /** Runs a statement and returns the members of its response, including the result's `id`. */
  readonly query: (sql: string, values: readonly BoundValue[]) => Promise<Members>;
  /** Frees an open result. */
  readonly free: (id: number) => void;
}

/**
 * The limits on open statements per connection, and on bytes bound to a statement before it
 * executes.
 */
const MAX_STATEMENTS = 1000;
const MAX_BOUND_BYTES = 64 * 1024 * 1024;
/** The memory that a statement takes per character, and that the objects of a bound column take. */
const SYNTAX_BYTES = 20;
const COLUMN_BYTES = 512;

/** The protocol's codes for the kinds of placeholder. */
const bindTypes = { column: 1, tag: 2, table: 4 } as const;
const precisions: readonly Precision[] = ['ms', 'us', 'ns'];
/** The size of a database-qualified table name, as TDengine reports it. */
const TABLE_NAME_BYTES = 271;

interface Statement {
  sql: string;
  inserter: PreparedInserter | undefined;
  bound: BoundTable[];
  boundBytes: number;
  readonly sqlMemory: Claim;
  readonly boundMemory: Claim;
  /** The table name and tags, which the older API sets in separate requests. */
  table: string | undefined;
  tags: readonly BoundColumn[];
  /** The response of an executed query, kept until the client requests the result. */
  result: Members | undefined;
}

/** The open statements of a connection, with the values bound to them. */
export class PreparedStatements {
  readonly #host: StatementHost;
  readonly #statements = new Map<number, Statement>();
  #last = 0;

  constructor(host: StatementHost) {
    this.#host = host;
  }

  /** Whether this class handles the action. */
  static handles(action: string): boolean {
    return actions.has(action);
  }

  /** Whether `bind` handles the binary action. */
  static binds(action: number): boolean {
    return (
      action === BinaryAction.setTags ||
      action === BinaryAction.bind ||
      action === BinaryAction.bind2
    );
  }

  /** Handles a JSON request, and returns the members of its response. */
  async handle(message: TextMessage): Promise<Members> {
    const { action, args } = message;
    if (action === 'init' || action === 'stmt2_init') return { stmt_id: this.#open() };
    const id = Number(args['stmt_id']);
    if (action !== 'stmt2_close')
      return { stmt_id: id, ...(await this.#run(message, this.#get(id))) };
    this.close(id);
    return { stmt_id: id };
  }

  async #run(message: TextMessage, statement: Statement): Promise<Members> {
    const { action, args } = message;
    switch (action) {
      case 'prepare':
      case 'stmt2_prepare':
        return this.#prepare(statement, args);
      case 'set_table_name':
        countBound(statement, message.text.length);
        statement.table = String(args['name']);
        return {};
      case 'set_tags': {
        const inserter = inserterOf(statement);
        const tags = inserter.mayHaveTags ? (await inserter.fields()).fields.tags : [];
        countBound(statement, message.text.length);
        statement.tags = readJsonTags(message, tags);
        return {};
      }
      case 'add_batch':
        return {};
      case 'exec':
      case 'stmt2_exec':
        return this.#execute(statement);
      case 'get_tag_fields':
      case 'get_col_fields': {
        const { fields, precision } = await inserterOf(statement).fields();
        const columns = action === 'get_tag_fields' ? fields.tags : fields.columns;
        return { fields: columns.map((column) => fieldOf(column, precision)) };
      }
      case 'stmt_num_params':
        return { num_params: placeholdersOf(statement.sql).length };
      default: {
        const { result } = statement;
        if (result === undefined)
          throw invalidOperation('invalid result', 'the statement has none');
        statement.result = undefined;
        return { ...result, result_id: result['id'] };
      }
    }
  }

  /** Binds the values of a binary request. */
  bind({ action, resultId: id, body, block }: BinaryMessage): Members {
    const statement = this.#get(id);
    countBound(statement, body.length);
    if (action === BinaryAction.setTags) statement.tags = readRawBlock(block);
    else {
      const { table: name, tags: given, boundMemory } = statement;
      const tables =
        action === BinaryAction.bind2
          ? readBindMessage(body)
          : [{ name, tags: given, columns: readRawBlock(block) }];
      const count = tables.reduce(
        (sum, { tags, columns }) => sum + 1 + tags.length + columns.length,
        0,
      );
      boundMemory.set(boundMemory.bytes + count * COLUMN_BYTES);
      for (const table of tables) statement.bound.push(table);
    }
    return { stmt_id: id };
  }

  #open(): number {
    if (this.#statements.size >= MAX_STATEMENTS)
      throw invalidOperation(
        'too many statements',
        `${MAX_STATEMENTS} are open on this connection`,
      );
    const account = this.#host.account();
    const id = ++this.#last;
    this.#statements.set(id, {
      sql: '',
      inserter: undefined,
      bound: [],
      boundBytes: 0,
      sqlMemory: account.claim(),
      boundMemory: account.claim(),
      table: undefined,
      tags: [],
      result: undefined,
    });
    return id;
  }

  #get(id: number): Statement {
    const statement = this.#statements.get(id);
    if (statement !== undefined) return statement;
    throw invalidOperation('invalid statement', `there is no statement ${id} on this connection`);
  }

  /** Frees a statement and its result, if it is open. */
  close(id: number): void {
    const statement = this.#statements.get(id);
    if (statement === undefined) return;
    if (statement.result !== undefined) this.#host.free(Number(statement.result['id']));
    statement.sqlMemory.set(0);
    clearBound(statement);
    this.#statements.delete(id);
  }

  async #prepare(statement: Statement, args: Members): Promise<Members> {
    const sql = String(args['sql']);
    const isInsert = isPreparedInsert(sql);
    statement.sqlMemory.set(sql.length * SYNTAX_BYTES);
    statement.sql = sql;
    clearBound(statement);
    if (!isInsert) {
      statement.inserter = undefined;
      return { is_insert: false, fields: null, fields_count: placeholdersOf(sql).length };
    }
    // Without placeholders, the statement runs as plain SQL.
    if (placeholdersOf(sql).length === 0) {
      statement.inserter = undefined;
      return { is_insert: true, fields: [], fields_count: 0 };
    }
    const dialect = await this.#host.dialect();
    statement.inserter = new PreparedInserter(
      parsePreparedInsert(sql, { dialect }),
      { ...this.#host.login(), dialect },
      this.#host.data,
    );
    if (args['get_fields'] !== true) return { is_insert: true, fields: null, fields_count: 0 };
    const { fields, precision } = await statement.inserter.fields();
    const list = fieldsInOrder(fields, precision);
    return { is_insert: true, fields: list, fields_count: list.length };
  }

  async #execute(statement: Statement): Promise<Members> {
    const { bound, inserter, sql } = statement;
    if (inserter !== undefined) {
      return inserter.write(bound).finally(() => clearBound(statement));
    }
    const [parameters] = bound;
    clearBound(statement);
    const values = parameters?.columns.map((column) => literalAt(column, 0)) ?? [];
    const response = await this.#host.query(sql, values);
    const { warning } = response;
    const warned = warning === undefined ? {} : { warning };
    if (response['is_update'] === true) return { affected: response['affected_rows'], ...warned };
    if (statement.result !== undefined) this.#host.free(Number(statement.result['id']));
    statement.result = response;
    return { affected: 0, ...warned };
  }
}

const actions: ReadonlySet<string> = new Set([
  'stmt2_init',
  'stmt2_prepare',
  'stmt2_exec',
  'stmt2_result',
  'stmt2_close',
  'init',
  'prepare',
  'set_table_name',
  'set_tags',
  'add_batch',
  'exec',
  'use_result',
  'get_tag_fields',
  'get_col_fields',
  'stmt_num_params',
]);

function countBound(statement: Statement, bytes: number): void {
  statement.boundBytes += bytes;
  if (statement.boundBytes > MAX_BOUND_BYTES)
    throw invalidOperation('invalid parameters', `more than ${MAX_BOUND_BYTES} bytes are bound`);
  statement.boundMemory.set(statement.boundMemory.bytes + bytes);
}

function clearBound(statement: Statement): void {
  statement.bound = [];
  statement.boundBytes = 0;
  statement.boundMemory.set(0);
}

function inserterOf({ inserter }: Statement): PreparedInserter {
  if (inserter !== undefined) return inserter;
  throw new TaosError(ErrorCode.TSC_INVALID_OPERATION, undefined, {
    detail: 'only an insert has fields',
  });
}

function fieldOf(column: Column, precision: Precision): Members {
  const { name, type } = column;
  return {
    name,
    field_type: type,
    precision: type === SqlType.TIMESTAMP ? precisions.indexOf(precision) : 0,
    scale: 0,
    bytes: widthOf(column),
  };
}

function fieldsInOrder({ order, tags, columns }: BindFields, precision: Precision): Members[] {
  let tag = 0;
  let column = 0;
  return order.map((kind) => {
    const bind_type = bindTypes[kind];
    if (kind === 'tag') return { ...fieldOf(tags[tag++]!, precision), bind_type };
    if (kind === 'column') return { ...fieldOf(columns[column++]!, precision), bind_type };
    return {
      name: 'tbname',
      field_type: SqlType.BINARY,
      // The Node connector takes the precision of all times from the first field.
      precision: precisions.indexOf(precision),
      scale: 0,
      bytes: TABLE_NAME_BYTES,
      bind_type,
    };
  });
}
