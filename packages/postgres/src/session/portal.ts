import { StopController, type Account } from '@tdnode/common';
import { OPEN_TYPE, ParameterTypes, type Parameter } from '@tdnode/sql';
import type { Outcome, PreparedStatement, ResultShape } from '../statements/statement.ts';
import { requireType } from '../types/parameters.ts';
import type { Format } from '../types/value-encoder.ts';
import { PostgresError, SqlState } from '../wire/errors.ts';
import { RowSource } from './row-source.ts';

/** A statement of a Parse or Query message. */
export interface ParsedStatement {
  /** Undefined if the message had no statement. */
  readonly prepared: PreparedStatement | undefined;
  /** The text of the whole message, and where the statement starts in it. */
  readonly source: string;
  readonly start: number;
  /** The types of the parameters as the client gave them, and with the open ones inferred. */
  readonly declaredOids: readonly number[];
  inferredOids?: readonly number[];
  /** The signature of the columns that the client last got for it or one of its portals. */
  described: string | undefined;
}

const CLOSED = new PostgresError(SqlState.invalidCursorName, 'the portal has been closed');
const PARAMETER_BYTES = 96;
/** The memory of a statement per character, with its syntax tree. */
export const SYNTAX_BYTES = 22;

/** One execution of a statement, whose rows can be fetched in parts. It is also its stop signal. */
export class Portal extends StopController {
  readonly statement: ParsedStatement;
  readonly parameters: readonly Parameter[];
  /** Of the result: none for text, one for all columns, or one for each. */
  readonly formats: readonly Format[];
  /** The signature of the columns that the client last got for this portal. */
  described: string | undefined;
  /** Whether it outlives its transaction. */
  isHeld = false;
  /** Set by `start`. */
  outcome: Outcome | undefined;
  rows: RowSource | undefined;

  constructor(
    statement: ParsedStatement,
    parameters: readonly Parameter[],
    formats: readonly Format[],
  ) {
    super();
    this.statement = statement;
    this.parameters = parameters;
    this.formats = formats;
  }

  /** The columns, found without starting it. */
  async shape(): Promise<ResultShape | undefined> {
    const { outcome, statement } = this;
    if (outcome !== undefined) return outcome.kind === 'rows' ? outcome.result : undefined;
    return statement.prepared?.describe(parameterTypesOf(statement), this);
  }

  /** Executes the statement, which is not empty. */
  async start(account: Account): Promise<Outcome> {
    const outcome = await this.statement.prepared!.execute(this.parameters, this);
    if (outcome.kind === 'rows') this.rows = new RowSource(outcome.result, account);
    this.outcome = outcome;
    return outcome;
  }

  /** Stops whatever still runs. */
  close(): Promise<void> | undefined {
    const closed = this.rows?.close();
    this.abort(CLOSED);
    return closed;
  }
}

/** The types with which a description of the statement starts. Throws PostgresError if one is not supported. */
export function parameterTypesOf(statement: ParsedStatement): ParameterTypes {
  const oids = statement.inferredOids ?? statement.declaredOids;
  for (const oid of oids) if (oid !== OPEN_TYPE) requireType(oid);
  return new ParameterTypes(oids);
}

/** The memory that a value takes. */
export function parameterBytes(parameter: Parameter): number {
  if (parameter.type === 'array')
    return parameter.items.reduce((sum, item) => sum + parameterBytes(item), PARAMETER_BYTES);
  return PARAMETER_BYTES + (parameter.type === 'null' ? 0 : parameter.text.length * 2);
}
