/**
 * Describes everything that dnodes store for each other or send each other as text, so that a test
 * detects any change to a released level.
 */
import type { AnyCall } from './call.ts';
import { change } from './changes.ts';
import { failureShape } from './failure.ts';
import { sdbRecord } from './records/record.ts';
import { callsWithFallback, untypedCalls } from './release-0.2/fallbacks.ts';
import { isStream } from './service.ts';
import { cacheCalls, catalogCalls } from './services/catalog.ts';
import { commandCalls } from './services/dnode-commands.ts';
import { operationCalls } from './services/dnode-operations.ts';
import { feedCalls } from './services/feed.ts';
import { imageCalls } from './services/images.ts';
import { rowWrite, rowsWritten } from './services/row-write.ts';
import { sqlHead, sqlHello, sqlRequest, sqlWelcome } from './services/sql.ts';
import { status } from './services/status.ts';
import { sharedQuery, vnodeCalls, vnodeWrite } from './services/vnode.ts';
import { directoryCalls } from './services/directory.ts';
import * as joining from './services/joining.ts';

/** Every call between dnodes. */
export const allCalls: readonly AnyCall[] = [
  catalogCalls,
  cacheCalls,
  directoryCalls,
  commandCalls,
  operationCalls,
  feedCalls,
  imageCalls,
  vnodeCalls,
  untypedCalls,
  joining,
  { status, vnodeWrite },
].flatMap((calls) => Object.values<AnyCall>(calls));

const otherShapes = {
  sdbRecord,
  change,
  failureShape,
  sqlRequest,
  sqlHead,
  sqlHello,
  sqlWelcome,
  rowWrite,
  rowsWritten,
};

/** One line for each call or shape that exists at a level, sorted. */
export function describeLevel(level: number): string[] {
  const calls = allCalls
    .filter((call) => call.since <= level || callsWithFallback.has(call))
    .map((call) => {
      const response = isStream(call)
        ? `stream(${call.frames.map((frame) => frame.describe(level)).join()})`
        : call.response.describe(level);
      return `${call.name}/${call.since} ${call.cluster}: ${call.request.describe(level)} -> ${response}`;
    });
  const shapes = Object.entries(otherShapes).map(([key, one]) => `${key}: ${one.describe(level)}`);
  if (level >= 39) shapes.push(`sharedQuery: ${sharedQuery.describe(level)}`);
  return [...calls, ...shapes].sort();
}
