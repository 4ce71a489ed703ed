import { useRef, useState } from 'preact/hooks';
import { adviceFor } from '../../model/advice.ts';
import { bytesText, countText, durationText } from '../../model/format.ts';
import { estimateRemainingMs, type DnodeCard, type Tile } from '../../model/dnode-cards.ts';
import { quoteText } from '../../model/quote.ts';
import { useWords } from '../../words/choose.ts';
import type { Words } from '../../words/en.ts';
import { useOpenAction } from '../action.tsx';
import { staleSince, type Live } from '../use-cluster.ts';
import { DiskList } from './disk-list.tsx';
import { useTileAnimation } from './use-tile-animation.ts';

interface Props {
  readonly cards: readonly DnodeCard[];
  readonly live: Live;
  /** Whether this user may add and remove dnodes. */
  readonly isRoot: boolean;
  /**
   * Whether this user may move vnodes, which requires automatic balancing to be off (`balance 0`).
   */
  readonly mayMove: boolean;
}

/** Shows the dnodes side by side, with their vnodes as animated tiles. */
export function DnodeCards({ cards, live, isRoot, mayMove }: Props) {
  const container = useRef<HTMLDivElement>(null);
  useTileAnimation(container, cards);
  return (
    <div class="street" ref={container}>
      {cards.map((card) => (
        <CardView
          key={card.id}
          card={card}
          live={live}
          mayDrop={isRoot && cards.length > 1}
          targets={
            mayMove
              ? cards.filter(
                  ({ id, status, isDrained }) =>
                    id !== card.id && status === 'ready' && isDrained !== true,
                )
              : []
          }
        />
      ))}
    </div>
  );
}

interface CardProps {
  readonly card: DnodeCard;
  readonly live: Live;
  readonly mayDrop: boolean;
  /** The dnodes to which its vnodes can be moved. */
  readonly targets: readonly DnodeCard[];
}

function CardView({ card, live, mayDrop, targets }: CardProps) {
  const words = useWords();
  const [chosen, setChosen] = useState<string | undefined>();
  const tile = card.tiles.find(({ key }) => key === chosen);
  const { endPoint, status, mnode, mnodeDamage = '', zone = '', isDrained = false, count } = card;
  const isCurrent = staleSince(live) === undefined;
  return (
    <section class={`house ${status}`} aria-label={endPoint}>
      <header>
        <h2>{endPoint}</h2>
        {mnode !== '' && (
          <span class="badge">
            {isCurrent ? mnodeText(words, mnode) : words.cluster.mnodeFollower}
          </span>
        )}
      </header>
      <p class="count">
        <b>{count}</b> {words.cluster.vnodes(count)}
        {zone !== '' && ` · ${words.cluster.inZone(zone)}`}
        {isDrained && ` · ${words.cluster.drained}`}
      </p>
      <AdviceText card={card} live={live} />
      {mnodeDamage !== '' && (
        <div class="advice bad">
          <p>mnode: {words.cluster.damaged(mnodeDamage)}</p>
        </div>
      )}
      <ul class="tiles">
        {card.tiles.map((one) => (
          <li key={one.key}>
            <TileView
              tile={one}
              live={live}
              isChosen={one.key === chosen}
              onChoose={() => setChosen(one.key === chosen ? undefined : one.key)}
            />
          </li>
        ))}
      </ul>
      {tile !== undefined && (
        <p class="tile-facts">
          {describeVnode(words, tile, live)}
          {targets.length > 0 && <MoveButton tile={tile} targets={targets} />}
        </p>
      )}
      {isCurrent && <Loads card={card} />}
      {isCurrent && <DiskList state={live.state} dnodeId={card.id} />}
      {mayDrop && status !== 'dropping' && <DropButton card={card} />}
    </section>
  );
}

function mnodeText({ cluster }: Words, role: Tile['role']): string {
  if (role === 'master') return cluster.mnodeLeader;
  return role === 'slave'
    ? cluster.mnodeFollower
    : `${cluster.mnodeFollower}, ${cluster.roles[role]}`;
}

function MoveButton({
  tile: { vgId, dnode },
  targets,
}: {
  readonly tile: Tile;
  readonly targets: readonly DnodeCard[];
}) {
  const { cluster } = useWords();
  const act = useOpenAction();
  const names = targets.map(({ endPoint }) => endPoint);
  const idOf = (endPoint = ''): number => targets[names.indexOf(endPoint)]!.id;
  return (
    <button
      type="button"
      class="quiet"
      onClick={() =>
        act({
          title: cluster.moveVnode(vgId),
          help: cluster.moveHelp,
          fields: [{ name: 'to', label: cluster.moveTo, choices: names, value: names[0]! }],
          sql: ({ to }) => [`alter dnode ${dnode} balance 'vnode:${vgId}-dnode:${idOf(to)}'`],
        })
      }
    >
      {cluster.move}
    </button>
  );
}

/** Explains why a dnode is not ready, and what to do about it. */
function AdviceText({ card, live }: { readonly card: DnodeCard; readonly live: Live }) {
  const words = useWords();
  const act = useOpenAction();
  const advice = adviceFor(card);
  if (advice === undefined) return null;
  const { problem, subject } = advice;
  const others = Object.values(live.state?.dnodes ?? {}).filter(({ status }) => status === 'ready');
  const mayGiveUp = problem === 'onlyCopy' && live.state?.here['dnode']?.privilege === 'super';
  return (
    <div class={`advice ${problem === 'leaving' || problem === 'newMaster' ? '' : 'bad'}`}>
      <p>{words.advice[problem](subject, others[0]?.endPoint ?? '')}</p>
      {mayGiveUp && (
        <button
          type="button"
          onClick={() =>
            act({
              title: words.cluster.giveUp(subject),
              help: words.cluster.giveUpHelp,
              sql: () => [`drop vgroup ${subject}`],
              isDangerous: true,
            })
          }
        >
          {words.cluster.giveUp(subject)}
        </button>
      )}
    </div>
  );
}

function DropButton({ card: { endPoint } }: { readonly card: DnodeCard }) {
  const { cluster } = useWords();
  const act = useOpenAction();
  return (
    <button
      type="button"
      class="quiet drop"
      aria-label={`${cluster.dropDnode}: ${endPoint}`}
      onClick={() =>
        act({
          title: `${cluster.dropDnode}: ${endPoint}`,
          help: cluster.dropDnodeHelp,
          sql: () => [`drop dnode ${quoteText(endPoint)}`],
          isDangerous: true,
        })
      }
    >
      {cluster.dropDnode}
    </button>
  );
}

/** Describes a vnode in one line. */
function describeVnode({ cluster, balance }: Words, tile: Tile, { arrivals, at }: Live): string {
  const { key, vgId, db, role, tables, bytes, lag, move, progress, damage } = tile;
  const leftMs = estimateRemainingMs(progress, at - (arrivals.get(key) ?? at));
  const place =
    move === 'in'
      ? cluster.arriving(Math.floor(progress * 100), leftMs > 0 ? durationText(leftMs) : '')
      : move === 'out'
        ? cluster.leaving
        : cluster.roles[role];
  return [
    `${cluster.vnode(vgId)} · ${db}`,
    place,
    cluster.tableCount(countText(tables)),
    bytes === 0 && tile.rows > 0 ? balance.unflushed(countText(tile.rows)) : bytesText(bytes),
    ...(lag > 0 ? [cluster.lag(countText(lag))] : []),
    ...(damage === '' ? [] : [cluster.damaged(damage)]),
  ].join(' · ');
}

interface TileProps {
  readonly tile: Tile;
  readonly live: Live;
  readonly isChosen: boolean;
  readonly onChoose: () => void;
}

function TileView({ tile, live, isChosen, onChoose }: TileProps) {
  const words = useWords();
  const { key, vgId, colour, role, move, edge, progress, damage } = tile;
  const facts = describeVnode(words, tile, live);
  return (
    <button
      type="button"
      class={`tile colour-${colour} ${role} ${move === '' ? '' : `move-${move}`} ${damage === '' ? '' : 'damaged'}`}
      data-vnode={key}
      aria-pressed={isChosen}
      aria-label={facts}
      title={facts}
      style={{ width: `${edge}px`, height: `${edge}px`, '--progress': progress }}
      onClick={onChoose}
    >
      {edge >= 30 ? vgId : ''}
    </button>
  );
}

function Loads({ card }: { readonly card: DnodeCard }) {
  const { cluster } = useWords();
  const isOnline = card.status !== 'offline';
  const loads = [
    [cluster.cpu, card.cpu],
    [cluster.memory, card.memory],
    [cluster.disk, card.disk],
  ] as const;
  return (
    <dl class="loads">
      {loads.map(([name, percent]) => (
        <div key={name}>
          <dt>{name}</dt>
          <dd class="gauge" style={{ '--value': `${isOnline ? percent : 0}%` }}>
            {isOnline ? `${percent} %` : '–'}
          </dd>
        </div>
      ))}
    </dl>
  );
}
