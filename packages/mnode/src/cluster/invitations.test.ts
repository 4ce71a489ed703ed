/** Only an endpoint that an administrator created is admitted, once, and within a day. */
import type { DnodeState } from '@tdnode/contracts';
import { expect, test } from 'vitest';
import type { SdbState } from '../sdb/state.ts';
import { INVITATION_MS, Invitations } from './invitations.ts';

const dnode: DnodeState = {
  id: 2,
  endPoint: 'h2:6030',
  created: 1000,
  role: 0,
  isDropping: false,
  hasJoined: false,
};

const stateWith = (change: Partial<DnodeState>): SdbState =>
  ({ dnodes: new Map([[2, { ...dnode, ...change }]]) }) as unknown as SdbState;

const at = (now: number, isOnline = false): { now: number; isOnline: () => boolean } => ({
  now,
  isOnline: () => isOnline,
});

test('a created dnode is admitted for a day, and an unknown one is refused', () => {
  const invitations = new Invitations();
  const state = stateWith({});
  expect(invitations.checkJoinRequest(state, 'H2:6030', at(2000)).dnode?.id).toBe(2);
  expect(invitations.checkJoinRequest(state, 'h3:6030', at(2000))).toMatchObject({
    refusal: expect.stringContaining("unknown dnode 'h3:6030'"),
  });
  expect(
    invitations.checkJoinRequest(stateWith({ isDropping: true }), 'h2:6030', at(2000)).dnode,
  ).toBe(undefined);
  expect(invitations.renew(dnode, 2000)).toBe(false);
  const late = 1000 + INVITATION_MS;
  expect(invitations.checkJoinRequest(state, 'h2:6030', at(late))).toMatchObject({
    refusal: "it was created more than a day ago: run create dnode 'h2:6030' again",
  });
  expect(invitations.renew(dnode, late)).toBe(true);
});

test('a member that lost its disk is admitted once, after it is created again', () => {
  const invitations = new Invitations();
  const state = stateWith({ hasJoined: true });
  const member = state.dnodes.get(2)!;
  expect(invitations.renew(member, 5000)).toBe(false); // It has sent no join request, so it needs no invitation.
  expect(invitations.checkJoinRequest(state, 'h2:6030', at(5000, true))).toMatchObject({
    refusal: 'dnode 2 of that name is online',
  });
  expect(invitations.renew(member, 5000)).toBe(false);
  expect(invitations.checkJoinRequest(state, 'h2:6030', at(5000))).toMatchObject({
    refusal: expect.stringContaining("run create dnode 'h2:6030' again"),
  });
  expect(invitations.renew(member, 6000)).toBe(true);
  expect(invitations.checkJoinRequest(state, 'h2:6030', at(7000)).dnode?.id).toBe(2);
  invitations.joined(2);
  expect(invitations.checkJoinRequest(state, 'h2:6030', at(8000)).dnode).toBeUndefined();
  invitations.invite(2, 9000); // as `alter dnode … endpoint` does
  expect(invitations.checkJoinRequest(state, 'h2:6030', at(9500)).dnode?.id).toBe(2);
});
