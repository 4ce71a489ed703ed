import { useRef, useState } from 'preact/hooks';
import { adviceFor } from '../../model/advice.ts';
import { bytesText, countText, durationText } from '../../model/format.ts';
import { progressTime, type House, type Tile } from '../../model/houses.ts';
import { quoteText } from '../../model/quote.ts';
import { useWords } from '../../words/choose.ts';
import type { Words } from '../../words/en.ts';
import { useAct } from '../action.tsx';
import type { Live } from '../use-cluster.ts';
import { useTravel } from './travel.ts';

interface Props {
  readonly houses: readonly House[];
  readonly live: Live;
  /** Whether this user may add and remove dnodes. */
  readonly isRoot: boolean;
  /**
   * Whether this user may move vnodes, which requires automatic balancing to be off (`balance 0`).
   */
  readonly mayMove: boolean;
}

/** Shows the dnodes side by side, with their vnodes as animated tiles. */
export function Houses({ houses, live, isRoot, mayMove }: Props) {
  const street = useRef<HTMLDivElement>(null);
  useTravel(street, houses);
  return (
    <div class="street" ref={street}>
      {houses.map((house) => (
        <HouseView
          key={house.id}
          house={house}
          live={live}
          mayDrop={isRoot && houses.length > 1}
          targets={
            mayMove ? houses.filter(({ id, status }) => id !== house.id && status === 'ready') : []
          }
        />
      ))}
    </div>
  );
}

interface HouseProps {
  readonly house: House;
  readonly live: Live;
  readonly mayDrop: boolean;
  /** The dnodes to which its vnodes can be moved. */
  readonly targets: readonly House[];
}

function HouseView({ house, live, mayDrop, targets }: HouseProps) {
  const words = useWords();
  const [chosen, setChosen] = useState<string | undefined>();
  const tile = house.tiles.find(({ key }) => key === chosen);
  const { endPoint, status, mnode, mnodeDamage = '', count } = house;
  return (
    <section class={`house ${status}`} aria-label={endPoint}>
      <header>
        <h2>{endPoint}</h2>
        {mnode !== '' && (
          <span class="badge">
            {mnode === 'master' ? words.cluster.mnodeMaster : words.cluster.mnodeSlave}
          </span>
        )}
      </header>
      <p class="count">
        <b>{count}</b> {words.cluster.vnodes(count)}
      </p>
      <AdviceText house={house} live={live} />
      {mnodeDamage !== '' && (
        <div class="advice bad">
          <p>mnode: {words.cluster.damaged(mnodeDamage)}</p>
        </div>
      )}
      <ul class="tiles">
        {house.tiles.map((one) => (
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
          {factsOf(words, tile, live)}
          {targets.length > 0 && <MoveButton tile={tile} targets={targets} />}
        </p>
      )}
      <Loads house={house} />
      {mayDrop && status !== 'dropping' && <DropButton house={house} />}
    </section>
  );
}

function MoveButton({
  tile: { vgId, dnode },
  targets,
}: {
  readonly tile: Tile;
  readonly targets: readonly House[];
}) {
  const { cluster } = useWords();
  const act = useAct();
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
function AdviceText({ house, live }: { readonly house: House; readonly live: Live }) {
  const words = useWords();
  const act = useAct();
  const advice = adviceFor(house);
  if (advice === undefined) return null;
  const { trouble, subject } = advice;
  const others = Object.values(live.state?.dnodes ?? {}).filter(({ status }) => status === 'ready');
  const mayGiveUp = trouble === 'onlyCopy' && live.state?.here['dnode']?.privilege === 'super';
  return (
    <div class={`advice ${trouble === 'leaving' || trouble === 'newMaster' ? '' : 'bad'}`}>
      <p>{words.advice[trouble](subject, others[0]?.endPoint ?? '')}</p>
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

function DropButton({ house: { endPoint } }: { readonly house: House }) {
  const { cluster } = useWords();
  const act = useAct();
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
function factsOf({ cluster }: Words, tile: Tile, { arrivals, at }: Live): string {
  const { key, vgId, db, role, tables, bytes, lag, move, progress, damage } = tile;
  const leftMs = progressTime(progress, at - (arrivals.get(key) ?? at));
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
    bytesText(bytes),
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
  const facts = factsOf(words, tile, live);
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

function Loads({ house }: { readonly house: House }) {
  const { cluster } = useWords();
  const isThere = house.status !== 'offline';
  const loads = [
    [cluster.cpu, house.cpu],
    [cluster.memory, house.memory],
    [cluster.disk, house.disk],
  ] as const;
  return (
    <dl class="loads">
      {loads.map(([name, percent]) => (
        <div key={name}>
          <dt>{name}</dt>
          <dd class="gauge" style={{ '--value': `${isThere ? percent : 0}%` }}>
            {isThere ? `${percent} %` : '–'}
          </dd>
        </div>
      ))}
    </dl>
  );
}
