import { isUserDatabase } from '../../model/cluster-state.ts';
import { databaseSize } from '../../model/database-size.ts';
import { bytesText } from '../../model/format.ts';
import { quoteName } from '../../model/quote.ts';
import type { Session } from '../../net/session.ts';
import { useWords } from '../../words/choose.ts';
import type { Words } from '../../words/en.ts';
import { useOpenAction, type Action } from '../action.tsx';
import type { Live } from '../use-cluster.ts';
import { useMayManageDatabases } from '../use-may-write.ts';
import { RowCount } from './row-count.tsx';

/** The options of `alter database`, mapped to their columns in `show databases`. */
const OPTIONS = {
  keep: 'keep0,keep1,keep(D)',
  replica: 'replica',
  quorum: 'quorum',
  blocks: 'blocks',
  cachelast: 'cachelast',
  comp: 'comp',
} as const;
type Option = keyof typeof OPTIONS;

/** Returns an option's value, collapsing `3650,3650,3650` to one number. */
function valueOf(live: Live, db: string, option: Option): string {
  const text = String(live.state?.databases[db]?.[OPTIONS[option]] ?? '');
  const parts = text.split(',');
  return parts.every((part) => part === parts[0]) ? parts[0]! : text;
}

function optionsForm({ query }: Words, live: Live, db: string): Action {
  const names = Object.keys(OPTIONS) as Option[];
  const before = Object.fromEntries(names.map((name) => [name, valueOf(live, db, name)]));
  return {
    title: query.optionsOf(db),
    help: query.optionsHelp,
    fields: names.map((name) => ({ name, label: query.options[name], value: before[name]! })),
    sql: (values) =>
      names
        .filter((name) => values[name] !== before[name])
        .map((name) => `alter database ${quoteName(db)} ${name} ${values[name]}`),
  };
}

interface Props {
  readonly live: Live;
  readonly session: Session;
  readonly db: string;
  /** Runs a statement in the editor, which asks before a drop. */
  readonly onRun: (sql: string) => void;
}

/** Shows a database's size and retention, with the buttons to change and drop it for those who may. */
export function DatabaseSummary({ live, session, db, onRun }: Props) {
  const mayDrop = useMayManageDatabases(session) === true && isUserDatabase(db);
  const words = useWords();
  const { query } = words;
  const act = useOpenAction();
  const size = databaseSize(Object.values(live.state?.vnodes ?? {}), db);
  const keep = valueOf(live, db, 'keep');
  return (
    <li class="tree-tools">
      {size === undefined ? (
        <p class="hint">{query.keptFor(keep)}</p>
      ) : (
        <p class="hint">
          <RowCount session={session} db={db} size={size} />
          {query.afterRows(size.bytes === 0 ? query.inMemory : bytesText(size.bytes), keep)}
        </p>
      )}
      {live.state?.here['dnode']?.privilege === 'super' && (
        <button type="button" onClick={() => act(optionsForm(words, live, db))}>
          {query.change}
        </button>
      )}
      {mayDrop && (
        <button type="button" onClick={() => onRun(`drop database ${quoteName(db)}`)}>
          {query.drop}
        </button>
      )}
    </li>
  );
}
