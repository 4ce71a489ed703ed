/** Generates the manual's reference pages from the tables that the program itself uses. */
import type { Parameter, ParameterName } from '../config/parameters.ts';
import { hasFlag, parameterNames, parameters } from '../config/parameters.ts';
import { allErrors } from '../errors/codes.ts';

/** Returns the text of docs/reference/config.md. */
export function configPage(): string {
  const isUnused = (name: ParameterName): boolean => hasFlag(name, 'unused');
  const rows = parameterNames.filter((name) => !isUnused(name)).map(configRow);
  const unused = parameterNames.filter(isUnused).map(unusedRow);
  return `# Parameters of taos.cfg

Each line is \`name value\`. Names are case-insensitive, \`#\` starts a comment, and a value with spaces goes between \`@\` signs.
An unknown name causes a warning. A value out of range causes a warning and keeps the default. A value of the wrong type stops
the server from starting. Changes take effect at the next start. \`taosd -C\` prints the effective configuration.

| note | meaning |
|---|---|
| cluster | One value applies to the whole cluster. For backups and drops it is [the mnode leader's](../operations/backup.md). The others must be equal on all dnodes, and for most of them a dnode that differs stays [offline](../operations/troubleshooting.md). |
| alter | Can be changed until the next start, for example with \`alter dnode 1 debugFlag 135\`. |
| show | Listed by \`show variables\`. |
| client | Also read by clients. |
| fixed | Set by the build. |

\`scripts/gen-docs.mjs\` generates this page from the parameter table in the code.

## Parameters

| name | type | default | allowed | unit | meaning | notes |
|---|---|---|---|---|---|---|
${rows.join('\n')}

## Ignored parameters

These parameters are accepted so that TDengine configuration files keep working. Their values are validated but have no effect.

| name | default | reason |
|---|---|---|
${unused.join('\n')}
`;
}

function unusedRow(name: ParameterName): string {
  const { default: defaultValue, meaning } = parameters[name];
  return `| \`${name}\` | ${defaultValue === '' ? '' : `\`${defaultValue}\``} | ${meaning} |`;
}

function configRow(name: ParameterName): string {
  const row: Parameter = parameters[name];
  const isNumber = row.kind === 'number';
  const allowed = isNumber
    ? `${row.min} … ${row.max}`
    : (row.choices?.join(', ') ?? `at most ${row.maxLength} bytes`);
  const defaultValue = !isNumber && row.default === '' ? '' : `\`${row.default}\``;
  const cells = [
    `\`${name}\``,
    row.type,
    defaultValue,
    allowed,
    row.unit,
    row.meaning,
    notesOf(name),
  ];
  return `| ${cells.map((cell) => cell.replaceAll('|', '\\|')).join(' | ')} |`;
}

function notesOf(name: ParameterName): string {
  const notes = [
    ['clusterWide', 'cluster'],
    ['alterable', 'alter'],
    ['show', 'show'],
    ['client', 'client'],
    ['fixed', 'fixed'],
  ] as const;
  return notes
    .filter(([flag]) => hasFlag(name, flag))
    .map(([, note]) => note)
    .join(', ');
}

/** Returns the text of docs/reference/errors.md. */
export function errorsPage(): string {
  const rows = allErrors().map(
    ({ symbol, code, text, httpStatus }) =>
      `| ${code} | 0x${code.toString(16).padStart(4, '0')} | \`${symbol}\` | ${text.replaceAll('|', '\\|')} | ${httpStatus} |`,
  );
  return `# Error codes

An error response has a \`code\` and a \`desc\`. Codes, texts and HTTP statuses are those of TDengine 2.1.2, including its spelling;
many of them never occur in TDnode. The \`X-Taos-Detail\` response header explains the particular error and names the offending
value. \`scripts/gen-docs.mjs\` generates this page from the error table in the code.

| code | hex | symbol | text | HTTP |
|---:|---|---|---|---:|
${rows.join('\n')}
`;
}
