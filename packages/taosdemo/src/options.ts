/** The options of `taosdemo`: those of TDengine 2.1.2 and, without a letter, TDnode's own. */
import type { Program } from '@tdnode/cli';
import { DEFAULT_PASSWORD, ROOT_USER } from '@tdnode/common';
import { DEFAULT_TABLES, MAX_COLUMNS, MAX_ROWS_PER_REQUEST } from './default-job.ts';

const ANY = Number.MAX_SAFE_INTEGER;

/** `-p` and `-P` were swapped between versions of TDengine's taosdemo, so the value decides. */
const portOrPassword = (value: string): string => (/^\d+$/.test(value) ? 'port' : 'password');

/** The command line, for the parser and for `--help`. */
export const program = {
  name: 'taosdemo',
  usage: [
    '[options]            fill a database with simulated meter readings',
    '-f <file.json> [-y]  run a job file with filetype insert, query or subscribe',
  ],
  description:
    'By default it drops the database test and writes 100 million rows: 10000 tables of 10000 rows.',
  options: {
    host: {
      section: 'Connection',
      flags: '-h <host>',
      help: 'any dnode; the others are discovered with show dnodes',
      default: '127.0.0.1',
    },
    port: { flags: '--port <port>', help: 'server port', range: [1, 65_535], default: 6030 },
    user: { flags: '-u <user>', help: 'user name', default: ROOT_USER },
    password: { flags: '--password <password>', help: 'password', default: DEFAULT_PASSWORD },
    portOrPassword: {
      flags: '-p <value>',
      aliases: ['-P <value>'],
      help: 'the port if the value is a number, else the password; -P is the same',
      standsFor: portOrPassword,
    },
    configDir: { flags: '-c <folder>', help: 'folder of taos.cfg, for TLS settings' },
    interface: {
      flags: '-I <interface>',
      help: 'taosc (serverPort) or rest (serverPort + 11)',
      default: 'taosc',
    },

    database: { section: 'Data', flags: '-d <database>', help: 'database name', default: 'test' },
    replica: {
      flags: '-a <replica>',
      help: 'number of replicas, 1 to 3',
      range: [1, 3],
      default: 1,
    },
    prefix: { flags: '-m <prefix>', help: 'table name prefix', default: DEFAULT_TABLES.prefix },
    normalTables: { flags: '-N', help: 'create normal tables instead of a supertable' },
    tables: {
      flags: '-t <tables>',
      help: 'number of tables',
      range: [1, ANY],
      default: DEFAULT_TABLES.childCount,
    },
    rows: {
      flags: '-n <rows>',
      help: 'rows per table',
      range: [0, ANY],
      default: DEFAULT_TABLES.insertRows,
    },
    types: {
      flags: '-b <types>',
      help: 'types of columns col0, col1, ..., such as INT,FLOAT,BINARY (default: the columns current, voltage, phase)',
    },
    columns: {
      flags: '-l <columns>',
      help: 'number of columns; those not listed in -b are INT',
      range: [1, MAX_COLUMNS],
    },
    width: {
      flags: '-w <length>',
      help: 'length of BINARY and NCHAR columns',
      range: [1, 16_374],
      default: 16,
    },
    disorderRatio: {
      flags: '-O <percent>',
      help: 'percentage of out-of-order rows, 0 to 50',
      range: [0, 100],
      default: 0,
    },
    disorderRange: {
      flags: '-R <ms>',
      help: 'maximum lag of out-of-order rows',
      range: [1, 2 ** 31],
      default: DEFAULT_TABLES.disorderRange,
    },
    drop: { flags: '-D <0|1>', help: '1: drop the database first', range: [0, 3], default: 1 },
    seed: {
      flags: '--seed <n>',
      help: 'random seed; the same seed gives the same values',
      range: [0, 2 ** 31],
      default: 1,
    },

    threads: {
      section: 'Load',
      flags: '-T <threads>',
      help: 'concurrent requests',
      range: [1, 1000],
      default: 10,
    },
    rowsPerRequest: {
      flags: '-r <rows>',
      help: 'rows per request, limited to 1 MiB of SQL',
      range: [1, MAX_ROWS_PER_REQUEST],
      default: 30_000,
    },
    interlaceRows: {
      flags: '-B <rows>',
      help: 'interlace: rows per table before switching to the next; 0 fills one table after another',
      range: [0, MAX_ROWS_PER_REQUEST],
      default: 0,
    },
    interval: {
      flags: '-i <ms>',
      help: 'pause between the requests of a thread',
      range: [0, 86_400_000],
      default: 0,
    },
    watchVgroups: {
      flags: '--watch-vgroups',
      help: 'print the tables per vgroup while tables are created',
    },

    jobFile: { section: 'Other', flags: '-f <file.json>', help: 'run a job file' },
    aggregates: { flags: '-x', help: 'run and time aggregate queries after the inserts' },
    script: { flags: '-s <file>', help: 'run the statements in a file instead' },
    encoding: {
      flags: '--encoding <name>',
      help: 'encoding of the file of -f or -s, such as gbk (default: UTF-8)',
    },
    resultFile: {
      flags: '-o <file>',
      help: 'also write the results to this file',
      default: './output.txt',
    },
    yes: { flags: '-y', help: 'start without confirmation' },
    ignored: {
      flags: '-q <n>',
      aliases: ['-qt <n>', '-g', '-gg', '-pp'],
      help: 'accepted and ignored, as are -qt <n>, -g, -gg and -pp',
    },
    version: { flags: '-V, --version', help: 'print the version and exit' },
    help: { flags: '-?, --help', help: 'print this help and exit' },
  },
} as const satisfies Program;
