import { isDeepStrictEqual } from 'node:util';
import { ErrorCode, TaosError } from '@tdnode/common';
import { inflowSenderOf, type InflowRequest } from '@tdnode/contracts';
import { dbByName } from '../catalog/databases.ts';
import { commit, type Context } from '../context.ts';
import { requireScope } from './inflow-tokens.ts';
import { inflowName, inflowsOf, lastContactOf } from './inflow-views.ts';
import type { RunningChanges } from './running-changes.ts';

/** An unchanged contact is stored again after this long. A pipe's own saves usually come sooner. */
const CONTACT_MS = 10_000;

/** Throws unless a pipe may make this request. */
export async function admitRequest(
  context: Context,
  request: InflowRequest,
  changes: RunningChanges,
): Promise<void> {
  const { scope, key, token, isRunning, change } = request;
  if (token !== undefined) requireScope(context, token, scope);
  // Also while paused, to show that the sender is back.
  if (isRunning) await noteContact(context, request);
  if (change === undefined) return;
  const { id } = inflowSenderOf(key);
  const paused = inflowsOf(dbByName(context, scope.db)).find(
    (one) => one.id === id && one.inflow.isPaused,
  );
  if (paused !== undefined)
    throw new TaosError(ErrorCode.TSC_INVALID_OPERATION, 'inflow is paused', {
      detail: `the target takes no changes until it runs: resume inflow ${inflowName(scope.db, paused)}`,
    });
  changes.begin(change, scope.db, id);
}

async function noteContact(
  context: Context,
  { scope: { db, tag }, key, user, host }: InflowRequest,
): Promise<void> {
  const old = dbByName(context, db).feed.inflows.get(key);
  if (old === undefined) return;
  const at = context.clock.now();
  const contact = { at, user, host, tag };
  const isSame = isDeepStrictEqual({ ...old.contact, at }, contact);
  if (isSame && at - lastContactOf(old) < CONTACT_MS) return;
  await commit(context, [{ kind: 'putInflow', db, key, inflow: { ...old, contact } }]);
}
