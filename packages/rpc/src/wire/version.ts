/** How a request and its response say which layout they have. Page: docs/protocol/rpc.md. */
import { Level, type AnyCall } from '@tdnode/contracts';

/** Dnodes of different protocol versions refuse each other, so it stays as it is: feature levels extend the protocol. */
export const PROTOCOL_VERSION = 7;

/** In a request, the highest level that the caller reads. In a response, the level of the body. Absent: the base level. */
export const LEVEL_HEADER = 'x-td-level';

/** The highest of `levels` up to `limit`. Between two of a shape's levels, its layout is that of the lower one. */
export function newestUpTo(levels: readonly number[], limit: number): number {
  return Math.max(Level.base, ...levels.filter((level) => level <= limit));
}

/** The levels at which a call's request has a layout of its own. */
export function requestLevels({ since, request }: AnyCall): number[] {
  return [since, ...request.levels.filter((level) => level > since)];
}

/** The request's level is in its path, which is signed. */
export function pathOf({ name }: AnyCall, level: number): string {
  return level === Level.base ? `/rpc/${name}` : `/rpc/${name}/${level}`;
}

/** The value of `LEVEL_HEADER`. */
export function levelIn(header: string | string[] | undefined): number {
  return Math.max(Level.base, Number(header) || 0);
}

/** What a response's proof covers of its body: the hash, and the level that it is to be read at. */
export function provedContent(hash: string, level: number): string {
  return level === Level.base ? hash : `${hash} ${level}`;
}
