import { useState } from 'preact/hooks';
import { isAtRisk, risksByDatabase, roughMs, type Risk } from '../../model/risks.ts';
import type { Session } from '../../net/session.ts';
import { useWords } from '../../words/choose.ts';
import type { Words } from '../../words/en.ts';
import { ActionButton } from '../action-button.tsx';
import { List, mapRows, useRows, type ListColumn } from '../list.tsx';

interface Props {
  readonly session: Session;
  readonly isRoot: boolean;
}

const EVERY_MS = 3000;

/**
 * The rows of `show cluster risks` as a table, with the reason and remedy for the selected cell.
 */
export function Risks({ session, isRoot }: Props) {
  const words = useWords();
  const loaded = useRows(session, 'show cluster risks', EVERY_MS);
  const [picked, setPicked] = useState<Risk>();
  const listing = mapRows(loaded, risksByDatabase);
  const all = listing.rows?.flat() ?? [];
  const isPicked = ({ db, kind }: Risk): boolean => db === picked?.db && kind === picked.kind;
  const chosen = all.find(isPicked) ?? all.find(isAtRisk);

  const cellOf = (risk: Risk) => (
    <button
      type="button"
      data-status={risk.status}
      aria-pressed={risk === chosen}
      onClick={() => setPicked(risk)}
    >
      {statusText(words, risk)}
    </button>
  );
  // Every database has the same kinds of risk, in the same order.
  const kinds = listing.rows?.[0]?.map(({ kind }) => kind) ?? [];
  const columns: ListColumn<Risk[]>[] = [
    { header: words.risks.database, cell: (risks) => risks[0]!.db },
    ...kinds.map((kind, at) => ({
      header: wordFor(words.risks.kinds, kind),
      cell: (risks: Risk[]) => cellOf(risks[at]!),
    })),
  ];
  return (
    <div class="risks">
      <List
        title={words.risks.title}
        listing={listing}
        columns={columns}
        empty={words.risks.empty}
      />
      {chosen !== undefined && <Reason risk={chosen} isRoot={isRoot} onDone={loaded.reload} />}
    </div>
  );
}

interface ReasonProps {
  readonly risk: Risk;
  readonly isRoot: boolean;
  readonly onDone: () => void;
}

function Reason({ risk, isRoot, onDone }: ReasonProps) {
  const words = useWords().risks;
  const { db, kind, detail, needs, remedy } = risk;
  const action = { title: words.mendTitle(db), sql: () => [remedy], hidesResult: true, onDone };
  return (
    <div class="reason">
      <p>
        <b>
          {db} · {wordFor(words.kinds, kind)}:
        </b>{' '}
        {detail}. {needs !== '' && words.needs(needs)}
      </p>
      {remedy !== '' && <code>{remedy}</code>}
      {remedy !== '' && needs === '' && isRoot && (
        <ActionButton action={action} label={words.mend} />
      )}
    </div>
  );
}

/** The text of a cell: the risk's duration if it has one, since that says more than its status. */
function statusText({ risks }: Words, { kind, status, seconds }: Risk): string {
  if (seconds === undefined || status === 'full') return wordFor(risks.statuses, status);
  const ms = roughMs(seconds);
  if (kind === 'backup') return risks.age(ms);
  return kind === 'space' ? risks.fullIn(ms) : risks.losesLast(ms);
}

/** A value that a later release has added is shown as it is. */
function wordFor(words: Readonly<Record<string, string>>, value: string): string {
  return words[value] ?? value;
}
