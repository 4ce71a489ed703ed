/** The actions that read and move a consumer's offsets. */
import type { Members } from '../messages.ts';
import { integerOf, optionalIntegerOf, partitionOf, partitionsOf, topicOf } from './arguments.ts';
import type { Delivery } from './delivery.ts';

/** Returns the members of its response; throws TaosError. */
export type OffsetAction = (delivery: Delivery, args: Members) => Members | Promise<Members>;

/** TDengine's value for a group that has no offset in a vgroup. */
const NO_OFFSET = -2_147_467_247;

/** The actions by name. */
export const OFFSET_ACTIONS: ReadonlyMap<string, OffsetAction> = new Map<string, OffsetAction>([
  ['commit', commit],
  ['commit_offset', commitOffset],
  ['committed', committed],
  ['position', position],
  ['seek', seek],
  ['assignment', assignment],
]);

/** As in taosAdapter, `message_id` is only echoed. */
async function commit(delivery: Delivery, args: Members): Promise<Members> {
  const id = optionalIntegerOf(args, 'message_id') ?? 0;
  await delivery.commit();
  return { message_id: id };
}

async function commitOffset(delivery: Delivery, args: Members): Promise<Members> {
  const partition = partitionOf(args);
  const offset = integerOf(args, 'offset');
  await delivery.commitOffset(partition, offset);
  return { topic: partition.topic, vgroup_id: partition.vgId, offset };
}

async function committed(delivery: Delivery, args: Members): Promise<Members> {
  const offsets: number[] = [];
  for (const partition of partitionsOf(args))
    offsets.push((await delivery.committed(partition)) ?? NO_OFFSET);
  return { committed: offsets };
}

function position(delivery: Delivery, args: Members): Members {
  return { position: partitionsOf(args).map((partition) => delivery.position(partition)) };
}

async function seek(delivery: Delivery, args: Members): Promise<Members> {
  await delivery.seek(partitionOf(args), integerOf(args, 'offset'));
  return {};
}

async function assignment(delivery: Delivery, args: Members): Promise<Members> {
  const vgroups = await delivery.assignment(topicOf(args));
  return {
    assignment: vgroups.map(({ vgId, offset, begin, end }) => ({
      vgroup_id: vgId,
      offset,
      begin,
      end,
    })),
  };
}
