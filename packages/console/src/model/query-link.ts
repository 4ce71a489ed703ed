/**
 * A query as a URL fragment, which browsers send to no server. Pure.
 *
 *     #query/link?sql=select+1&db=power&dialect=3&tz=UTC&last=3600000&v=1
 *
 * A fixed range has `from` and `to` in Unix ms instead of `last`. The version comes last, so that a
 * link that was cut short is refused instead of opening as a shorter statement.
 */
import { dialectName, dialectNamed, findZone, type SqlDialect } from '@tdnode/common';
import type { TimeRange } from './time-range.ts';

/** What decides the meaning of a query's text. It can be stored as JSON. */
export interface QuerySettings {
  /** The database of unqualified names. */
  readonly db: string | undefined;
  /** undefined: the user's dialect, or else the server's. */
  readonly dialect: SqlDialect | undefined;
  /** The name of a time zone. */
  readonly zone: string;
  /** Undefined if the text uses none. */
  readonly range: TimeRange | undefined;
}

/** The content of a link. */
export interface LinkedQuery {
  readonly text: string;
  readonly settings: QuerySettings;
}

/** Why a link cannot be opened. */
export type LinkFault =
  | { readonly kind: 'tooLong' | 'damaged' | 'newer' }
  | { readonly kind: 'invalid'; readonly parameter: string };

/** The limit of a fragment. It keeps a tab's text small enough for `sessionStorage` and the editor. */
export const MAX_LINK_LENGTH = 50_000;

const PATH = '#query/link';
const VERSION = 1;
const MAX_NAME_LENGTH = 200;
/** SQL reads only years of four digits. */
const [EARLIEST, LATEST] = [Date.UTC(1000, 0), Date.UTC(9999, 11, 31)];
const MAX_LAST_MS = -EARLIEST;

function rangeParameters(range: TimeRange): Record<string, string> {
  if (range.kind === 'last') return { last: String(range.ms) };
  return { from: String(Math.trunc(range.from)), to: String(Math.trunc(range.to)) };
}

/** The URL fragment of a query. It may exceed `MAX_LINK_LENGTH`. */
export function queryLink({ text, settings: { db, dialect, zone, range } }: LinkedQuery): string {
  const parameters = new URLSearchParams({
    sql: text,
    ...(db === undefined ? {} : { db }),
    ...(dialect === undefined ? {} : { dialect: dialectName(dialect) }),
    tz: zone,
    ...(range === undefined ? {} : rangeParameters(range)),
    v: String(VERSION),
  });
  // Chat programs take asterisks for markup.
  return `${PATH}?${String(parameters).replaceAll('*', '%2A')}`;
}

/** Whether a fragment is meant as the link of a query, valid or not. */
export function isQueryLink(hash: string): boolean {
  return hash.startsWith(PATH);
}

/** `URLSearchParams` would turn a broken escape into other text. */
function hasValidEscapes(text: string): boolean {
  try {
    decodeURIComponent(text);
    return true;
  } catch (error) {
    if (error instanceof URIError) return false;
    throw error;
  }
}

/** The database becomes a segment of a URL's path, where dots alone have another meaning. */
function isDatabaseName(name: string): boolean {
  return name.length <= MAX_NAME_LENGTH && /[^.]/u.test(name) && !/\p{C}/u.test(name);
}

function integerWithin(text: string | null, min: number, max: number): number | undefined {
  if (text === null || !/^-?\d{1,16}$/u.test(text)) return undefined;
  const value = Number(text);
  return value >= min && value <= max ? value : undefined;
}

function invalid(parameter: string): LinkFault {
  return { kind: 'invalid', parameter };
}

function rangeOf(parameters: URLSearchParams): TimeRange | LinkFault | undefined {
  if (parameters.has('last')) {
    const ms = integerWithin(parameters.get('last'), 1, MAX_LAST_MS);
    return ms === undefined ? invalid('last') : { kind: 'last', ms };
  }
  if (!parameters.has('from') && !parameters.has('to')) return undefined;
  const from = integerWithin(parameters.get('from'), EARLIEST, LATEST);
  if (from === undefined) return invalid('from');
  const to = integerWithin(parameters.get('to'), from, LATEST);
  return to === undefined ? invalid('to') : { kind: 'between', from, to };
}

/** What a fragment opens, or why it cannot. */
export type ReadLink = ({ readonly kind: 'query' } & LinkedQuery) | LinkFault;

function queryOf(parameters: URLSearchParams): ReadLink {
  const text = parameters.get('sql') ?? '';
  if (text.trim() === '') return invalid('sql');
  const db = parameters.get('db') ?? undefined;
  if (db !== undefined && !isDatabaseName(db)) return invalid('db');
  const dialect = dialectNamed(parameters.get('dialect') ?? '');
  if (parameters.has('dialect') && dialect === undefined) return invalid('dialect');
  const zoneName = parameters.get('tz') ?? '';
  const zone = /^\S{1,100}$/u.test(zoneName) ? findZone(zoneName) : undefined;
  if (zone === undefined) return invalid('tz');
  const range = rangeOf(parameters);
  if (range !== undefined && range.kind !== 'last' && range.kind !== 'between') return range;
  return { kind: 'query', text, settings: { db, dialect, zone: zone.name, range } };
}

/** Reads a fragment for which `isQueryLink` holds. */
export function readQueryLink(hash: string): ReadLink {
  if (hash.length > MAX_LINK_LENGTH) return { kind: 'tooLong' };
  const search = hash.slice(PATH.length);
  if (!search.startsWith('?') || !hasValidEscapes(search)) return { kind: 'damaged' };
  const parameters = new URLSearchParams(search);
  const version = integerWithin(parameters.get('v'), 1, Infinity);
  if (version === undefined) return { kind: 'damaged' };
  return version > VERSION ? { kind: 'newer' } : queryOf(parameters);
}
