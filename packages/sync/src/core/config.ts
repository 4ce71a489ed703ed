/**
 * Pure functions on configs, which are Raft's membership configurations. A new replica joins as a
 * learner, and voters change one at a time. A sole voter may add several voters at once, because no
 * replica can be elected under the old config without its vote.
 *
 * Invariants: ids are ascending and unique. An active config has at least one voter. A config with
 * a standby has exactly one voter and no arbitrator.
 */
import {
  ARBITRATOR,
  type Config,
  type ConfigAt,
  type ConfigChange,
  type ReplicaId,
} from './types.ts';

/**
 * Whether the arbitrator takes part, which requires exactly two voters. Other group sizes use a
 * plain majority.
 */
export function usesArbitrator(config: Config): boolean {
  return config.arbitrator && config.voters.length === 2;
}

/** The ids whose votes count: the voters, and the arbitrator if it takes part. */
export function electorate(config: Config): readonly ReplicaId[] {
  return usesArbitrator(config) ? [...config.voters, ARBITRATOR] : config.voters;
}

/** The replicas that count towards `quorum`, in ascending order. */
export function votersAndStandby({ voters, standby }: Config): readonly ReplicaId[] {
  return standby === undefined ? voters : ascending([...voters, standby]);
}

/** All replicas that receive the log, including learners. */
export function replicas(config: Config): readonly ReplicaId[] {
  return [...votersAndStandby(config), ...config.learners];
}

/** Whether both configs use the arbitrator with the same two voters. */
function isSameEra(a: Config, b: Config): boolean {
  return usesArbitrator(a) && usesArbitrator(b) && a.voters.join() === b.voters.join();
}

/**
 * Returns the era: the version of the config from which the current two voters have used the
 * arbitrator without interruption, or -1 if the arbitrator is not in use. An in-sync set is stored
 * with its era, which exposes a set that is left over from an earlier pair of voters.
 */
export function arbitratorEra(configs: readonly ConfigAt[]): number {
  const last = configs.at(-1)!;
  if (!usesArbitrator(last.config)) return -1;
  let era = last.version;
  for (let i = configs.length - 2; i >= 0 && isSameEra(configs[i]!.config, last.config); i--)
    era = configs[i]!.version;
  return era;
}

/**
 * Whether the voters change while the arbitrator is in use. The next majority may then exclude one
 * of the two, so the in-sync set must first be reduced to the leader. Merely disabling the
 * arbitrator needs no such step, because every later election and commit involves both replicas.
 */
export function changesArbitratedVoters(from: Config, to: Config): boolean {
  return usesArbitrator(from) && from.voters.join() !== to.voters.join();
}

/** Returns the config after `change`, or undefined if the change is invalid for it. */
export function applyChange(config: Config, change: ConfigChange): Config | undefined {
  const { voters, learners, arbitrator, standby } = config;
  switch (change.kind) {
    case 'addLearner':
      if (replicas(config).includes(change.id)) return undefined;
      return { ...config, learners: ascending([...learners, change.id]) };
    case 'promote':
      return learners.includes(change.id) ? promoted(config, change.id) : undefined;
    case 'remove':
      if (!replicas(config).includes(change.id)) return undefined;
      if (voters.length === 1 && voters[0] === change.id) return undefined;
      return {
        voters: without(voters, change.id),
        learners: without(learners, change.id),
        arbitrator,
        ...(standby === undefined || standby === change.id ? {} : { standby }),
      };
    case 'setArbitrator':
      if (arbitrator === change.isUsed) return undefined;
      return { voters: votersAndStandby(config), learners, arbitrator: change.isUsed };
    case 'demote':
      if (arbitrator || voters.length !== 2 || !voters.includes(change.id)) return undefined;
      return { voters: without(voters, change.id), learners, arbitrator, standby: change.id };
    case 'moveVote':
      if (standby !== change.id) return undefined;
      return { voters: [standby], learners, arbitrator, standby: voters[0]! };
  }
}

/**
 * Without an arbitrator, the second replica becomes the standby. Otherwise the learner, and any
 * standby, become voters.
 */
function promoted(config: Config, id: ReplicaId): Config {
  const { voters, arbitrator } = config;
  const learners = without(config.learners, id);
  if (votersAndStandby(config).length === 1 && !arbitrator)
    return { voters, learners, arbitrator, standby: id };
  return { voters: ascending([...votersAndStandby(config), id]), learners, arbitrator };
}

function ascending(ids: readonly ReplicaId[]): ReplicaId[] {
  return ids.toSorted((a, b) => a - b);
}

function without(ids: readonly ReplicaId[], id: ReplicaId): ReplicaId[] {
  return ids.filter((other) => other !== id);
}
