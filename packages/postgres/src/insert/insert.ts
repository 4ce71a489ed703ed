/** `insert … values`, as one typed write. Every value is checked before any is stored. */
import {
  syntaxError,
  systemClock,
  timeZone,
  vectorValue,
  type Claim,
  type TagValue,
} from '@tdnode/common';
import type { RowSet } from '@tdnode/contracts';
import type { Expression } from '@tdnode/sql';
import { prepareOrdinary } from '../statements/ordinary.ts';
import type { PreparedStatement, StatementHost } from '../statements/statement.ts';
import { ColumnInput, type Computed } from './column-input.ts';
import { computeValues, type ByPrecision, type Execution } from './computed-values.ts';
import { directValue } from './direct-values.ts';
import { insertsQuery, isDefault, parseInsert, ruleOf, type InsertClause } from './parse-insert.ts';
import { RowBuilder, type Moment } from './row-builder.ts';
import { inSlices, reworded } from './steps.ts';
import { Targets, columnsOf, pickColumns } from './target.ts';

/** The memory that the parsed values take per character. */
const SYNTAX_BYTES = 20;

/** A clause with the columns and tags that its values go to. */
interface BoundClause {
  readonly clause: InsertClause;
  readonly builder: RowBuilder;
  readonly tags: readonly ColumnInput[];
}

/** Prepares an INSERT. It keeps only the text, so it follows changes of the schema. */
export function prepareInsert(text: string, host: StatementHost): PreparedStatement {
  if (insertsQuery(text)) return prepareOrdinary(text, host);
  return {
    isWrite: true,
    async checkSyntax(signal) {
      await inSlices(parseInsert(text, []), host.account, signal);
    },
    describe: () => Promise.resolve(undefined),
    async execute(parameters, signal) {
      const memory = host.account.claim();
      try {
        const rows = await insert({
          text,
          parameters,
          host,
          signal,
          memory,
          nowMs: systemClock.now(),
        });
        return { kind: 'done', tag: `INSERT 0 ${rows}` };
      } finally {
        memory.set(0);
      }
    },
  };
}

async function insert(execution: Execution): Promise<number> {
  const { text, parameters, host, signal, memory, nowMs } = execution;
  const { user, timezone } = host.context(signal);
  const run = <T>(steps: Generator<void, T>): Promise<T> => inSlices(steps, host.account, signal);
  memory.set(text.length * SYNTAX_BYTES);
  const clauses = await run(parseInsert(text, parameters));
  const names = clauses.flatMap(({ table, using }) => (using ? [table, using.supertable] : table));
  const targets = await Targets.find(names, host, user);
  const { bound, toCompute } = await run(
    bind(clauses, targets, { zone: timeZone(timezone!), nowMs }, memory),
  );
  const computed = await computeValues(toCompute, execution);
  const sets: RowSet[] = [];
  for (const clause of bound) sets.push(await run(rowSetOf(clause, computed, memory)));
  const write = { sets, isPartial: false, nullErases: true, ...ruleOf(text) };
  const { rows, discarded = 0 } = await host.service.writeRows(write, { user, signal });
  return rows - discarded;
}

/** Matches the values with columns, and finds those that need a query. */
function* bind(
  clauses: readonly InsertClause[],
  targets: Targets,
  moment: Moment,
  memory: Claim,
): Generator<void, { bound: BoundClause[]; toCompute: ByPrecision }> {
  const bound: BoundClause[] = [];
  const toCompute: ByPrecision = { ms: [], us: [], ns: [] };
  const match = (row: readonly Expression[], inputs: readonly ColumnInput[]): void => {
    if (row.length !== inputs.length) {
      const names = inputs.map(({ column }) => column.name).join(', ');
      throw syntaxError(
        `${row.length} value(s) instead of ${inputs.length}, for (${names})`,
        row[0]!.start,
      );
    }
    for (let i = 0; i < row.length; i++)
      if (directValue(row[i]!, inputs[i]!) === undefined)
        toCompute[inputs[i]!.context.precision].push(row[i]!);
  };
  for (const clause of clauses) {
    const { table, using, columns, rows } = clause;
    const target = using ? targets.addChild(table, using.supertable) : targets.get(table);
    const builder = new RowBuilder(target, columnsOf(target.table, columns), rows.length, moment);
    const all = using ? target.table.schema.tags : [];
    const listed = using?.names
      ? pickColumns(all, using.names, `"${using.supertable.name}" has no tag`)
      : all;
    const tags = listed.map((tag) => new ColumnInput(tag, builder.inputs[0]!.context));
    match(using?.tags ?? [], tags);
    for (const row of rows) yield match(row, builder.inputs);
    memory.set(memory.bytes + builder.byteSize);
    bound.push({ clause, builder, tags });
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
  const defaulted = builder.inputs.filter((_, i) => rows.some((row) => isDefault(row[i]!)));
  const set = withOmissions(yield* builder.finish(), defaulted);
  if (using === undefined) return set;
  return {
    ...set,
    supertable: using.supertable.name,
    tagNames: tags.map(({ column }) => column.name),
    tables: [{ name: table.name, rows: rows.length, tags: tagValues }],
  };
}

/** Treats the NULLs of these columns as omitted. Single rows cannot be named, as a set may reorder them. */
function withOmissions(set: RowSet, inputs: readonly ColumnInput[]): RowSet {
  if (inputs.length === 0) return set;
  const isListed = set.columns.map(({ name }) => inputs.some(({ column }) => column.name === name));
  return {
    ...set,
    isOmitted: (column, row) =>
      isListed[column]! && vectorValue(set.batch.columns[column]!, row) === null,
  };
}
