/** Turns the command line of `taosdemo` into a job. */
import { parseCommandLine, type GivenOptions } from '@tdnode/cli';
import { COLUMN_TYPES, type ColumnType, type Connection, type Job, type TableJob } from './job.ts';
import { JobError } from './job-error.ts';
import { DEFAULT_TABLES, meterTags, plainColumns, plainTags } from './default-job.ts';
import { program } from './options.ts';

/** The action that the command line selects. */
export type Command =
  | { readonly kind: 'help' }
  | { readonly kind: 'version' }
  /**
   * A JSON file describes the job; `overrides` holds the command-line options that take precedence.
   */
  | {
      readonly kind: 'file';
      readonly file: string;
      readonly encoding: string | undefined;
      readonly overrides: Overrides;
    }
  | { readonly kind: 'job'; readonly job: Job };

/** Options that can be combined with `-f`, and override the file. */
export interface Overrides {
  readonly answersYes: boolean;
  readonly seed: number | undefined;
  readonly watchesVgroups: boolean;
}

/**
 * The maximum. The default rows date from 2017, so the server's default of ten years would expire
 * them in 2027.
 */
const KEEP_DAYS = 36_500;

type Given = GivenOptions<typeof program.options>;

/** Parses the arguments after the program's name; throws UsageError or JobError. */
export function parseArguments(args: readonly string[]): Command {
  const given = parseCommandLine(program, args);
  if (given.has('help')) return { kind: 'help' };
  if (given.has('version')) return { kind: 'version' };
  const file = given.get('jobFile');
  if (file === undefined) return { kind: 'job', job: jobOf(given) };
  const overrides = {
    answersYes: given.has('yes'),
    seed: given.has('seed') ? given.get('seed') : undefined,
    watchesVgroups: given.has('watchVgroups'),
  };
  return { kind: 'file', file, encoding: given.get('encoding'), overrides };
}

function jobOf(given: Given): Job {
  const connection = connectionOf(given);
  const script = given.get('script');
  if (script !== undefined) {
    const database = given.has('database') ? given.get('database') : undefined;
    return { kind: 'script', connection, file: script, encoding: given.get('encoding'), database };
  }
  return {
    kind: 'insert',
    connection,
    threads: given.get('threads'),
    createThreads: given.get('threads'),
    rowsPerRequest: given.get('rowsPerRequest'),
    resultFile: given.get('resultFile'),
    seed: given.get('seed'),
    needsConfirmation: !given.has('yes'),
    watchesVgroups: given.has('watchVgroups'),
    runsAggregates: given.has('aggregates'),
    databases: [
      {
        name: given.get('database'),
        drop: given.get('drop') !== 0,
        options: [
          ['replica', given.get('replica')],
          ['keep', KEEP_DAYS],
        ],
        precision: 'ms',
        tables: [tablesOf(given)],
      },
    ],
  };
}

function connectionOf(given: Given): Connection {
  return {
    host: given.get('host'),
    port: given.get('port'),
    user: given.get('user'),
    password: given.get('password'),
    configDir: given.get('configDir'),
  };
}

function tablesOf(given: Given): TableJob {
  return {
    ...DEFAULT_TABLES,
    ...columnsOf(given),
    isNormal: given.has('normalTables'),
    prefix: given.get('prefix'),
    childCount: given.get('tables'),
    insertRows: given.get('rows'),
    interlaceRows: given.get('interlaceRows'),
    intervalMs: given.get('interval'),
    disorderRatio: Math.min(50, given.get('disorderRatio')),
    disorderRange: given.get('disorderRange'),
    via: transportNameOf(given.get('interface'), '-I'),
  };
}

/** The meter schema, unless `-b` or `-l` specifies columns. */
function columnsOf(given: Given): Pick<TableJob, 'columns' | 'tags'> {
  const width = given.get('width');
  const types = given.get('types');
  if (types === undefined && !given.has('columns')) {
    return { columns: DEFAULT_TABLES.columns, tags: meterTags(width) };
  }
  const named = types === undefined ? [] : types.split(',').map((word) => columnType(word, '-b'));
  const count = given.get('columns') ?? named.length;
  return { columns: plainColumns(named, count, width), tags: plainTags(width) };
}

/** Parses a column type. `from` names the option or key for the error message. */
export function columnType(word: string, from: string): ColumnType {
  const type = COLUMN_TYPES.find((one) => one === word.trim().toUpperCase());
  if (type !== undefined) return type;
  throw new JobError(`${from}: ${word.trim()} is not one of ${COLUMN_TYPES.join(', ')}`);
}

/** Parses a transport name. `from` names the option or key for the error message. */
export function transportNameOf(word: string, from: string): 'taosc' | 'rest' {
  const name = word.toLowerCase();
  if (name === 'taosc' || name === 'rest') return name;
  if (name === 'stmt') {
    throw new JobError(`${from}: stmt (prepared statements) is not supported; use taosc or rest`);
  }
  throw new JobError(`${from}: ${word} is not taosc or rest`);
}
