import type { SdbRecord, TableGrant } from '@tdnode/contracts';
import { printExpression } from '@tdnode/sql';
import { parseCondition } from '../rights/grant-conditions.ts';
import type { SdbState } from '../sdb/state.ts';
import { unlessInvalid } from './unless-invalid.ts';

/**
 * `revoke` finds a grant by the text of its condition, which earlier releases may have printed with
 * fewer quotes or parentheses.
 */
export function reprintGrants({ users }: SdbState): SdbRecord[] {
  const records: SdbRecord[] = [];
  for (const { name: user, tableGrants = [] } of users.values()) {
    const grants = tableGrants.map(reprinted);
    const isChanged = grants.some(({ condition }, at) => condition !== tableGrants[at]!.condition);
    if (isChanged) records.push({ kind: 'setTableGrants', user, grants });
  }
  return records;
}

function reprinted(grant: TableGrant): TableGrant {
  if (grant.condition === '') return grant;
  const condition = unlessInvalid(() => printExpression(parseCondition(grant)));
  return condition === undefined ? grant : { ...grant, condition };
}
