/** The rights check of an open result that grants on tables have limited. */
import { ErrorCode, TaosError } from '@tdnode/common';
import type { Session, TableMeta, VnodeService } from '@tdnode/contracts';
import { tableUseKey, type SelectStatement } from '@tdnode/sql';
import { hasLostChildTable, permitsAsMuch } from '../access/still-permitted.ts';
import { lookUpSelect, type LookedUpSelect, type MetadataSource } from './look-up-select.ts';

/** A select as it was written, and as it was looked up from `startedMs` on. */
export interface OpenSelect {
  readonly written: SelectStatement;
  readonly lookedUp: LookedUpSelect;
  readonly startedMs: number;
}

/** Throws MND_NO_RIGHTS unless the user may still read every table that the result may have rows of. */
export async function recheckSelect(
  { written, lookedUp, startedMs }: OpenSelect,
  session: Session,
  source: MetadataSource & { readonly vnodes: VnodeService },
): Promise<void> {
  const current = tablesByUse(await lookUpSelect(written, session, source));
  for (const { db, readers, found } of lookedUp.byDatabase) {
    for (const table of found?.tables ?? []) {
      if (table === undefined) continue;
      const isKept =
        permitsAsMuch(table, current.get(tableUseKey(db, table.name, readers))) &&
        !(await hasLostChildTable(table, found!.database, startedMs, source.vnodes));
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
