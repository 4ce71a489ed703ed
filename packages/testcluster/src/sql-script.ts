/** The commands of the SQL scripts in packages/query/testdata. */
import { decode, encode } from '@tdnode/codec';
import {
  MAX_TIMESTAMP_BYTES,
  SqlType,
  TaosError,
  TimestampFormatter,
  errorMessageOf,
  isSqlDialect,
  stringText,
  timeZone,
  typeName,
  vectorValue,
  type Precision,
  type SqlDialect,
} from '@tdnode/common';
import { BUILD_LEVEL, runnableFragment, type VnodeService } from '@tdnode/contracts';
import type { Coordinator } from '@tdnode/coordinator';
import { withoutPushDown } from '@tdnode/query';
import { ManualClock, MemoryFileSystem, type ScriptCommand } from '@tdnode/testkit';
import { DirectServer } from './direct-server.ts';

const NOW = Date.UTC(2024, 5, 1);
const ROWS_PER_INSERT = 2000;

/** The state of one script. */
export class SqlScript {
  /** Internal errors, and queries whose forms or runs disagree. */
  readonly faults: string[] = [];
  readonly #server: DirectServer;
  #dialect: SqlDialect = 3;
  #timezone = 'UTC';
  #ordinary: Coordinator;
  /** Runs queries without push-down. It is separate, because a coordinator caches plans. */
  #central: Coordinator;

  static async open(): Promise<SqlScript> {
    const server = await DirectServer.open(new MemoryFileSystem(), new ManualClock(NOW));
    await server.sql('create database d keep 36500 vgroups 3');
    return new SqlScript(server);
  }

  private constructor(server: DirectServer) {
    this.#server = server;
    this.#ordinary = this.#coordinator();
    this.#central = this.#coordinator();
  }

  async run({ name, words, options, input, line }: ScriptCommand): Promise<string> {
    const statements = input.split(/;\n/u);
    switch (name) {
      case 'set':
        return this.#set(options);
      case 'statement':
        return this.#executeAll(statements);
      case 'insert':
        return this.#executeAll(generateInserts(input, Number(options.get('rows'))));
      case 'query':
        return this.#query(statements, words, line);
      default:
        this.faults.push(`line ${line}: unknown command ${name}`);
        return '';
    }
  }

  close(): Promise<void> {
    return this.#server.close();
  }

  #set(options: ReadonlyMap<string, string>): string {
    const dialect = Number(options.get('dialect') ?? this.#dialect);
    if (!isSqlDialect(dialect)) throw new Error(`there is no dialect ${dialect}`);
    this.#dialect = dialect;
    this.#timezone = options.get('tz') ?? this.#timezone;
    if (!options.has('memory')) return '';
    this.#ordinary = this.#coordinator(Number(options.get('memory')));
    this.#central = this.#coordinator(Number(options.get('memory')));
    return '';
  }

  #coordinator(queryMemoryBytes = 64 << 20): Coordinator {
    return this.#server.newCoordinator({
      vnodes: withEncodedFragments(this.#server.vnodes),
      queryMemoryBytes,
    });
  }

  /** Stops at the first statement with an output, which is usually an error. */
  async #executeAll(statements: Iterable<string>): Promise<string> {
    for (const sql of statements) {
      const output = await this.#execute(this.#ordinary, sql, []);
      if (output !== '') return output;
    }
    return '';
  }

  async #query(forms: readonly string[], words: readonly string[], line: number): Promise<string> {
    const ordinary = (sql: string): Promise<string> => this.#execute(this.#ordinary, sql, words);
    const central = (sql: string): Promise<string> =>
      withoutPushDown(() => this.#execute(this.#central, sql, words));
    const runs = {
      planned: ordinary,
      preparing: ordinary,
      prepared: ordinary,
      ...(words.includes('pushed') ? {} : { 'without push-down': central }),
    };
    let first: string | undefined;
    for (const sql of forms)
      for (const [run, execute] of Object.entries(runs)) {
        const output = await execute(sql);
        first ??= output;
        if (output === first) continue;
        this.faults.push(`line ${line}, ${run}: ${sql}\n${output}\nbut first:\n${first}`);
        break;
      }
    return first!;
  }

  async #execute(coordinator: Coordinator, sql: string, words: readonly string[]): Promise<string> {
    try {
      const result = await coordinator.execute(Buffer.from(sql), {
        user: 'root',
        password: '',
        pathDb: 'd',
        dialect: this.#dialect,
        timezone: this.#timezone,
        signal: undefined,
        clientAddress: '127.0.0.1',
      });
      if (result.kind === 'affected') return '';
      const { columns } = result;
      const printers = columns.map(({ type, precision = result.precision }) =>
        printerOf(type, precision, this.#timezone),
      );
      const lines: string[] = [];
      for await (const batch of result.batches)
        for (let row = 0; row < batch.rows; row++) {
          const cells = printers.map((print, i) => print(vectorValue(batch.columns[i]!, row)));
          lines.push(cells.join(' | '));
        }
      if (words.includes('sorted')) lines.sort();
      if (words.includes('types'))
        lines.unshift(columns.map(({ name, type }) => `${name} ${typeName(type)}`).join(' | '));
      if (lines.length === 0) lines.push('(no rows)');
      if (words.includes('warning')) lines.push(`warning: ${result.warning ?? '(none)'}`);
      return lines.join('\n');
    } catch (error) {
      if (!(error instanceof TaosError))
        this.faults.push(`${sql}\n${error instanceof Error ? error.stack : String(error)}`);
      return `error: ${errorMessageOf(error)}`;
    }
  }
}

type Value = ReturnType<typeof vectorValue>;

/** Returns the function that prints a column's values. A formatter is fast only if it is reused. */
function printerOf(
  type: SqlType,
  precision: Precision,
  timezone: string,
): (value: Value) => string {
  if (type !== SqlType.TIMESTAMP) return (value) => cellOf(value, type);
  const formatter = new TimestampFormatter(timeZone(timezone), precision, 'local');
  const text = Buffer.alloc(MAX_TIMESTAMP_BYTES);
  return (value) => {
    if (value === null || value instanceof Uint8Array) return cellOf(value, type);
    const end =
      typeof value === 'bigint'
        ? formatter.writeWide(text, 0, value)
        : formatter.write(text, 0, value);
    return text.toString('latin1', 0, end).replace(/\.0+$/u, '');
  };
}

function cellOf(value: Value, type: SqlType): string {
  if (value === null) return 'NULL';
  if (type === SqlType.JSON) return stringText(value as Uint8Array, SqlType.NCHAR);
  if (value instanceof Uint8Array) return stringText(value, type) || "''";
  if (type === SqlType.BOOL) return String(value !== 0);
  if (typeof value === 'bigint' || Number.isInteger(value)) return String(value);
  // The last digits of a sum depend on the order of its terms.
  return String(Number(value.toPrecision(type === SqlType.FLOAT ? 7 : 12)));
}

const OPERATIONS: Readonly<Record<string, (a: number, b: number) => number>> = {
  '+': (a, b) => a + b,
  '-': (a, b) => a - b,
  '*': (a, b) => a * b,
  '/': (a, b) => Math.floor(a / b),
  '%': (a, b) => a % b,
};

/** Repeats a clause of an insert, with `{i*7%100}` and the like evaluated for each row. */
function* generateInserts(clause: string, rows: number): Generator<string> {
  const row = (i: number): string =>
    clause.replaceAll(/\{i([-+*/%\d]*)\}/gu, (_, steps: string) => {
      let value = i;
      for (const [, sign, operand] of steps.matchAll(/(\D)(\d+)/gu))
        value = OPERATIONS[sign!]!(value, Number(operand));
      return String(value);
    });
  for (let from = 0; from < rows; from += ROWS_PER_INSERT) {
    const length = Math.min(ROWS_PER_INSERT, rows - from);
    yield `insert into ${Array.from({ length }, (_, i) => row(from + i)).join(' ')}`;
  }
}

/** Passes fragments through their encoding, as between dnodes. */
function withEncodedFragments(vnodes: VnodeService): VnodeService {
  const query: VnodeService['query'] = (request) => {
    const bytes = encode(runnableFragment, request.fragment, BUILD_LEVEL);
    return vnodes.query({ ...request, fragment: decode(runnableFragment, bytes, BUILD_LEVEL) });
  };
  return { ...vnodes, query };
}
