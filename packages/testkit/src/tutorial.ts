/**
 * Parses the tutorials under docs/ into runnable steps, so that tests can check their commands and
 * printed output.
 *
 * Two kinds of fenced blocks are executed:
 * - `console`: commands and their output. `[root@hadoop1 tdnode]# ls` runs on a host, and
 *   `taos> show dnodes;` in the shell that the preceding `taos` command opened. With
 *   `console until`, the block is repeated until the output matches.
 * - `cfg hadoop1 /etc/taos/taos.cfg`: `name value` lines to set in a file on a host.
 *
 * The comparison ignores times, durations, process ids, blank lines and machine-dependent columns
 * (`VARYING_COLUMNS`). A line `...` matches any lines, and `…` within a line, with the spaces around
 * it, matches any characters.
 */

/** One command of a `console` block. */
export interface Command {
  readonly host: string;
  /**
   * The bash command that opened the `taos` shell in which `input` runs. If undefined, `input` is
   * itself a bash command.
   */
  readonly shell: string | undefined;
  readonly input: string;
  /** The output that the page shows. */
  readonly expected: readonly string[];
}

/**
 * One block: commands, which are retried until they match if `isRepeated`, or settings for a file.
 */
export type Step =
  | {
      readonly kind: 'console';
      readonly commands: readonly Command[];
      readonly isRepeated: boolean;
    }
  | {
      readonly kind: 'settings';
      readonly host: string;
      readonly file: string;
      readonly lines: readonly string[];
    };

/** The steps under one heading. */
export interface Section {
  readonly title: string;
  readonly steps: readonly Step[];
}

const BLOCK = /^(#{2,3} (?<title>.+)|```(?<info>console.*|cfg .*)\n(?<body>[^]*?)^```)$/gmu;
const PROMPT = /^\[\w+@(?<host>[\w-]+) [^\]]+\][#$] (?<input>.+)$/u;
const SHELL_PROMPT = 'taos> ';

/** Returns the sections of a page that have steps to run. Throws on a malformed block. */
export function parseTutorial(markdown: string): Section[] {
  const sections: { title: string; steps: Step[] }[] = [];
  let shell: OpenShell | undefined;
  for (const { groups } of markdown.matchAll(BLOCK)) {
    const { title, info = '', body = '' } = groups as Record<string, string | undefined>;
    if (title !== undefined) {
      sections.push({ title, steps: [] });
      continue;
    }
    const section = sections.at(-1);
    if (section === undefined) throw new Error(`a block stands before the first heading: ${info}`);
    const lines = body.split('\n').slice(0, -1);
    if (info.startsWith('cfg ')) {
      section.steps.push(parseSettings(info, lines));
      continue;
    }
    const commands = parseConsole(lines, shell);
    const last = commands.at(-1);
    shell = last?.shell === undefined ? undefined : { host: last.host, line: last.shell };
    section.steps.push({ kind: 'console', commands, isRepeated: info.endsWith(' until') });
  }
  return sections.filter(({ steps }) => steps.length > 0);
}

function parseSettings(info: string, lines: readonly string[]): Step {
  const [, host, file] = info.split(' ');
  if (host === undefined || file === undefined) throw new Error(`needs a host and a file: ${info}`);
  return { kind: 'settings', host, file, lines: lines.filter((line) => /^\w/u.test(line)) };
}

/** The `taos` shell that receives statements. */
interface OpenShell {
  readonly host: string;
  readonly line: string;
}

/** `openShell` is the shell that the previous block left open. */
function parseConsole(lines: readonly string[], openShell: OpenShell | undefined): Command[] {
  const commands: (Command & { expected: string[] })[] = [];
  let shell = openShell;
  for (const line of lines) {
    const prompt = PROMPT.exec(line)?.groups;
    if (prompt !== undefined) {
      const { host, input } = prompt as { host: string; input: string };
      const isShell = /^(\S*\/)?taos( -[hP] \S+)*$/u.test(input);
      shell = isShell ? { host, line: input } : undefined;
      // An interactive shell is started by its first statement.
      if (!isShell) commands.push({ host, shell: undefined, input, expected: [] });
    } else if (line.startsWith(SHELL_PROMPT)) {
      if (shell === undefined) throw new Error(`no host has a shell: ${line}`);
      const input = line.slice(SHELL_PROMPT.length);
      commands.push({ host: shell.host, shell: shell.line, input, expected: [] });
    } else {
      const command = commands.at(-1);
      if (command === undefined) throw new Error(`no command prints this: ${line}`);
      command.expected.push(line);
    }
  }
  return commands;
}

/** Columns of `show …` that depend on the machine or on its load. */
const VARYING_COLUMNS = new Set([
  'cores',
  'cpu cores',
  // Which replica wins an election depends on timing.
  'v1_status',
  'v2_status',
  'v3_status',
  'create_time',
  'created_time',
  'system scores',
  'module scores',
  'vnode scores',
  'total scores',
]);

/** Normalizes a command's output by removing or masking what varies between runs. */
export function normalizeOutput(output: readonly string[]): string[] {
  let varying: readonly boolean[] = [];
  return output
    .map((line) => line.trimEnd())
    .filter((line) => line !== '')
    .map((line) => {
      const cells = line.split('|');
      if (cells.some((cell) => VARYING_COLUMNS.has(cell.trim())))
        varying = cells.map((cell) => VARYING_COLUMNS.has(cell.trim()));
      else if (cells.length === varying.length)
        return mask(cells.map((cell, i) => (varying[i] === true ? ' * ' : cell)).join('|'));
      return mask(line);
    });
}

function mask(line: string): string {
  return line
    .replaceAll(/\d{4}-\d\d-\d\d \d\d:\d\d:\d\d\.\d{3}/gu, '<time>')
    .replaceAll(/\(\d+\.\d+s\)/gu, '(<duration>)')
    .replaceAll(/\bprocess \d+/gu, 'process <id>');
}

/** Whether a command's output matches what the page shows. */
export function matchesOutput(expected: readonly string[], output: readonly string[]): boolean {
  const parts = normalizeOutput(expected).map((line) =>
    line === '...' ? '(?:.*\n)*' : pattern(line),
  );
  return new RegExp(`^${parts.join('')}$`, 'u').test(
    normalizeOutput(output)
      .map((line) => `${line}\n`)
      .join(''),
  );
}

const pattern = (line: string): string =>
  `${line
    .split(/(?:(?<! ) +)?… */u)
    .map((part) => RegExp.escape(part))
    .join('.*')}\n`;
