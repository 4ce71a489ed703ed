/** Turns the command line of `taos` into what to do. */
import { UsageError, parseCommandLine } from '@tdnode/cli';
import { parseSqlDialect, type SqlDialect } from '@tdnode/common';
import { program } from './options.ts';

/** The kind of network test. Scripts use `startup` to wait for the server. */
export type NetRole = (typeof program.options.netRole.choices)[number];

/** The parsed command line; undefined means not given. */
export interface Arguments {
  readonly host: string | undefined;
  readonly port: number | undefined;
  readonly user: string;
  /** `ask`: prompt for it. */
  readonly password: string | { readonly ask: true };
  readonly database: string | undefined;
  readonly configPath: string | undefined;
  readonly commands: string | undefined;
  readonly file: string | undefined;
  readonly directory: string | undefined;
  readonly threads: number;
  readonly timezone: string | undefined;
  readonly dialect: SqlDialect | undefined;
  readonly encoding: string | undefined;
  readonly netRole: NetRole | undefined;
  readonly packetBytes: number;
  readonly isCheck: boolean;
  readonly isDump: boolean;
  readonly isRawTime: boolean;
  readonly isDryRun: boolean;
  readonly isStrict: boolean;
}

/** The action that the command line selects. */
export type Command =
  | { readonly kind: 'run'; readonly arguments: Arguments }
  | { readonly kind: 'version' | 'help' };

/** Parses the arguments after the program's name; throws UsageError. */
export function parseArguments(words: readonly string[]): Command {
  const given = parseCommandLine(program, words);
  if (given.has('help')) return { kind: 'help' };
  if (given.has('version')) return { kind: 'version' };
  if (given.has('auth')) throw new UsageError('-A is not supported: use -u and -p');
  if (given.has('dryRun') && given.has('directory'))
    throw new UsageError('--dry-run checks CSV files, and cannot be combined with -D');
  const password = given.get('password');
  const dialect = given.get('dialect');
  return {
    kind: 'run',
    arguments: {
      host: given.get('host'),
      port: given.get('port'),
      user: given.get('user'),
      password: password === '' ? { ask: true } : password,
      database: given.get('database'),
      configPath: given.get('configPath'),
      commands: given.get('commands'),
      file: given.get('file'),
      directory: given.get('directory'),
      threads: given.get('threads'),
      timezone: given.get('timezone'),
      dialect: dialect === undefined ? undefined : parseSqlDialect(dialect),
      encoding: given.get('encoding'),
      netRole: given.get('netRole'),
      packetBytes: given.get('packetBytes'),
      isCheck: given.has('check'),
      isDump: given.has('dumpConfig'),
      isRawTime: given.has('rawTime'),
      isDryRun: given.has('dryRun'),
      isStrict: given.has('strict'),
    },
  };
}
