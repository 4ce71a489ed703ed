import type { RefObject } from 'preact';
import { useLayoutEffect, useRef } from 'preact/hooks';
import type { DnodeCard } from '../../model/dnode-cards.ts';

interface Position {
  readonly x: number;
  readonly y: number;
}

const FLIGHT_MS = 1100;
const SHIFT_MS = 350;
/** Delay between tiles that move together, so that each can be seen. */
const STAGGER_MS = 90;

/**
 * Animates tiles: a new one flies in from where another replica of its vgroup was, and its
 * neighbours slide to their new positions. Only the drawn position changes, so tiles stay clickable
 * and readable.
 */
export function useTileAnimation(
  container: RefObject<HTMLElement | null>,
  cards: readonly DnodeCard[],
): void {
  const positions = useRef(new Map<string, Position>());
  useLayoutEffect(() => {
    const before = positions.current;
    const now = new Map<string, Position>();
    const tiles = [...(container.current?.querySelectorAll<HTMLElement>('[data-vnode]') ?? [])];
    for (const tile of tiles) now.set(tile.dataset['vnode']!, positionOf(tile, container.current!));
    positions.current = now;
    if (before.size === 0 || matchMedia('(prefers-reduced-motion: reduce)').matches) return;
    let flights = 0;
    for (const tile of tiles) {
      const key = tile.dataset['vnode']!;
      const to = now.get(key)!;
      const old = before.get(key);
      if (old !== undefined) shift(tile, old, to);
      else fly(tile, originOf(key, before), to, flights++ * STAGGER_MS);
    }
  }, [cards]);
}

/** Returns a tile's layout position in the container, unaffected by running animations. */
function positionOf(tile: HTMLElement, container: HTMLElement): Position {
  let x = 0;
  let y = 0;
  for (let at: HTMLElement | null = tile; at !== null && at !== container;) {
    x += at.offsetLeft;
    y += at.offsetTop;
    at = at.offsetParent as HTMLElement | null;
  }
  return { x, y };
}

/** Returns the previous position of another replica of the same vgroup. */
function originOf(key: string, before: ReadonlyMap<string, Position>): Position | undefined {
  const vgroup = `${key.split('@', 1)[0]!}@`;
  for (const [other, position] of before) if (other.startsWith(vgroup)) return position;
  return undefined;
}

function shift(tile: HTMLElement, from: Position, to: Position): void {
  if (from.x === to.x && from.y === to.y) return;
  tile.animate([{ translate: `${from.x - to.x}px ${from.y - to.y}px` }, { translate: '0 0' }], {
    duration: SHIFT_MS,
    easing: 'ease-out',
  });
}

function fly(tile: HTMLElement, from: Position | undefined, to: Position, delay: number): void {
  if (from === undefined) {
    tile.animate([{ scale: 0, opacity: 0 }, {}], { duration: SHIFT_MS, easing: 'ease-out' });
    return;
  }
  const [x, y] = [from.x - to.x, from.y - to.y];
  const rise = -Math.min(90, 24 + Math.abs(x) / 8);
  tile.style.zIndex = '5';
  const flight = tile.animate(
    [
      { translate: `${x}px ${y}px`, scale: 1 },
      { translate: `${x / 2}px ${y / 2 + rise}px`, scale: 1.25, offset: 0.5 },
      { translate: '0 0', scale: 1 },
    ],
    { duration: FLIGHT_MS, delay, easing: 'cubic-bezier(0.45, 0, 0.3, 1)', fill: 'backwards' },
  );
  flight.onfinish = () => (tile.style.zIndex = '');
}
