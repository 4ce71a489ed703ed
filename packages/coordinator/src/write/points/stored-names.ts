/**
 * The names under which fields and tags are stored. Protocols allow a tag and a field with the same
 * name, and names that SQL reserves. A field or tag whose name is unavailable is stored as
 * `name::tag` or `name::field`, as InfluxQL would select it.
 */

import type { Compatibility } from '@tdnode/common';

/** The names and types that `compatibleWith` chooses. */
export type PointNaming = Pick<
  Compatibility,
  'timeName' | 'valueName' | 'replacesDots' | 'keepsSentTypes'
>;

/** Whether a name in a point is a field or a tag. */
export type Role = 'field' | 'tag';

/** The tag of a supertable whose series have none: a supertable needs at least one. */
export const PLACEHOLDER_TAG = '_tag_null';

/** The tag that holds a series' retention policy, unless that is the default one. */
export const POLICY_TAG = '_rp';

/** Whether a name stands for the default policy. InfluxDB called it `default` before version 1.0. */
export function isDefaultPolicy(name: string): boolean {
  return name === '' || name === 'autogen' || name === 'default';
}

/** The name to store a field or tag under when its own is taken. */
export function qualifiedName(name: string, role: Role): string {
  return `${name}::${role}`;
}

/** The name that a column or tag was sent with. */
export function sentName(stored: string, role: Role): string {
  const suffix = qualifiedName('', role);
  return stored.endsWith(suffix) ? stored.slice(0, -suffix.length) : stored;
}

/** The name of a measurement's supertable under a naming that `replacesDots`. */
export function withoutDots(measurement: string): string {
  return measurement.replaceAll('.', '_');
}
