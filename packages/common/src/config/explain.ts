import { timeZoneLabel } from './dump.ts';
import type { ConfigEntry, LoadedConfig } from './load.ts';
import { hasFlag, parameters, type Config, type Parameter } from './parameters.ts';
import { describeLastRemote, isRemoteParameter } from './remotes.ts';
import { formatAmount } from './units.ts';

/**
 * Says how each accepted line of taos.cfg was understood, without secrets. `epochMs` is the instant
 * at which the time zone's offset is shown. taosd.sh, install.sh and entrypoint.sh read the form
 * `line <n>: <name> = <value>`.
 */
export function explainConfig(
  { config, entries }: Pick<LoadedConfig, 'config' | 'entries'>,
  epochMs: number,
): string[] {
  const lastLines = new Map(entries.map(({ name, line }) => [name, line]));
  return entries.map((entry) => {
    const { name, line } = entry;
    const head = `line ${line}: ${name}`;
    if (hasFlag(name, 'unused')) return `${head} has no effect`;
    if (name !== 'dataDir' && !isRemoteParameter(name) && lastLines.get(name) !== line)
      return `${head} is replaced by line ${lastLines.get(name)}`;
    return `${head} = ${shownValue(entry, config, epochMs)}`;
  });
}

function shownValue({ name, value }: ConfigEntry, config: Config, epochMs: number): string {
  const row: Parameter = parameters[name];
  if (name === 'dataDir') return String(value);
  if (name === 'timezone') return timeZoneLabel(config.timezone, epochMs);
  if (isRemoteParameter(name)) return describeLastRemote(name, String(value));
  if (hasFlag(name, 'secret')) return '******';
  return row.unit === undefined ? String(config[name]) : formatAmount(Number(value), row.unit);
}
