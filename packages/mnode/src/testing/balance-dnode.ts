import type { BalanceDnode } from '../balance/eligibility.ts';

/** An idle dnode that takes anything, as input for the planners. */
export function balanceDnode(id: number, more: Partial<BalanceDnode> = {}): BalanceDnode {
  return {
    id,
    cores: 4,
    load: { cpu: 0, memory: 0, disk: 0, bandwidth: 0 },
    hasMnode: false,
    isOnline: true,
    isDropping: false,
    isDrained: false,
    isRepairDue: false,
    takesVnodes: true,
    takesMnode: true,
    zone: '',
    isZoneAwaited: false,
    ...more,
  };
}
