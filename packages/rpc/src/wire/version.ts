/** How requests and responses declare their layout (docs/protocol/rpc.md). */
import { Level, type AnyCall } from '@tdnode/contracts';

/**
 * Dnodes with different protocol versions refuse each other, so this must not change; feature
 * levels extend the protocol.
 */
export const PROTOCOL_VERSION = 7;

/** In a request, the highest level that the caller reads. In a response, the level of the body. Absent: the base level. */
export const LEVEL_HEADER = 'x-td-level';

/** The highest of `levels` up to `limit`. Between two of a shape's levels, its layout is that of the lower one. */
export function newestUpTo(levels: readonly number[], limit: number): number {
  return Math.max(Level.base, ...levels.filter((level) => level <= limit));
}

/** The levels at which a call's request has a distinct layout. */
export function requestLevels({ since, request }: AnyCall): number[] {
  return [since, ...request.levels.filter((level) => level > since)];
}

/**
 * Returns a call's URL path. It includes the request's level, so that the signature covers that.
 */
export function pathOf({ name }: AnyCall, level: number): string {
  return level === Level.base ? `/rpc/${name}` : `/rpc/${name}/${level}`;
}

/** Parses `LEVEL_HEADER`; an absent or invalid value is the base level. */
export function levelIn(header: string | string[] | undefined): number {
  return Math.max(Level.base, Number(header) || 0);
}

/** The part of a response's proof that covers the body: its hash and the level of its encoding. */
export function provedContent(hash: string, level: number): string {
  return level === Level.base ? hash : `${hash} ${level}`;
}
