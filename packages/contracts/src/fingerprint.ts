/**
 * Describes everything that dnodes store for each other or send each other as text, so that a test
 * detects any change to a released level.
 */
import type { Shape } from '@tdnode/codec';
import type { AnyCall } from './call.ts';
import { change } from './changes.ts';
import { failureShape } from './failure.ts';
import { sdbRecord } from './records/record.ts';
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
  joining,
  { status, vnodeWrite },
].flatMap((calls) => Object.values<AnyCall>(calls));

const storedShapes = { sdbRecord, change };

const sentShapes = {
  failureShape,
  sqlRequest,
  sqlHead,
  sqlHello,
  sqlWelcome,
  rowWrite,
  rowsWritten,
  sharedQuery,
};

/** One line for each shape that is stored at a level. Every level is read for ever. */
export function describeStored(level: number): string[] {
  return describeShapes(storedShapes, level);
}

/** One line for each call or shape that is sent at a level, sorted. */
export function describeSent(level: number): string[] {
  const calls = allCalls.filter(({ since }) => since <= level);
  const lines = calls.map((call) => describeCall(call, level));
  return [...lines, ...describeShapes(sentShapes, level)].sort();
}

/** The line for one call. */
export function describeCall(call: AnyCall, level: number): string {
  const response = isStream(call)
    ? `stream(${call.frames.map((frame) => frame.describe(level)).join()})`
    : call.response.describe(level);
  return `${call.name}/${call.since} ${call.cluster}: ${call.request.describe(level)} -> ${response}`;
}

function describeShapes(
  shapes: Record<string, Pick<Shape<unknown>, 'describe'>>,
  level: number,
): string[] {
  return Object.entries(shapes).map(([key, shape]) => `${key}: ${shape.describe(level)}`);
}
