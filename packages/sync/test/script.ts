/**
 * Runs the commands of testdata/*.txt on a model and prints the results.
 *
 *   cluster 1 2 3 [spares=4,5] [arbitrator] [told=true] [quorum=2] [bytes=n] [messages=n] [election=n]
 *                              creates a group without a leader; told: the hosts' `hasArbitrator`
 *   tick 1 2 [times=n] [passed=n]
 *                              ticks these (0: the arbitrator); passed: ticks elapsed in a pause
 *   campaign 1                 ticks until 1 requests pre-votes
 *   propose 1 a b c            proposes the writes one by one
 *   persist 1                  makes 1's log durable
 *   deliver 2 [drop=3]         delivers all packets for 2, dropping those from 3
 *   stabilize [quiet]          persists and delivers until the network is empty
 *   cut 1 2 | cut 1>2 | heal   cuts 1 off from the listed replicas, or cuts one direction
 *   lost 1 2 [after=n]         notifies 1, after n ticks, that its connection to 2 broke
 *   space 1 none | space 1 ok  tells 1 whether its disk takes rows
 *   blocked 1                  prints the full followers that keep 1 from acknowledging writes
 *   crash 1 [lost=n]           1 loses its non-durable entries and n more (a power failure)
 *   boot 1 [alone]             restarts 1; alone: with a forced takeover
 *   wipe 1                     gives 1, which is down, an empty disk
 *   full 1 | room 1            1's disk refuses internal entries, or accepts them again
 *   compact 1 [keep=n]         flushes 1's final entries and compacts its log
 *   change 1 addLearner=4 | promote=4 | remove=2 | arbitrator=true
 *   transfer 1 to=2
 *   status | log 1 | arbitrator
 *   reads 1 2                  prints whether these may serve reads
 */
import type { ScriptCommand } from '@tdnode/testkit';
import type { Message } from '../src/messages/message.ts';
import { ARBITRATOR, type ConfigChange, type InSyncSet } from '../src/core/types.ts';
import { Model } from './model.ts';
import type { ModelReplica, Packet } from './model-replica.ts';

/** Creates the command handler for one script. */
export function scriptRunner(): (command: ScriptCommand) => string {
  let model = new Model({ voters: [1], core: { quorum: 1, applyOn: 'persisted' } });
  return (command) => {
    if (command.name !== 'cluster') return run(model, command);
    model = createModel(command);
    return status(model);
  };
}

function createModel({ words, options }: ScriptCommand): Model {
  const spares = options.get('spares')?.split(',').map(Number) ?? [];
  const quorum = options.get('quorum') ?? '2';
  return new Model({
    voters: words.filter((word) => word !== 'arbitrator').map(Number),
    spares,
    arbitrator: words.includes('arbitrator'),
    core: {
      quorum: quorum === 'majority' ? quorum : Number(quorum),
      applyOn: quorum === 'majority' ? 'committed' : 'persisted',
      appendBytesMax: Number(options.get('bytes') ?? 1000),
      inFlightMessagesMax: Number(options.get('messages') ?? 256),
      electionTicks: Number(options.get('election') ?? 6),
      ...(options.has('told') ? { hasArbitrator: () => options.get('told') === 'true' } : {}),
    },
  });
}

function run(model: Model, command: ScriptCommand): string {
  const { name, words, options } = command;
  const id = Number(words[0]);
  switch (name) {
    case 'tick':
      for (let i = 0; i < Number(options.get('times') ?? 1); i++)
        for (const word of words) model.tick(Number(word), Number(options.get('passed') ?? 1));
      return packets(model);
    case 'campaign':
      for (let i = 0; i < 20 && model.network.length === 0; i++) model.tick(id);
      return packets(model);
    case 'propose':
      return words
        .slice(1)
        .map((data) => propose(model.replica(id), data))
        .join('\n');
    case 'persist':
      model.replica(id).persist();
      return packets(model);
    case 'deliver':
      return deliver(model, id, options);
    case 'stabilize':
      return stabilize(model, words.includes('quiet'));
    case 'status':
      return status(model);
    case 'reads':
      return words
        .map((word) => `${word}: ${model.replica(Number(word)).core.isReadable ? 'yes' : 'no'}`)
        .join('\n');
    case 'blocked':
      return `{${model.replica(id).core.blockingFullFollowers.join(',')}}`;
    case 'log':
      return logLine(model.replica(id));
    case 'arbitrator': {
      const { term, votedFor, inSync } = model.arbitrator.state;
      return `term ${term} vote ${votedFor} ${inSyncText(inSync)}`;
    }
    default:
      return disturb(model, command, model.replica(id));
  }
}

function disturb(model: Model, command: ScriptCommand, replica: ModelReplica | undefined): string {
  const { name, words, options } = command;
  switch (name) {
    case 'cut':
      cut(model, words);
      return '';
    case 'heal':
      model.cut.clear();
      return '';
    case 'space':
      replica!.step({ kind: 'space', isFull: words[1] === 'none' });
      return '';
    case 'lost':
      for (let i = 0; i < Number(options.get('after') ?? 0); i++) model.tick(replica!.id);
      replica!.step({ kind: 'peerLost', peer: Number(words[1]) });
      return packets(model);
    case 'crash':
      replica!.crash({ next: () => 0.999 });
      model.forget(replica!, Number(options.get('lost') ?? 0));
      return logLine(replica!);
    case 'boot':
      if (words.includes('alone')) model.takeOver(replica!.id);
      else replica!.boot();
      return status(model);
    case 'wipe':
      replica!.wipe();
      return logLine(replica!);
    case 'full':
    case 'room':
      replica!.isFull = name === 'full';
      return packets(model);
    case 'compact':
      replica!.compact(Number(options.get('keep') ?? 0));
      return logLine(replica!);
    case 'change': {
      const { refused } = replica!.step({ kind: 'change', change: changeOf(options) });
      return refused === undefined ? packets(model) : `refused: ${refused.reason}`;
    }
    case 'transfer': {
      const { refused } = replica!.step({ kind: 'transfer', to: Number(options.get('to')) });
      return refused === undefined ? packets(model) : `refused: ${refused.reason}`;
    }
    default:
      throw new Error(`no command ${name}`);
  }
}

function changeOf(options: ReadonlyMap<string, string>): ConfigChange {
  const [kind, value] = [...options][0]!;
  if (kind === 'arbitrator') return { kind: 'setArbitrator', isUsed: value === 'true' };
  if (kind !== 'addLearner' && kind !== 'promote' && kind !== 'remove')
    throw new Error(`no change ${kind}`);
  return { kind, id: Number(value) };
}

function cut(model: Model, words: readonly string[]): void {
  if (words[0]!.includes('>')) {
    for (const word of words) model.cut.add(word);
    return;
  }
  for (const other of words.slice(1)) {
    model.cut.add(`${words[0]!}>${other}`);
    model.cut.add(`${other}>${words[0]!}`);
  }
}

function propose(replica: ModelReplica, data: string): string {
  const refusal = replica.core.refusal();
  if (refusal !== undefined) return `refused: ${refusal.reason}, master ${refusal.leader}`;
  return `version ${replica.propose(data) ?? '?'}`;
}

function deliver(model: Model, to: number, options: ReadonlyMap<string, string>): string {
  const dropFrom = Number(options.get('drop') ?? -2);
  const lines: string[] = [];
  const waiting = model.network.filter((packet) => ends(packet).to === to);
  for (const packet of waiting) {
    const isDropped = ends(packet).from === dropFrom;
    lines.push(`${packetText(packet)}${isDropped ? ' (lost)' : ''}`);
    const at = model.network.indexOf(packet);
    if (isDropped) model.dropAt(at);
    else model.deliverAt(at);
  }
  return lines.join('\n');
}

function stabilize(model: Model, isQuiet: boolean): string {
  const lines: string[] = [];
  model.stabilize((packet) => {
    const { from, to } = ends(packet);
    lines.push(`${packetText(packet)}${model.cut.has(`${from}>${to}`) ? ' (lost)' : ''}`);
  });
  return isQuiet ? status(model) : [...lines, status(model)].join('\n');
}

function ends(packet: Packet): { readonly from: number; readonly to: number } {
  return packet.kind === 'message' ? packet.message : packet;
}

/** Prints the packets in flight. */
function packets(model: Model): string {
  return model.network.map(packetText).join('\n');
}

function packetText(packet: Packet): string {
  const { from, to } = ends(packet);
  const text =
    packet.kind === 'files'
      ? `files up to ${packet.version}`
      : `${packet.message.kind} t${packet.message.term}${fieldsText(packet.message)}`;
  return `${from}>${to} ${text}`;
}

function fieldsText(message: Message): string {
  switch (message.kind) {
    case 'append': {
      const { prevVersion, prevTerm, lastVersion, commit } = message;
      return ` after ${prevVersion}/t${prevTerm} to ${lastVersion}, commit ${commit}`;
    }
    case 'appendAck':
      return message.isRefused
        ? ` refuses ${message.version}, try ${message.hintVersion}/t${message.hintTerm}`
        : ` holds ${message.version}`;
    case 'heartbeat':
      return ` commit ${message.commit}, sent ${message.sentVersion}`;
    case 'heartbeatAck':
      return message.from === ARBITRATOR
        ? ` ${inSyncText(message.inSync)}`
        : ` accepted ${message.lastVersion} of ${message.sentVersion}`;
    case 'vote':
      return `${message.isPreVote ? ' pre' : ''}${message.isTransfer ? ' transfer' : ''} log ${message.lastVersion}/t${message.lastTerm}`;
    case 'voteAck':
      return `${message.isPreVote ? ' pre' : ''} ${message.isGranted ? 'yes' : message.isCandidateBehind ? 'no, behind' : 'no'}`;
    case 'inSync':
    case 'inSyncAck':
      return ` ${inSyncText(message.inSync)}`;
    case 'timeoutNow':
      return '';
  }
}

function inSyncText({ members, epoch, era }: InSyncSet): string {
  return `in-sync {${members.join(',')}} epoch ${epoch} era ${era}`;
}

function status(model: Model): string {
  return [...model.replicas.values()]
    .map((replica) => {
      const { id, isUp, core, log, last } = replica;
      if (!isUp) return `${id}: ${replica.superseded ?? 'down'}`;
      const { voters, learners, standby } = core.config.config;
      const second = standby === undefined ? '' : ` standby ${standby}`;
      const members = `${voters.join(',')}${second}${learners.length > 0 ? `+${learners.join(',')}` : ''}`;
      const acknowledged = core.role === 'master' ? ` acknowledged ${last?.acknowledged ?? 0}` : '';
      const term = `t${core.term} last ${log.lastVersion}`;
      return `${id}: ${core.role} ${term} commit ${core.commit}${acknowledged} of {${members}}`;
    })
    .join('\n');
}

function logLine({ log, files }: ModelReplica): string {
  const entries = log.entries.map(({ term, data }, i) => `${log.base + 1 + i}:${data}/t${term}`);
  return [files > 0 ? `files up to ${files};` : '', ...entries].filter(Boolean).join(' ');
}
