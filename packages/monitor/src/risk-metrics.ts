/** The metrics of `show cluster risks`. */
import type { DatabaseRisk } from '@tdnode/mnode';
import { Gauge, type Registry } from 'prom-client';

/** Registers the metrics, and returns a function that sets them. */
export function registerRisks(registry: Registry): (risks: readonly DatabaseRisk[]) => void {
  const statuses = new Gauge({
    name: 'tdnode_database_risk',
    help: 'Always 1; the status of each risk of a database, as in show cluster risks',
    labelNames: ['db', 'risk', 'status'],
    registers: [registry],
  });
  const untilFull = new Gauge({
    name: 'tdnode_database_disk_full_seconds',
    help: "Time until the first of a database's disks is full, at the present rate",
    labelNames: ['db'],
    registers: [registry],
  });
  return (risks) => {
    statuses.reset();
    untilFull.reset();
    for (const { db, risk, status, seconds } of risks) {
      statuses.set({ db, risk, status }, 1);
      if (risk === 'space' && seconds !== undefined) untilFull.set({ db }, seconds);
    }
  };
}
