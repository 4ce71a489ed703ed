/** `insert … values`, as one typed write. Every value is checked before any is stored. */
import {
  systemClock,
  vectorValue,
  type Claim,
  type StopSignal,
  type TagValue,
} from '@tdnode/common';
import type { RowSet } from '@tdnode/contracts';
import { withValues, type Expression, type Parameter } from '@tdnode/sql';
import { RepeatedTimes, type Repeat } from '@tdnode/coordinator';
import type { Outcome, Rows, StatementHost } from '../statements/statement.ts';
import { PostgresError, SqlState } from '../wire/errors.ts';
import { ColumnInput, type Computed } from './column-input.ts';
import { computeValues, type ByPrecision, type Execution } from './computed-values.ts';
import { directValue } from './direct-values.ts';
import { isDefault, type InsertClause, type InsertValues } from './parse-insert.ts';
import { refuseDifferingRows } from './repeated-rows.ts';
import { resolveClauses, type ResolvedClause } from './resolve-clauses.ts';
import type { Returned } from './returning.ts';
import { RowBuilder, VALUE_BYTES, inputZoneOf } from './row-builder.ts';
import { inSlices, reworded } from './steps.ts';
import { Targets } from './target.ts';

/** The memory per character of the rows that have values in place of parameters. */
const SYNTAX_BYTES = 20;

/** A clause with the values of one execution, and what converts them. */
interface BoundClause {
  readonly clause: InsertClause;
  readonly builder: RowBuilder;
  readonly tags: readonly ColumnInput[];
}

/** Runs the statement. Rejects with TaosError. */
export async function insertValues(
  insert: InsertValues,
  parameters: readonly Parameter[],
  host: StatementHost,
  signal: StopSignal,
): Promise<Outcome> {
  using memory = host.account.claim();
  const { text, tables } = insert;
  const execution = { text, parameters, host, signal, memory, nowMs: systemClock.now() };
  return await Targets.use(tables, host, (targets) => write(insert, targets, execution));
}

async function write(
  insert: InsertValues,
  targets: Targets,
  execution: Execution,
): Promise<Outcome> {
  const { text, rule, conflict } = insert;
  const { parameters, host, signal, memory } = execution;
  await memory.wait(parameters.length === 0 ? 0 : text.length * SYNTAX_BYTES);
  const resolved = await resolveClauses(insert, targets, host, signal);
  const { bound, toCompute } = await inSlices(bind(resolved, execution), host.account, signal);
  const computed = await computeValues(toCompute, execution);
  const sets: RowSet[] = [];
  for (const clause of bound) {
    const set = await inSlices(rowSetOf(clause, computed, memory), host.account, signal);
    // `do update` assigns a default like any other value.
    sets.push(conflict === undefined ? withOmissions(set, clause) : set);
  }
  const repeat = repeatIn(sets, resolved);
  // A statement with a rule has said what is to become of duplicates.
  if (rule === undefined) refuseDifferingRows(repeat);
  if (repeat !== undefined && conflict?.rule === 'overwrite')
    throw new PostgresError(
      SqlState.cardinalityViolation,
      `do update cannot affect a row a second time: several rows for "${repeat.table}" have the same timestamp`,
    );
  const { returned } = resolved[0]!;
  const result = returned && resultOf(returned, bound[0]!.builder, memory);
  const {
    rows,
    discarded = 0,
    warning,
  } = await host.service.writeRows(
    { sets, isPartial: false, nullErases: true, rule },
    host.context(signal),
  );
  if (warning !== undefined) host.warn(SqlState.warning, warning);
  const tag = `INSERT 0 ${rows - discarded}`;
  return result === undefined ? { kind: 'done', tag } : { kind: 'rows', result, tag };
}

function resultOf(
  { sources, columns, precision }: Returned,
  builder: RowBuilder,
  memory: Claim,
): Rows {
  const { rows } = builder;
  memory.set(memory.bytes + sources.length * rows * VALUE_BYTES);
  const batch = { rows, columns: sources.map((column) => builder.vectorOf(column)) };
  return { kind: 'rows', columns, precision, batches: [batch] };
}

function repeatIn(
  sets: readonly RowSet[],
  resolved: readonly ResolvedClause[],
): Repeat | undefined {
  if (sets.length === 1 && sets[0]!.batch.rows === 1) return undefined;
  const times = new RepeatedTimes();
  const repeats = sets.flatMap(
    (set, i) => times.add(set, resolved[i]!.target.schema.columns[0]!.name) ?? [],
  );
  return repeats.find(({ differs }) => differs) ?? repeats[0];
}

/** Puts in the values of the parameters, and finds the expressions that need a query. */
function* bind(
  resolved: readonly ResolvedClause[],
  { parameters, host, signal, memory, nowMs }: Execution,
): Generator<void, { bound: BoundClause[]; toCompute: ByPrecision }> {
  const moment = { zone: inputZoneOf(host.context(signal)), nowMs };
  const bound: BoundClause[] = [];
  const toCompute: ByPrecision = { ms: [], us: [], ns: [] };
  const used = { arrayItems: 0 };
  const bindRow = (
    written: readonly Expression[],
    inputs: readonly ColumnInput[],
  ): readonly Expression[] => {
    const row =
      parameters.length === 0
        ? written
        : written.map((value) => withValues(value, parameters, used));
    for (let i = 0; i < row.length; i++)
      if (directValue(row[i]!, inputs[i]!) === undefined)
        toCompute[inputs[i]!.context.precision].push(row[i]!);
    return row;
  };
  for (const { clause, target, columns, tags: listed } of resolved) {
    const builder = new RowBuilder(target, columns, clause.rows.length, moment);
    const tags = listed.map((tag) => new ColumnInput(tag, builder.inputs[0]!.context));
    const using = clause.using && { ...clause.using, tags: bindRow(clause.using.tags, tags) };
    const rows: (readonly Expression[])[] = [];
    for (const row of clause.rows) {
      rows.push(bindRow(row, builder.inputs));
      yield;
    }
    memory.set(memory.bytes + builder.byteSize);
    bound.push({ clause: { ...clause, using, rows }, builder, tags });
  }
  return { bound, toCompute };
}

function* rowSetOf(
  { clause, builder, tags }: BoundClause,
  computed: ReadonlyMap<Expression, Computed>,
  memory: Claim,
): Generator<void, RowSet> {
  const { table, using, rows } = clause;
  const valueOf = (expression: Expression, input: ColumnInput): TagValue => {
    try {
      const constant = directValue(expression, input);
      return constant ? input.ofConstant(constant) : input.ofComputed(computed.get(expression)!);
    } catch (error) {
      const place = tags.includes(input) ? 'tags' : `row ${builder.rows + 1}`;
      throw reworded(
        error,
        (message) => `${place} of "${table.name}": ${message}`,
        expression.start,
      );
    }
  };
  const tagValues = tags.map((input, i) => valueOf(using!.tags[i]!, input));
  // A long parameter may be used many times, so the statement's length is no bound.
  let otherBytes = memory.bytes - builder.byteSize;
  for (const value of tagValues) if (value instanceof Uint8Array) otherBytes += value.length;
  for (const row of rows) {
    for (let i = 0; i < row.length; i++) builder.append(i, valueOf(row[i]!, builder.inputs[i]!));
    memory.set(otherBytes + builder.byteSize);
    yield;
  }
  const set = yield* builder.finish();
  if (using === undefined) return set;
  return {
    ...set,
    supertable: using.supertable.name,
    tagNames: tags.map(({ column }) => column.name),
    tables: [{ name: table.name, rows: rows.length, tags: tagValues }],
  };
}

/** Treats the NULLs of columns with a `default` as omitted. Single rows cannot be named, as a set may reorder them. */
function withOmissions(set: RowSet, { clause, builder }: BoundClause): RowSet {
  const inputs = builder.inputs.filter((_, i) => clause.rows.some((row) => isDefault(row[i]!)));
  if (inputs.length === 0) return set;
  const isListed = set.columns.map(({ name }) => inputs.some(({ column }) => column.name === name));
  return {
    ...set,
    isOmitted: (column, row) =>
      isListed[column]! && vectorValue(set.batch.columns[column]!, row) === null,
  };
}
