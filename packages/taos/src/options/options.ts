/** The options of `taos`: those of TDengine 2.1.2 and, without a letter, TDnode's own. */
import type { Program } from '@tdnode/cli';
import { DEFAULT_PASSWORD, ROOT_USER } from '@tdnode/common';

/** The command line, for the parser and for `--help`. */
export const program = {
  name: 'taos',
  options: {
    host: {
      flags: '-h, --host <host>',
      help: 'dnode to connect to (default: firstEp of taos.cfg, then secondEp)',
    },
    port: {
      flags: '-P, --port <port>',
      help: 'server port (default: serverPort of taos.cfg, 6030)',
      range: [1, 65_535],
    },
    user: { flags: '-u, --user <user>', help: 'user name', default: ROOT_USER },
    password: {
      flags: '-p, --password [password]',
      help: 'password; -p without a value prompts for it',
      default: DEFAULT_PASSWORD,
    },
    auth: { flags: '-A, --auth <auth>', help: 'not supported: use -u and -p' },
    database: { flags: '-d, --database <database>', help: 'database to use' },
    configPath: {
      flags: '-c, --config-dir <path>',
      help: 'configuration folder or file (default: /etc/taos)',
    },
    dumpConfig: { flags: '-C, --dump-config', help: 'print the configuration and exit' },
    commands: { flags: '-s, --commands <sql>', help: 'run statements and exit' },
    file: { flags: '-f, --file <file>', help: 'run the statements in a file and exit' },
    directory: {
      flags: '-D, --directory <folder>',
      help: 'run all .sql files in a folder concurrently and exit',
    },
    threads: {
      flags: '-T, --thread <n>',
      help: 'files or tables processed concurrently by -D and -k',
      range: [1, 128],
      default: 5,
    },
    check: {
      flags: '-k, --check <n>',
      help: 'read one row from every table of the -d database and exit; n is ignored',
    },
    rawTime: { flags: '-r, --raw-time', help: 'print timestamps as integers since the Unix epoch' },
    timezone: {
      flags: '-t, --timezone <zone>',
      help: 'time zone for input and output (default: timezone of taos.cfg)',
    },
    dialect: {
      flags: '--dialect <n>',
      help: "SQL dialect (default: the user's, or else the server's sqlDialect)",
      choices: ['2', '3', '3.3'],
    },
    encoding: {
      flags: '--encoding <name>',
      help: 'encoding of scripts and CSV files, such as gbk (default: UTF-8)',
    },
    netRole: {
      flags: '-n, --netrole <role>',
      help: 'test the network and exit',
      choices: ['client', 'server', 'rpc', 'startup', 'sync'],
    },
    packetBytes: {
      flags: '-l, --pktlen <bytes>',
      help: 'packet size of the network test',
      range: [1, 1024 * 1024],
      default: 1000,
    },
    dryRun: {
      flags: '--dry-run',
      help: 'show how CSV files would be imported; skip all other SQL except use',
    },
    strict: { flags: '--strict', help: 'exit with status 1 at the first failed statement' },
    version: { flags: '-V, --version', help: 'print the version and exit' },
    help: { flags: '-?, --help', help: 'print this help and exit' },
  },
} as const satisfies Program;
