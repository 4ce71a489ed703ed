/** The command line of `tarbitrator`: -p, -g and -d as in TDengine 2.1.2, and -D and -c. */
import { parseCommandLine, type Program } from '@tdnode/cli';

/** The options, for the parser and for `--help`. */
export const program = {
  name: 'tarbitrator',
  options: {
    port: { flags: '-p <port>', help: 'port to listen on', range: [1, 65_535], default: 6042 },
    logDir: { flags: '-g <folder>', help: 'log folder', default: '/var/log/taos' },
    debugFlag: { flags: '-d <flag>', help: 'debug flag, as in taos.cfg', range: [0, 255] },
    dataDir: {
      flags: '-D <folder>',
      help: 'data folder, for votes',
      default: '/var/lib/taos/arbitrator',
    },
    configPath: {
      flags: '-c <path>',
      help: 'configuration folder or file, for clusterSecret, fqdn, listenHost, electionTimeout and TLS (default: /etc/taos)',
    },
    help: { flags: '-h, --help', help: 'print this help and exit', aliases: ['-?'] },
  },
} as const satisfies Program;

/** The parsed command line. */
export type Command =
  | {
      readonly kind: 'run';
      readonly port: number;
      readonly logDir: string;
      readonly dataDir: string;
      readonly debugFlag: number | undefined;
      readonly configPath: string | undefined;
    }
  | { readonly kind: 'help' };

/** Parses the arguments after the program's name; throws UsageError. */
export function parseArguments(args: readonly string[]): Command {
  const given = parseCommandLine(program, args);
  if (given.has('help')) return { kind: 'help' };
  return {
    kind: 'run',
    port: given.get('port'),
    logDir: given.get('logDir'),
    dataDir: given.get('dataDir'),
    debugFlag: given.get('debugFlag'),
    configPath: given.get('configPath'),
  };
}
