/** Turns the command line of `taosdump` into what to do. */
import { UsageError, parseCommandLine, type GivenOptions } from '@tdnode/cli';
import { dequoteName } from '@tdnode/sql';
import { program } from './options.ts';

/** The server address and credentials. */
export interface Connection {
  readonly host: string;
  readonly port: number;
  readonly user: string;
  readonly password: string;
  readonly configDir: string | undefined;
}

/** Options common to all commands. */
interface Common {
  readonly connection: Connection;
  readonly resultFile: string;
  readonly threads: number;
  /** undefined: all. */
  readonly databases: readonly string[] | undefined;
}

/** Dumps a cluster to files. */
export interface DumpCommand extends Common {
  readonly kind: 'out';
  readonly folder: string;
  readonly tables: readonly string[] | undefined;
  readonly from: string | undefined;
  readonly to: string | undefined;
  readonly schemaOnly: boolean;
  readonly withoutProperties: boolean;
  readonly withSystem: boolean;
  /** 0 chooses a value from the number of tables. */
  readonly tablesPerFile: number;
  readonly format: 'parquet' | 'csv';
  /** The URL of a REST API to read instead of `connection`'s host and port. */
  readonly rest: string | undefined;
  readonly restLogin: Pick<Connection, 'user' | 'password'>;
}

/** Another name for a database, or for one of its tables. */
export interface Rename {
  readonly db: string;
  readonly table: string | undefined;
  readonly name: string;
}

/** The part of a dump to use, and its new names. */
export interface Choice {
  /** undefined: all. */
  readonly databases: readonly string[] | undefined;
  /** Whether `databases` are operands, which may also be a database and its tables. */
  readonly mayNameTables: boolean;
  /** undefined: all. */
  readonly tables: readonly string[] | undefined;
  readonly renames: readonly Rename[];
}

/** Restores files into a cluster. */
export interface RestoreCommand extends Common, Choice {
  readonly kind: 'in';
  readonly folder: string;
  readonly schemaOnly: boolean;
  readonly rowsPerStatement: number;
  readonly maxSqlBytes: number;
  readonly overwrites: boolean;
  readonly replacesTags: boolean;
  /** Default: next to the dump. */
  readonly stateFile: string | undefined;
}

/** `check`: files against the manifest; `verify`: the cluster's tables too. */
export interface VerifyCommand extends Common, Choice {
  readonly kind: 'check' | 'verify';
  readonly folder: string;
}

/** Dumps a server over REST, and restores that dump into the cluster. */
export interface MoveCommand {
  readonly kind: 'move';
  readonly dump: DumpCommand & { readonly rest: string };
  readonly restore: RestoreCommand;
}

/** The action that the command line selects. */
export type Command =
  | { readonly kind: 'help' }
  | { readonly kind: 'version' }
  | DumpCommand
  | MoveCommand
  | RestoreCommand
  | VerifyCommand;

type Given = GivenOptions<typeof program.options>;

/** Parses the arguments after the program's name; throws UsageError. */
export function parseArguments(args: readonly string[]): Command {
  const given = parseCommandLine(program, args);
  if (given.has('help')) return { kind: 'help' };
  if (given.has('version')) return { kind: 'version' };
  const encoding = given.get('encoding');
  if (!/^utf-?8$/i.test(encoding)) throw new UsageError(`-e ${encoding}: dumps are UTF-8`);
  if (given.has('avro')) {
    throw new UsageError('-v: Avro is not supported, files are Parquet; --csv writes CSV');
  }
  const inpath = given.get('inpath');
  if (inpath !== undefined && given.has('outpath')) {
    throw new UsageError('-i (restore) and -o (dump) cannot be combined');
  }
  if (given.has('move')) return moveCommand(given);
  if (inpath !== undefined) return restoreCommand(given, inpath);
  if (given.has('verify') || given.has('check')) {
    throw new UsageError('--verify and --check need a dump folder: -i <folder>');
  }
  if (given.has('tables') || given.has('rename') || given.has('replaceTags')) {
    throw new UsageError('--tables, --rename and --replace-tags need a dump folder: -i <folder>');
  }
  if (given.has('overwrite')) throw new UsageError('--overwrite needs a dump folder: -i <folder>');
  return dumpCommand(given);
}

function dumpCommand(given: Given): DumpCommand {
  const names = namesOf(given);
  const isList = given.has('databases');
  const all = given.has('allDatabases');
  if (names.length === 0 && !all) {
    throw new UsageError(
      'specify what to dump: -A for all databases, -D <databases>, or <database> [tables]',
    );
  }
  return {
    kind: 'out',
    ...commonOf(given),
    folder: given.get('outpath'),
    databases: all ? undefined : isList ? names : names.slice(0, 1),
    tables: all || isList || names.length < 2 ? undefined : names.slice(1),
    from: given.get('startTime'),
    to: given.get('endTime'),
    schemaOnly: given.has('schemaOnly'),
    withoutProperties: given.has('withoutProperties'),
    withSystem: given.has('allowSystem'),
    tablesPerFile: given.get('tablesPerFile') ?? 0,
    format: given.has('csv') ? 'csv' : 'parquet',
    rest: restUrl(given.get('rest')),
    restLogin: {
      user: given.get('restUser') ?? given.get('user'),
      password: given.get('restPassword') ?? given.get('password'),
    },
  };
}

function moveCommand(given: Given): MoveCommand {
  const { rest, ...dump } = dumpCommand(given);
  if (rest === undefined) throw new UsageError('--move needs a source: --rest <url>');
  if (!given.has('outpath'))
    throw new UsageError('--move needs a folder for its dump: -o <folder>');
  if (given.has('csv') || given.has('verify') || given.has('check') || given.has('tables'))
    throw new UsageError('--move cannot go with --csv, --verify, --check or --tables');
  // The dump has only what was chosen, so all of it is restored.
  const all = { databases: undefined, tables: undefined, mayNameTables: false };
  const choice = {
    ...commonOf(given),
    ...all,
    folder: dump.folder,
    renames: renamesOf(given.all('rename')),
  };
  return {
    kind: 'move',
    dump: { ...dump, rest },
    restore: { kind: 'in', ...choice, ...restoreOptions(given) },
  };
}

/** The URL up to `/rest`, which the user may include. */
function restUrl(text: string | undefined): string | undefined {
  if (text === undefined) return undefined;
  const url = URL.canParse(text) ? new URL(text) : undefined;
  if (url === undefined || !/^https?:$/.test(url.protocol))
    throw new UsageError(`--rest ${text}: expected a URL such as http://host:6041`);
  if (url.username !== '') throw new UsageError('--rest: give user and password with -u and -p');
  return url.origin + url.pathname.replace(/\/rest(?:\/.*|$)|\/$/, '');
}

function restoreCommand(given: Given, folder: string): RestoreCommand | VerifyCommand {
  if (given.has('rest')) throw new UsageError('--rest is a source of dumps and cannot go with -i');
  const tables = namesIn(given.all('tables'));
  if (given.has('tables') && tables.length === 0) throw new UsageError('--tables names no table');
  const common = {
    ...commonOf(given),
    folder,
    mayNameTables: !given.has('databases'),
    tables: tables.length === 0 ? undefined : tables,
    renames: renamesOf(given.all('rename')),
  };
  if (given.has('check')) return { kind: 'check', ...common };
  if (given.has('verify')) return { kind: 'verify', ...common };
  return { kind: 'in', ...common, ...restoreOptions(given) };
}

function restoreOptions(
  given: Given,
): Omit<RestoreCommand, 'kind' | 'folder' | keyof Common | keyof Choice> {
  return {
    schemaOnly: given.has('schemaOnly'),
    rowsPerStatement: given.get('rowsPerStatement'),
    maxSqlBytes: given.get('maxSqlBytes'),
    overwrites: given.has('overwrite'),
    replacesTags: given.has('replaceTags'),
    stateFile: given.get('stateFile'),
  };
}

function commonOf(given: Given): Common {
  const names = namesOf(given);
  return {
    connection: {
      host: given.get('host'),
      port: given.get('port'),
      user: given.get('user'),
      password: given.get('password'),
      configDir: given.get('configDir'),
    },
    resultFile: given.get('resultFile'),
    threads: given.get('threads'),
    databases: names.length === 0 ? undefined : names,
  };
}

/** The databases or tables that `-D` and the operands name. */
function namesOf(given: Given): string[] {
  return namesIn([...given.all('databases'), ...given.operands]);
}

function namesIn(lists: readonly string[]): string[] {
  const names = lists.flatMap((list) => list.split(',')).filter((name) => name !== '');
  return names.map(parseName);
}

/** Names are folded to lower case unless they are in backquotes. */
function parseName(name: string): string {
  return /^`.+`$/.test(name) ? dequoteName(name) : name.toLowerCase();
}

const NAME = '(`(?:[^`]|``)+`|[^`.=,|]+)';
/** Later versions of TDengine separate renames with `|`. */
// Backtracking: it is sticky, and each name can end in only one place.
const RENAME = new RegExp(`${NAME}(?:\\.${NAME})?=${NAME}(?:[,|]|$)`, 'gy');

function renamesOf(lists: readonly string[]): Rename[] {
  const renames: Rename[] = [];
  for (const list of lists) {
    const found = [...list.matchAll(RENAME)];
    if (list === '' || found.map(([text]) => text).join('') !== list)
      throw new UsageError(
        `--rename ${list}: expected <database>=<name> or <database>.<table>=<name>`,
      );
    for (const [text, db, table, name] of found) {
      const old = { db: parseName(db!), table: table === undefined ? table : parseName(table) };
      if (renames.some((other) => other.db === old.db && other.table === old.table))
        throw new UsageError(`--rename ${text}: that name is renamed twice`);
      renames.push({ ...old, name: parseName(name!) });
    }
  }
  return renames;
}
