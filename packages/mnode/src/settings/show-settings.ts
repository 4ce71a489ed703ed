import {
  UNSET,
  clusterSettingNames,
  isOverridable,
  parameters,
  type ParameterName,
} from '@tdnode/common';
import type { AdminResult } from '@tdnode/contracts';
import { defaultReplication } from '../catalog/db-options.ts';
import { maxReplicas } from '../cluster/view.ts';
import { stateOf, type Context } from '../context.ts';
import { rowsResult, text } from '../show/rows.ts';

const LIST_BYTES = 256;

const columns = [
  text('name', 24),
  text('value', 134),
  text('unit', 4),
  text('origin', 16),
  text('differs_on', LIST_BYTES),
  text('pending_on', LIST_BYTES),
];

/** `show cluster settings`, or one row of it. Until they are stored, the leader's file applies. */
export function showSettings(context: Context, only?: ParameterName): AdminResult {
  const keeper = context.cluster.settings;
  const stored = stateOf(context).settings?.values;
  const members = keeper.members();
  const pending = stored === undefined ? '' : idList(keeper.pending());
  const rows = (only === undefined ? clusterSettingNames : [only]).map((name) => {
    const setting = stored?.find((one) => one.name === name);
    const byDefault = String(parameters[name].default);
    const own = keeper.fileValue(context.dnode.id, name) ?? byDefault;
    const isImplied = name === 'driverDialect';
    const unstored = isOverridable(name) || isImplied ? keeper.localValue(name) : own;
    const value = setting?.value ?? unstored ?? own;
    const overrider = isImplied ? 'upgrade' : 'alter cluster';
    const origin = setting?.origin ?? (value === own ? 'taos.cfg' : overrider);
    const isDefault = origin === 'taos.cfg' && (value === byDefault || value === UNSET);
    const differing = members.filter((id) => (keeper.fileValue(id, name) ?? value) !== value);
    const { unit = '' } = parameters[name];
    const shown = value === UNSET ? defaultInEffect(context, name) : value;
    return [name, shown, unit, isDefault ? 'default' : origin, idList(differing), pending];
  });
  return rowsResult(columns, rows);
}

/** For `replica` and `quorum`, that is what `create database` would give now. */
function defaultInEffect({ config, cluster }: Context, name: ParameterName): string {
  if (name !== 'replica' && name !== 'quorum') return cluster.settings.localValue(name) ?? UNSET;
  return String(defaultReplication({ config, dialect: 2 }, maxReplicas(cluster))[name]);
}

function idList(ids: readonly number[]): string {
  const list = ids.join(',');
  return list.length > LIST_BYTES ? `${ids.length} dnodes` : list;
}
