/** The options, as `taos --help` lists them and the parser reads them. */

/** What follows an option: nothing, a value, or perhaps one, glued to it. */
export type Argument = 'none' | 'value' | 'optional';

/** One option. */
export interface Option {
  readonly letter?: string;
  readonly long: string;
  readonly argument: Argument;
  /** How the value is called. */
  readonly value?: string;
  readonly text: string;
}

/** All of them: those of 2.1.2 and, without a letter, our own. */
export const options = [
  {
    letter: 'h',
    long: 'host',
    argument: 'value',
    value: 'HOST',
    text: 'dnode to connect to (default: firstEp of taos.cfg, then secondEp)',
  },
  {
    letter: 'P',
    long: 'port',
    argument: 'value',
    value: 'PORT',
    text: 'server port (default: serverPort of taos.cfg, 6030)',
  },
  {
    letter: 'u',
    long: 'user',
    argument: 'value',
    value: 'USER',
    text: 'user name (default: root)',
  },
  {
    letter: 'p',
    long: 'password',
    argument: 'optional',
    value: 'PASSWORD',
    text: 'password, with no space after -p; -p alone prompts for it (default: taosdata)',
  },
  {
    letter: 'A',
    long: 'auth',
    argument: 'value',
    value: 'AUTH',
    text: 'not supported: use -u and -p',
  },
  {
    letter: 'd',
    long: 'database',
    argument: 'value',
    value: 'DATABASE',
    text: 'database to use',
  },
  {
    letter: 'c',
    long: 'config-dir',
    argument: 'value',
    value: 'CONFIG_DIR',
    text: 'configuration folder or file (default: /etc/taos)',
  },
  { letter: 'C', long: 'dump-config', argument: 'none', text: 'print the configuration and exit' },
  {
    letter: 's',
    long: 'commands',
    argument: 'value',
    value: 'COMMANDS',
    text: 'run statements and exit',
  },
  {
    letter: 'f',
    long: 'file',
    argument: 'value',
    value: 'FILE',
    text: 'run the statements in a file and exit',
  },
  {
    letter: 'D',
    long: 'directory',
    argument: 'value',
    value: 'DIRECTORY',
    text: 'run all .sql files in a folder concurrently and exit',
  },
  {
    letter: 'T',
    long: 'thread',
    argument: 'value',
    value: 'THREADNUM',
    text: 'files or tables processed concurrently by -D and -k (default: 5)',
  },
  {
    letter: 'k',
    long: 'check',
    argument: 'value',
    value: 'CHECK',
    text: 'read one row from every table of the -d database and exit',
  },
  {
    letter: 'r',
    long: 'raw-time',
    argument: 'none',
    text: 'print timestamps as integers since the Unix epoch',
  },
  {
    letter: 't',
    long: 'timezone',
    argument: 'value',
    value: 'TIMEZONE',
    text: 'time zone for input and output (default: timezone of taos.cfg)',
  },
  {
    letter: 'n',
    long: 'netrole',
    argument: 'value',
    value: 'NETROLE',
    text: 'test the network and exit: startup, rpc, sync, client or server',
  },
  {
    letter: 'l',
    long: 'pktlen',
    argument: 'value',
    value: 'PKTLEN',
    text: 'packet size of the network test, in bytes (default: 1000)',
  },
  {
    long: 'strict',
    argument: 'none',
    text: 'exit with status 1 at the first failed statement',
  },
  { letter: 'V', long: 'version', argument: 'none', text: 'print the version and exit' },
  { letter: '?', long: 'help', argument: 'none', text: 'print this help and exit' },
] as const satisfies readonly Option[];

/** The long name of an option. */
export type OptionName = (typeof options)[number]['long'];

/** What `--help` and a wrong option print. */
export const usage = `usage: taos [options]\n\n${(options as readonly Option[]).map(line).join('')}`;

function line({ letter, long, argument, value = '', text }: Option): string {
  const short = letter === undefined ? '    ' : `-${letter}, `;
  const shown = { none: '', value: ` ${value}`, optional: `[${value}]` }[argument];
  return `  ${short}--${long}${shown}`.padEnd(32) + `${text}\n`;
}
