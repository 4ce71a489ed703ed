import { PostgresError, SqlState } from '../wire/errors.ts';
import { settingValue } from './setting-table.ts';
import { isTransactionMode } from './settings.ts';

/** The parameters of a startup message that are no settings. */
const RESERVED = /^(?:user$|database$|options$|replication$|_pq_\.)/;

/** The checked settings in a startup message, by lower-case name. Throws PostgresError. */
export function startupSettings(parameters: ReadonlyMap<string, string>): [string, string][] {
  const named = [...parameters].filter(([name]) => !RESERVED.test(name));
  return [...optionsOf(parameters.get('options') ?? ''), ...named].map(([name, text]) => {
    const key = name.toLowerCase();
    return [isTransactionMode(key) ? `default_${key}` : key, settingValue(key, text)];
  });
}

/** Reads `-c name=value` and `--name=value`. A backslash protects a space. */
function* optionsOf(options: string): Generator<[string, string]> {
  const words = (options.match(/(?:\\.?|[^\s\\])+/gs) ?? []).map((word) =>
    word.replaceAll(/\\(.)/gs, '$1'),
  );
  for (let i = 0; i < words.length; i++) {
    const word = words[i] === '-c' ? `-c${words[++i] ?? ''}` : words[i]!;
    const match = /^-[-c]([^=]+)=/.exec(word);
    if (match === null)
      throw new PostgresError(
        SqlState.syntaxError,
        `invalid option "${word}": expected -c name=value`,
      );
    yield [match[1]!.replaceAll('-', '_'), word.slice(match[0].length)];
  }
}
