import type { ComponentChildren } from 'preact';
import { useMemo, useState } from 'preact/hooks';
import { risksOf } from '../../model/availability.ts';
import { coloursOf, dnodeCardsOf, type DnodeCard, type TileSize } from '../../model/dnode-cards.ts';
import { MONITOR_DB, isUserDatabase, type ClusterState } from '../../model/cluster-state.ts';
import { quoteText } from '../../model/quote.ts';
import { timeText } from '../../model/time-text.ts';
import type { Session } from '../../net/session.ts';
import { useWords } from '../../words/choose.ts';
import type { Words } from '../../words/en.ts';
import { useOpenAction, type Action } from '../action.tsx';
import { FirstSteps } from '../start/first-steps.tsx';
import type { SampleProps } from '../start/sample-button.tsx';
import { staleSince, type Live } from '../use-cluster.ts';
import { useHasOnlyTables } from '../use-may-write.ts';
import { useVariables } from '../use-variables.ts';
import { Availability } from './availability.tsx';
import { EventList } from './event-list.tsx';
import { IngestLine } from './ingest-line.tsx';
import { OwnView } from './own-view.tsx';
import { Placement } from './placement.tsx';
import { Risks } from './risks.tsx';
import { DnodeCards } from './dnode-cards.tsx';
import { DiskSpace } from './disk-space.tsx';

interface Props {
  readonly live: Live;
  readonly session: Session;
}

/** Summarizes the cluster's status in one sentence. */
function headline(words: Words, state: ClusterState): string {
  const { dnodes, vnodes } = state;
  const unavailable = risksOf(state).filter(({ risk }) => risk === 'unavailable').length;
  if (unavailable > 0) return words.availability.headline(unavailable);
  const all = Object.values(vnodes);
  const moving = all.filter(({ move }) => move === 'in').length;
  if (moving > 0) return words.cluster.moving(moving);
  const offline = Object.values(dnodes).filter(({ status }) => status === 'offline').length;
  if (offline > 0) return words.cluster.offline(offline);
  const degraded = Object.values(dnodes).filter(({ status }) => status === 'degraded').length;
  if (degraded > 0) return words.cluster.degraded(degraded);
  if (all.length === 0) return words.cluster.empty(Object.keys(dnodes).length);
  return words.cluster.calm(all.length, Object.keys(dnodes).length);
}

/** The live view of the cluster: a status headline, the dnodes, and recent events. */
export function ClusterPage({ live, session, onSample }: SampleProps) {
  const words = useWords();
  const act = useOpenAction();
  const [size, setSize] = useState<TileSize>('tables');
  const { state } = live;
  const { variables, errorMessage } = useVariables(session);
  const hasOnlyTables = useHasOnlyTables(session);
  const cards = useMemo(
    () => (state === undefined ? [] : dnodeCardsOf(state, size)),
    [state, size],
  );
  if (state === undefined) return <p class="waiting">{words.connection.waiting}</p>;
  if (staleSince(live) !== undefined)
    return <StalePage live={live} session={session} cards={cards} />;
  if (hasOnlyTables) return <StatusPage state={state} />;
  const isRoot = state.here['dnode']?.privilege === 'super';
  const hasData = Object.keys(state.databases).some(isUserDatabase);
  return (
    <div class="cluster page">
      {!hasData && <FirstSteps live={live} session={session} onSample={onSample} />}
      <div class="headline">
        <h1 aria-live="polite">{headline(words, state)}</h1>
        <IngestLine rates={live.rates.rates} at={live.at} />
      </div>
      <Availability state={state} />
      <Legend state={state} size={size} onSize={setSize}>
        {isRoot && (
          <button type="button" onClick={() => act(addDnode(words))}>
            {words.cluster.addDnode}
          </button>
        )}
      </Legend>
      <div class="town">
        <DnodeCards
          cards={cards}
          live={live}
          isRoot={isRoot}
          mayMove={isRoot && variables?.get('balance') === '0'}
        />
        <EventList events={live.events} zone={session.zone} />
        <Placement state={state} variables={variables} />
        {errorMessage !== '' && <p class="trouble">{words.cluster.noVariables(errorMessage)}</p>}
      </div>
      {hasData && <Risks session={session} isRoot={isRoot} />}
      <DiskSpace session={session} />
    </div>
  );
}

/**
 * The reduced page for a user who may see no vnodes. On the full page, the dnodes would look empty.
 */
function StatusPage({ state }: { readonly state: ClusterState }) {
  const words = useWords();
  return (
    <div class="cluster page">
      <div class="headline">
        <h1 aria-live="polite">{headline(words, state)}</h1>
      </div>
      <p class="hint">
        {words.cluster.onlyTables} <a href="#query">{words.cluster.toQuery}</a>
      </p>
    </div>
  );
}

/** The page while the cluster's state is unknown. The last known state is greyed out, and has no actions. */
function StalePage({ live, session, cards }: Props & { readonly cards: readonly DnodeCard[] }) {
  const words = useWords().outage;
  return (
    <div class="cluster page">
      <div class="headline">
        <h1 aria-live="polite">{words.headline}</h1>
      </div>
      {!live.isLost && <OwnView state={live.state!} />}
      {cards.length > 0 && (
        <section class="stale">
          <h2>{words.lastKnown(timeText(staleSince(live)!, session.zone))}</h2>
          <DnodeCards cards={cards} live={live} isRoot={false} mayMove={false} />
        </section>
      )}
      <EventList events={live.events} zone={session.zone} />
    </div>
  );
}

/** The `create dnode` action, with its prerequisites as help text. */
function addDnode({ cluster }: Words): Action {
  return {
    title: cluster.addDnode,
    help: cluster.addDnodeHelp,
    fields: [{ name: 'endPoint', label: cluster.endPoint }],
    sql: ({ endPoint = '' }) => [`create dnode ${quoteText(endPoint)}`],
  };
}

function Legend({
  state,
  size,
  onSize,
  children,
}: {
  readonly children: ComponentChildren;
  readonly state: ClusterState;
  readonly size: TileSize;
  readonly onSize: (size: TileSize) => void;
}) {
  const words = useWords();
  const stored = new Set(Object.values(state.vnodes).map(({ db }) => db));
  return (
    <div class="legend">
      <ul>
        {Array.from(coloursOf(state), ([db, colour]) => (
          <li key={db} hidden={!stored.has(db)}>
            <i class={`swatch colour-${colour}`} />
            {db}
          </li>
        ))}
        <li hidden={!stored.has(MONITOR_DB)}>
          <i class="swatch colour--1" />
          {words.cluster.ownData}
        </li>
      </ul>
      <span id="tile-size" class="hint">
        {words.cluster.sizeBy}
      </span>
      <fieldset class="choice" aria-labelledby="tile-size">
        {(['tables', 'bytes'] as const).map((one) => (
          <label key={one}>
            <input type="radio" name="size" checked={one === size} onChange={() => onSize(one)} />
            <span>{words.cluster[one]}</span>
          </label>
        ))}
      </fieldset>
      {children}
    </div>
  );
}
