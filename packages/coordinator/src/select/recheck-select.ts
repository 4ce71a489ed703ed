/** The rights check of an open result that grants on tables have limited. */
import { ErrorCode, TaosError } from '@tdnode/common';
import type { Session, TableMeta, VnodeService } from '@tdnode/contracts';
import { tableUseKey, type SelectStatement } from '@tdnode/sql';
import { hasLostChildTable, permitsAsMuch } from '../access/still-permitted.ts';
import { lookUpSelect, type LookedUpSelect, type MetadataSource } from './look-up-select.ts';
import type { PlacedVnodes } from '../catalog/placed-vnodes.ts';

/** A select as it was written, and as it was looked up from `startedMs` on. */
export interface OpenSelect {
  readonly written: SelectStatement;
  readonly lookedUp: LookedUpSelect;
  readonly startedMs: number;
}

/**
 * Wraps `vnodes` to record the vgroup of each fragment in `asked`. The result has no rows of other
 * vgroups, so a recheck need not ask those.
 */
export function notingVgroups(vnodes: PlacedVnodes, asked: Set<number>): PlacedVnodes {
  return {
    write: (...args) => vnodes.write(...args),
    query(request) {
      asked.add(request.vgId);
      return vnodes.query(request);
    },
  };
}

/** Throws MND_NO_RIGHTS unless the user may still read every table that the result may have rows of. */
export async function recheckSelect(
  { written, lookedUp, startedMs }: OpenSelect,
  asked: ReadonlySet<number>,
  session: Session,
  source: MetadataSource & { readonly vnodes: VnodeService },
): Promise<void> {
  const current = tablesByUse(await lookUpSelect(written, session, source));
  for (const { db, readers, found } of lookedUp.byDatabase) {
    const vgroups = found?.database.vgroups.filter(({ vgId }) => asked.has(vgId)) ?? [];
    for (const table of found?.tables ?? []) {
      if (table === undefined) continue;
      const isKept =
        permitsAsMuch(table, current.get(tableUseKey(db, table.name, readers))) &&
        !(await hasLostChildTable(table, { vgroups }, startedMs, source.vnodes));
      if (isKept) continue;
      throw new TaosError(ErrorCode.MND_NO_RIGHTS, undefined, {
        detail: `the tables that user ${session.user} may read have changed while this result was open; run the query again`,
      });
    }
  }
}

function tablesByUse({ byDatabase }: LookedUpSelect): Map<string, TableMeta | undefined> {
  return new Map(
    byDatabase.flatMap(({ db, names, readers, found }) =>
      names.map((name, at) => [tableUseKey(db, name, readers), found?.tables[at]] as const),
    ),
  );
}
