/** Turns the compose files and the Kubernetes manifests into containers, as an engine or a kubelet would. */
import { readFileSync } from 'node:fs';
import path from 'node:path';
import { parse, parseAllDocuments } from 'yaml';
import type { ContainerSpec } from './containers.ts';
import { checkout } from './engine.ts';

const read = (name: string): string => readFileSync(path.join(checkout, 'docker', name), 'utf8');

/** A container with its probe commands. */
export interface Deployed extends ContainerSpec {
  /** Undefined: the image's health check. */
  readonly checks: readonly (readonly string[])[] | undefined;
}

interface Service {
  readonly hostname?: string;
  readonly command?: string;
  readonly environment: Record<string, string>;
  readonly volumes: string[];
  readonly healthcheck?: { readonly test: string[] };
}

/** The services of the compose files, later ones merged into the first; `./tls` is `tlsFolder`. */
export function composeServices(files: readonly string[], tlsFolder: string): Deployed[] {
  const parsed = files.map((file) => {
    const text = read(file).replaceAll(/\$\{\w+:-([^}]*)\}/gu, '$1');
    return (parse(text, { merge: true }) as { services: Record<string, Service> }).services;
  });
  return Object.entries(parsed[0]!).map(([name, { hostname, command, healthcheck }]) => {
    const parts = parsed.flatMap((services) => services[name] ?? []);
    return {
      names: [name, hostname!],
      env: Object.fromEntries(parts.flatMap(({ environment }) => Object.entries(environment))),
      volumes: parts
        .flatMap(({ volumes }) => volumes)
        .map((one) => one.replace('./tls', tlsFolder)),
      command: command?.split(' '),
      checks: healthcheck && [healthcheck.test.slice(1)],
    };
  });
}

interface Variable {
  readonly name: string;
  readonly value?: string;
  readonly valueFrom?: {
    readonly fieldRef?: { readonly fieldPath: string };
    readonly secretKeyRef?: {
      readonly name: string;
      readonly key: string;
    };
  };
}

type Probes = Record<
  'startupProbe' | 'livenessProbe' | 'readinessProbe',
  { readonly exec: { readonly command: string[] } }
>;

interface PodContainer extends Probes {
  readonly env: Variable[];
  readonly envFrom: Partial<Record<'configMapRef' | 'secretRef', { readonly name: string }>>[];
  readonly volumeMounts: { readonly name: string; readonly mountPath: string }[];
}

interface ConfigMap {
  readonly metadata: { readonly name: string };
  readonly data: Readonly<Record<string, string>>;
}

interface StatefulSet {
  readonly metadata: { readonly name: string };
  readonly spec: {
    readonly serviceName: string;
    readonly replicas: number;
    readonly template: { readonly spec: { readonly containers: [PodContainer] } };
  };
}

/** The objects of docker/kubernetes.yaml of one kind. */
export function kubernetesObjects<T>(kind: string): T[] {
  return parseAllDocuments(read('kubernetes.yaml'))
    .map((document) => document.toJS() as T & { kind: string })
    .filter((object) => object.kind === kind);
}

/** What the operator has created in the namespace: Secrets and ConfigMaps by name, and the files of the Secret `tdnode-tls`. */
export interface Namespace {
  readonly name: string;
  readonly data: Readonly<Record<string, Readonly<Record<string, string>>>>;
  readonly tlsFolder: string;
}

function podEnvironment(container: PodContainer, pod: string, namespace: Namespace) {
  const declared = kubernetesObjects<ConfigMap>('ConfigMap');
  const maps = container.envFrom.map(({ configMapRef, secretRef }) => {
    const { name } = configMapRef ?? secretRef!;
    return (
      namespace.data[name] ?? declared.find(({ metadata }) => metadata.name === name)?.data ?? {}
    );
  });
  const env = Object.fromEntries(maps.flatMap((map) => Object.entries(map)));
  const fields = new Map([
    ['metadata.name', pod],
    ['metadata.namespace', namespace.name],
    ["metadata.labels['topology.kubernetes.io/zone']", ''],
  ]);
  for (const { name, value, valueFrom: { fieldRef, secretKeyRef } = {} } of container.env) {
    const found =
      value?.replaceAll(/\$\((\w+)\)/gu, (whole, earlier: string) => env[earlier] ?? whole) ??
      (fieldRef && fields.get(fieldRef.fieldPath)) ??
      (secretKeyRef && namespace.data[secretKeyRef.name]?.[secretKeyRef.key]);
    if (found === undefined) throw new Error(`${name} has no value`);
    env[name] = found;
  }
  return env;
}

/** The pods of the StatefulSet, with the DNS names that its headless Service gives them. */
export function kubernetesPods(namespace: Namespace): Deployed[] {
  const { metadata, spec } = kubernetesObjects<StatefulSet>('StatefulSet')[0]!;
  const [container] = spec.template.spec.containers;
  const { startupProbe, livenessProbe, readinessProbe } = container;
  return Array.from({ length: spec.replicas }, (_, ordinal) => {
    const pod = `${metadata.name}-${ordinal}`;
    return {
      names: [`${pod}.${spec.serviceName}.${namespace.name}.svc.cluster.local`, pod],
      env: podEnvironment(container, pod, namespace),
      volumes: container.volumeMounts.map(({ name, mountPath }) =>
        name === 'tls' ? `${namespace.tlsFolder}:${mountPath}:ro` : `${name}-${pod}:${mountPath}`,
      ),
      checks: [startupProbe, livenessProbe, readinessProbe].map(({ exec }) => exec.command),
    };
  });
}
