import {
  UNSET,
  parameters,
  readSetting,
  clusterSettingNames,
  type SettingValue,
} from '@tdnode/common';
import type { StoredSetting } from '@tdnode/contracts';

/**
 * These depend on the hosts and the target of the cluster that was backed up. A copy for a test must
 * not call its arbitrator, or begin to write and prune backups.
 */
const OF_THE_SITE: ReadonlySet<string> = new Set([
  'arbitrator',
  'defaultPasswordFrom',
  'replica',
  'backupWal',
  'backupInterval',
  'backupKeep',
]);

/**
 * The defaults of releases up to 0.7.0, whose backups do not say whether someone chose them. They
 * lose rows or give away rights, so only a statement brings them back.
 */
const FORMER_DEFAULTS: ReadonlyMap<string, string> = new Map([
  ['newUserPrivilege', 'write'],
  ['update', '0'],
  ['quorum', '1'],
  ['walLevel', '1'],
  ['fsync', '3000'],
]);

/**
 * Returns the changes that `restore cluster` makes to the settings, and says in `remarks` what it
 * takes and leaves. Like existing users, what an operator has set in this cluster stays.
 */
export function restoredSettings(
  saved: readonly SettingValue[],
  current: readonly StoredSetting[] | undefined,
  remarks: string[],
): StoredSetting[] {
  if (current === undefined) return [];
  const taken: StoredSetting[] = [];
  const left: SettingValue[] = [];
  for (const name of clusterSettingNames) {
    const wanted = saved.find((one) => one.name === name);
    const own = current.find((one) => one.name === name);
    if (wanted === undefined || own === undefined || wanted.value === own.value) continue;
    if (wanted.value === UNSET) continue;
    // The default zone is the host's, which is UTC unless someone has set it.
    const byDefault = name === 'timezone' ? ['UTC', 'Etc/UTC'] : [String(parameters[name].default)];
    const isUnset = own.origin === 'taos.cfg' && [UNSET, ...byDefault].includes(own.value);
    if (isUnset && !OF_THE_SITE.has(name) && FORMER_DEFAULTS.get(name) !== wanted.value)
      taken.push({ ...own, value: readSetting(name, wanted.value), origin: 'restore cluster' });
    else left.push(wanted);
  }
  if (taken.length > 0) remarks.push(`settings restored: ${listOf(taken)}`);
  if (left.length > 0) remarks.push(`settings left to alter cluster: ${listOf(left)}`);
  return taken;
}

function listOf(settings: readonly SettingValue[]): string {
  return settings.map(({ name, value }) => `${name} '${value}'`).join(', ');
}
