/** The parameters that have one value in a cluster. The mnode stores them as text, in taos.cfg's units. */
import { invalidOperation } from '../errors/taos-error.ts';
import { splitLine } from './line.ts';
import { nearestName } from './nearest-name.ts';
import type { Config, ParameterName } from './parameters.ts';
import { hasFlag, parameterNames, parameters } from './parameters.ts';
import { readValue } from './read-value.ts';

/** A parameter and its value as text. */
export interface SettingValue {
  readonly name: string;
  readonly value: string;
}

/** In the order of the parameter table. */
export const clusterSettingNames: readonly ParameterName[] = parameterNames.filter(
  (name) => hasFlag(name, 'clusterWide') || hasFlag(name, 'overridable'),
);

const overridableNames: ReadonlySet<string> = new Set(
  parameterNames.filter((name) => hasFlag(name, 'overridable')),
);

/** Whether each dnode uses its own value of a setting, as long as no statement has set one. */
export function isOverridable(name: string): boolean {
  return overridableNames.has(name);
}

/**
 * The text of a setting whose default depends on `compatibleWith` or on the dnodes, and which nobody
 * has set. Only a cluster with `Level.unsetSettings` stores it.
 */
export const UNSET = 'default';

/**
 * The values that a cluster has if it is older than these settings, because their defaults would
 * change behaviour that its existing clients may rely on.
 */
export const VALUES_AFTER_UPGRADE: ReadonlyMap<string, string> = new Map([
  ['autoSplit', '0'],
  ['driverDialect', '2'],
]);

/**
 * The settings that only release 0.7.0 uses, with the values that describe this release. Dnodes
 * report them as if their files had them, so a cluster stores them: an mnode of 0.7.0 would take a
 * cluster without `postgresResults` for an upgraded one, and store `0.3`. A value that is stored
 * already stays, for the dnodes of that release.
 */
export const RETIRED_SETTINGS: readonly SettingValue[] = [
  { name: 'postgresResults', value: 'postgres' },
];

/** The cluster settings among some parameters, as text. */
export function settingValuesOf(config: Partial<Config>): SettingValue[] {
  return clusterSettingNames
    .filter((name) => name in config)
    .map((name) => {
      const isUnset = config.unset?.includes(name) === true && !isOverridable(name);
      return { name, value: isUnset ? UNSET : String(config[name]) };
    });
}

/** The reverse of `settingValuesOf`. Skips unset settings, and those of other releases. */
export function configOfSettings(values: readonly SettingValue[]): Partial<Config> {
  const config: Record<string, string | number> = {};
  for (const { name, value } of values) {
    const known = clusterSettingNames.find((one) => one === name);
    if (known !== undefined && value !== UNSET)
      config[known] = parameters[known].kind === 'number' ? Number(value) : value;
  }
  return config;
}

/** Finds a cluster setting, ignoring case. Throws TaosError for any other name. */
export function requireSettingName(written: string): ParameterName {
  const name = parameterNames.find((one) => one.toLowerCase() === written.toLowerCase());
  if (name !== undefined && clusterSettingNames.includes(name)) return name;
  if (name !== undefined)
    throw invalidOperation('not a cluster setting', `each dnode takes ${name} from its taos.cfg`);
  const nearest = nearestName(written, clusterSettingNames);
  const hint = nearest === undefined ? 'see show cluster settings' : `did you mean ${nearest}?`;
  throw invalidOperation('not a cluster setting', `there is no setting ${written}; ${hint}`);
}

/** Reads a value as taos.cfg does, and throws TaosError for anything of which that would warn. */
export function readSetting(name: ParameterName, text: string): string {
  if ((name === 'arbitrator' || name === 'defaultPasswordFrom') && text === '') return text;
  const { value, finding } = readValue(name, splitLine(`${name} ${text}`)!, '');
  if (finding === undefined) return String(value);
  // What a file does with such a line is of no concern here.
  const [cause] = finding.text.split(/, the (?:default|line)\b/u);
  throw invalidOperation('invalid value of a cluster setting', `${name} '${text}': ${cause}`);
}
