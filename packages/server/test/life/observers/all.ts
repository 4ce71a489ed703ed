/** All observers, by name. Those that must be right at once come first. */
import { COPIES } from './copies.ts';
import { QUERIES } from './queries.ts';
import { STREAMS } from './streams.ts';

export const OBSERVERS = { ...QUERIES, ...STREAMS, ...COPIES };

export type ObserverName = keyof typeof OBSERVERS;
