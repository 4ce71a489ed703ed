/**
 * Remotes are the other servers that taos.cfg names, one per line, so that SQL can refer to them
 * without their credentials. The parameter's value holds the words of all its valid lines. No
 * message quotes any word but the name.
 */
import { splitLine, type ConfigLine } from './line.ts';
import { parameters } from './parameters.ts';
import {
  readAlertTarget,
  readMqttBroker,
  readPipeTarget,
  type AlertTarget,
  type MqttBroker,
  type PipeTarget,
  type RemoteLine,
} from './remote-forms.ts';

/** The remote that a line of each parameter describes. */
export interface Remotes {
  readonly alertTarget: AlertTarget;
  readonly mqttBroker: MqttBroker;
  readonly pipeTarget: PipeTarget;
}

/** A parameter whose lines accumulate, each with one remote. */
export type RemoteParameter = keyof Remotes;

const READERS: { readonly [P in RemoteParameter]: (line: RemoteLine) => Remotes[P] | string } = {
  alertTarget: readAlertTarget,
  mqttBroker: readMqttBroker,
  pipeTarget: readPipeTarget,
};

/** All parameters that name remotes. */
export const remoteParameters = Object.keys(READERS) as readonly RemoteParameter[];

const REMOTES_MAX = 32;

/** Whether the lines of this parameter name remotes. */
export function isRemoteParameter(name: string): name is RemoteParameter {
  return Object.hasOwn(READERS, name);
}

/** Whether a word can name a remote. */
export function isRemoteName(word: string): boolean {
  return /^[a-z_]\w{0,63}$/iu.test(word);
}

/** Describes the last remote in a parameter's value, without secrets. */
export function describeLastRemote(parameter: RemoteParameter, value: string): string {
  const remote = remotesOf(parameter, value).at(-1)!;
  return `${remote.name}${'kind' in remote ? ` ${remote.kind}` : ''} ******`;
}

/** Returns the parameter's value `before` with one more line, or what is wrong with that line. */
export function withRemote(
  parameter: RemoteParameter,
  before: string,
  line: ConfigLine,
): { readonly value: string } | { readonly problem: string } {
  const remote = readRemote(parameter, line);
  if (typeof remote === 'string') return { problem: remote };
  const known = remotesOf(parameter, before);
  if (!isRemoteName(remote.name))
    return { problem: 'the name must be a letter or _ and up to 63 letters, digits or _' };
  if (known.some(({ name }) => name === remote.name))
    return { problem: 'an earlier line has this name' };
  if (known.length >= REMOTES_MAX) return { problem: `at most ${REMOTES_MAX} lines are allowed` };
  const { maxLength } = parameters[parameter];
  if (line.words.some((word) => Buffer.byteLength(word) > maxLength))
    return { problem: `a URL or an option has more than ${maxLength} bytes` };
  const quoted = line.words.map((word) => `@${word.replaceAll('@', '@@')}@`).join(' ');
  return { value: before === '' ? quoted : `${before}\n${quoted}` };
}

/** The remotes in a parameter's value, in the order of their lines. */
export function remotesOf<P extends RemoteParameter>(parameter: P, value: string): Remotes[P][] {
  if (value === '') return [];
  return value.split('\n').map((text) => {
    const remote = readRemote(parameter, splitLine(`${parameter} ${text}`)!);
    if (typeof remote === 'string') throw new Error(`invalid ${parameter}: ${remote}`);
    return remote;
  });
}

function readRemote<P extends RemoteParameter>(
  parameter: P,
  { words: [name = '', ...words], isCut }: ConfigLine,
): Remotes[P] | string {
  return READERS[parameter]({ name: name.toLowerCase(), words, isCut });
}
