/** The options of `taosdump`: those of TDengine 2.1.2 and, without a letter, TDnode's own. */
import type { Program } from '@tdnode/cli';
import { DEFAULT_PASSWORD, ROOT_USER } from '@tdnode/common';

const MAX_SQL_BYTES = 1_048_576;
const MAX_ROWS = 32_766;

/** The command line, for the parser and for `--help`. */
export const program = {
  name: 'taosdump',
  usage: [
    '[options] -o <folder> -A                      dump all databases',
    '[options] -o <folder> -D <database>[,...]     dump the listed databases',
    '[options] -o <folder> <database> [table ...]  dump tables; a supertable includes its child tables',
    '[options] -i <folder>                         restore a dump',
    '[options] -i <folder> <database> [table ...]  restore a database, or some of its tables',
    '[options] -i <folder> --verify                compare the databases with a dump',
    '[options] -o <folder> -A --rest <url> --move  copy databases from TDengine into the cluster',
    '-i <folder> --check                           check the files of a dump',
  ],
  description: 'To resume an interrupted dump, restore or move, repeat the command.',
  takesOperands: true,
  options: {
    outpath: {
      section: 'Operation',
      flags: '-o, --outpath <folder>',
      help: 'write a dump to this folder',
      default: '.',
    },
    inpath: { flags: '-i, --inpath <folder>', help: 'read a dump from this folder' },
    allDatabases: { flags: '-A, --all-databases', help: 'dump all databases' },
    // A switch before the names in TDengine 2.1.2, and an option with the names as its value in later versions.
    databases: {
      flags: '-D, --databases [names]',
      help: 'dump or restore these databases, separated by commas',
    },
    verify: {
      flags: '--verify',
      help: 'with -i: compare the databases with the dump instead of restoring',
    },
    check: { flags: '--check', help: 'with -i: check the files without connecting to a server' },
    move: {
      flags: '--move',
      help: 'with --rest and -o: also restore the dump, and compare the result',
    },

    host: {
      section: 'Connection',
      flags: '-h, --host <host>',
      help: 'any dnode; the others are discovered with show dnodes',
      default: '127.0.0.1',
    },
    port: { flags: '-P, --port <port>', help: 'server port', range: [1, 65_535], default: 6030 },
    user: { flags: '-u, --user <user>', help: 'user name', default: ROOT_USER },
    password: { flags: '-p, --password <password>', help: 'password', default: DEFAULT_PASSWORD },
    configDir: {
      flags: '-c, --config-dir <folder>',
      aliases: ['--config <folder>'],
      help: 'folder of taos.cfg, for TLS settings',
    },
    rest: {
      flags: '--rest <url>',
      help: 'dump from the REST API of TDengine 2 or 3, such as http://host:6041',
    },
    restUser: { flags: '--rest-user <user>', help: 'user name for --rest (default: that of -u)' },
    restPassword: {
      flags: '--rest-password <password>',
      help: 'password for --rest (default: that of -p)',
    },

    schemaOnly: { section: 'Contents', flags: '-s, --schemaonly', help: 'schemas only, no rows' },
    withoutProperties: { flags: '-N, --without-property', help: 'omit database options' },
    startTime: {
      flags: '-S, --start-time <time>',
      help: 'earliest timestamp: ticks since 1970 or an SQL time',
    },
    endTime: { flags: '-E, --end-time <time>', help: 'latest timestamp' },
    allowSystem: { flags: '-a, --allow-sys', help: 'with -A: include the log database' },
    csv: { flags: '--csv', help: 'write CSV instead of Parquet; such a dump cannot be restored' },
    tablesPerFile: {
      flags: '-t, --table-batch <n>',
      help: 'child tables per file (default: 16 files per supertable, up to 1000 tables each)',
      range: [1, 1_000_000],
    },

    tables: {
      section: 'Restore and verify',
      flags: '--tables <names>',
      help: 'only these tables of one database, separated by commas',
    },
    rename: {
      flags: '-W, --rename <old=new>',
      help: 'use another name for a database (db=copy) or table (db.t=copy); may be repeated',
    },
    overwrite: {
      flags: '--overwrite',
      help: "give existing rows the dump's values (default: as the database's update option says)",
    },
    replaceTags: {
      flags: '--replace-tags',
      help: "give existing child tables the dump's tag values (default: only replace NULL)",
    },

    threads: {
      section: 'Other',
      flags: '-T, --thread-num <n>',
      aliases: ['--thread_num <n>'],
      help: 'files processed concurrently',
      range: [1, 256],
      default: 5,
    },
    rowsPerStatement: {
      flags: '-B, --data-batch <n>',
      help: 'maximum rows per write of a restore',
      range: [1, MAX_ROWS],
      default: MAX_ROWS,
    },
    maxSqlBytes: {
      flags: '-L, --max-sql-len <bytes>',
      help: 'maximum bytes of values per write of a restore',
      range: [1024, MAX_SQL_BYTES],
      default: MAX_SQL_BYTES,
    },
    resultFile: {
      flags: '-r, --resultFile <file>',
      help: 'append a summary to this file',
      default: './dump_result.txt',
    },
    stateFile: {
      flags: '--state <file>',
      help: 'with -i: file that records progress until the restore ends (default: in the dump folder)',
    },
    encoding: {
      flags: '-e, --encode <encoding>',
      help: 'only UTF-8 is supported',
      default: 'UTF-8',
    },
    avro: { flags: '-v, --avro', help: 'not supported: files are Parquet or CSV' },
    ignored: {
      flags: '-q, --mysqlFlag <n>',
      aliases: ['-g, --debug'],
      help: 'accepted and ignored, as is -g (--debug)',
    },
    version: { flags: '-V, --version', help: 'print the version and exit' },
    help: { flags: '-?, --help', help: 'print this help and exit' },
  },
} as const satisfies Program;
