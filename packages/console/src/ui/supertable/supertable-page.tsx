import { quoteName } from '../../model/quote.ts';
import type { SupertableName } from '../../model/supertable-link.ts';
import type { Session } from '../../net/session.ts';
import { useWords } from '../../words/choose.ts';
import { Loaded, useListing } from '../list.tsx';
import { columnsOf } from '../query/schema.ts';
import { useDrops } from '../recovery/drop-notice.tsx';
import { useMayWrite } from '../use-may-write.ts';
import { Cardinality } from './cardinality.tsx';
import { ChildTables } from './child-tables.tsx';
import { Definition } from './definition.tsx';
import { Figures } from './figures.tsx';

interface Props extends SupertableName {
  readonly session: Session;
  /** Opens a statement in the editor and runs it. */
  readonly onRun: (sql: string) => void;
}

/** A supertable's size, tables and definition, as far as the user's grants show them. */
export function SupertablePage({ db, name, session, onRun }: Props) {
  const { supertable: words, query, pages } = useWords();
  const { changes: version, countChange } = useDrops();
  const mayWrite = useMayWrite(session)({ db_name: db });
  const sql = `${quoteName(db)}.${quoteName(name)}`;
  const listing = useListing((signal) => columnsOf(session, sql, signal), [session, sql, version]);
  const showNewest = (table: string): void =>
    onRun(`select * from ${quoteName(db)}.${quoteName(table)} order by _rowts desc limit 100`);
  return (
    <div class="supertable page">
      <header class="page-head">
        <div>
          <p class="hint">
            <a href="#query">{pages.query}</a> › {words.kind(db)}
          </p>
          <h1>{name}</h1>
        </div>
        <div class="buttons">
          <button type="button" onClick={countChange}>
            {words.refresh}
          </button>
          <button type="button" class="primary" onClick={() => showNewest(name)}>
            {query.newest}
          </button>
        </div>
      </header>
      <Loaded listing={listing} empty="">
        {(columns) => {
          const time = quoteName(columns[0]!.name);
          const table = { db, name, session, sql, columns, time, version };
          return (
            <>
              <Figures table={table} />
              <ChildTables table={table} mayWrite={mayWrite} onOpen={showNewest} />
              <Cardinality table={table} />
              <Definition table={table} mayWrite={mayWrite} />
            </>
          );
        }}
      </Loaded>
    </div>
  );
}
