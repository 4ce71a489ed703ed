import { countText } from '../../model/format.ts';
import type { Row } from '../../model/table.ts';
import type { Session } from '../../net/session.ts';
import { queryAllRows } from '../../net/sql.ts';
import { useWords } from '../../words/choose.ts';
import { useListing } from '../list.tsx';

/** The effects that `explain drop` reports, gravest first. */
const EFFECTS = ['blocks', 'broken', 'copies', 'dropped'] as const;

/** Names the stored statements that a drop affects, as the server reports them. */
export function DropEffects({
  session,
  explain,
}: {
  readonly session: Session;
  readonly explain: string;
}) {
  const words = useWords().dropEffects;
  const { rows, errorMessage } = useListing(
    (signal) => queryAllRows(session, explain, signal),
    [session, explain],
  );
  if (errorMessage !== '') return <p class="trouble">{words.failed(errorMessage)}</p>;
  if (rows === undefined) return <p class="hint">{words.checking}</p>;
  if (rows.length === 0) return <p class="hint">{words.none}</p>;
  return (
    <div class="drop-effects" role="status">
      {EFFECTS.map((effect) => {
        const affected = rows.filter((row) => row['effect'] === effect);
        if (affected.length === 0) return null;
        return (
          <section key={effect} data-effect={effect}>
            <h3>{`${words[effect]} (${countText(affected.length)})`}</h3>
            <ul aria-label={words[effect]}>
              {affected.map((row, i) => (
                <Affected key={i} row={row} />
              ))}
            </ul>
          </section>
        );
      })}
    </div>
  );
}

function Affected({ row: { kind, name, owner } }: { readonly row: Row }) {
  const words = useWords().dropEffects;
  const kinds: Readonly<Record<string, string>> = words.kinds;
  if ((name ?? '') === '') return <li>{words.hidden(String(owner))}</li>;
  return (
    <li>
      {kinds[String(kind)] ?? kind} <code>{name}</code>
    </li>
  );
}
