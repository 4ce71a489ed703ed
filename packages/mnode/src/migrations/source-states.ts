import { sourceStateOf, type SdbRecord } from '@tdnode/contracts';
import type { SdbState } from '../sdb/state.ts';

/** Release 0.3.0 stored only the statement of an MQTT source. Its state keeps its client id and its mapping. */
export function storeSourceStates({ dbs, clusterId }: SdbState): SdbRecord[] {
  const records: SdbRecord[] = [];
  for (const { name: db, transfers } of dbs.values()) {
    for (const transfer of transfers.values()) {
      if (transfer.kind !== 'source' || transfer.source !== undefined) continue;
      const source = sourceStateOf(transfer, clusterId);
      records.push({ kind: 'putTransfer', db, transfer: { ...transfer, source } });
    }
  }
  return records;
}
