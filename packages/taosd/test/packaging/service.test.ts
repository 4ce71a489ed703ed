/**
 * The systemd service, on lab machines set up as in docs/start/install.md. The documented
 * commands must start, stop, upgrade and remove taosd, and a slow name service may only delay it.
 * The tests run in order on the same machines.
 */
import { until, skipUnless } from '@tdnode/testkit';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { Machines, NEEDS_MACHINES, hasOverlays, hasSystemd } from '../hosts/lab-machine.ts';
import { hasLab } from '../hosts/lab.ts';

const canRun = hasLab && hasOverlays() && hasSystemd();
const machines = new Machines('service', 'systemd');
const NAME = '192.168.169.131 hadoop1';
const DROP_IN = '/etc/systemd/system/taosd.service.d/override.conf';

beforeAll(async () => {
  if (canRun) await machines.start(1);
});
afterAll(async () => {
  if (canRun) await machines.dispose();
});

/** Runs a command that must succeed and returns its output. */
function run(line: string): string {
  const { status, output } = machines.run('hadoop1', line);
  if (status !== 0) throw new Error(`${line}: status ${status}\n${output}\n${journal()}`);
  return output;
}

function journal(): string {
  return machines.run('hadoop1', 'journalctl --no-pager -u taosd | tail -30').output;
}

async function untilShown(line: string, wanted: string | RegExp): Promise<void> {
  await until(() => expect(machines.run('hadoop1', line).output, line).toMatch(wanted));
}

const onHost = (name: string, story: () => Promise<void> | void): void =>
  test(name, async (context) => {
    skipUnless(context, canRun, NEEDS_MACHINES);
    await story();
  });

onHost('starts when installed as the manual describes, and reports its status', () => {
  run(`echo '${NAME}' >>/etc/hosts`);
  expect(run('scripts/install.sh -y')).toContain('systemctl start taosd');
  run('systemctl start taosd');
  expect(run('taos -h hadoop1 -s "show dnodes;"')).toMatch(/hadoop1:6030 .* ready /u);
  const { output } = machines.run('hadoop1', '/usr/local/taos/bin/taosd.sh status');
  expect(output).toMatch(/^taosd is running: process \d+, hadoop1:6030, ready, /u);
  expect(run('/usr/local/taos/bin/taosd.sh start')).toContain('already running');
});

onHost('a stop goes through systemd and logs no error', () => {
  expect(run('/usr/local/taos/bin/taosd.sh stop')).toContain('stopped by systemd');
  expect(run('systemctl show --property Result,ActiveState taosd')).toBe(
    'Result=success\nActiveState=inactive\n',
  );
  expect(run('cat /var/log/taos/taosdlog.0')).not.toContain('ERROR');
  expect(machines.run('hadoop1', '/usr/local/taos/bin/taosd.sh status').status).toBe(3);
});

onHost('a repair run as root leaves all files owned by the service user', () => {
  expect(run('taosd --repair')).toContain('all data is usable again');
  expect(run('find /var/lib/taos ! -user taos')).toBe('');
});

onHost('late name resolution only delays the start', async () => {
  run(`mkdir -p ${DROP_IN.replace('/override.conf', '')}`);
  run(`printf '[Service]\\nRestartSec=50ms\\n' >${DROP_IN}; systemctl daemon-reload`);
  machines.configure('hadoop1', '/etc/hosts', ['192.168.169.131 not-yet']);
  run('systemctl start --no-block taosd');
  await untilShown('systemctl show --property NRestarts taosd', /=(?:[6-9]|\d\d)/u);
  expect(journal()).toMatch(/fqdn hadoop1 (?:does not resolve|is not in \/etc\/hosts)/u);
  machines.configure('hadoop1', '/etc/hosts', [NAME]);
  await untilShown('systemctl is-active taosd', /^active/u);
});

onHost('an upgrade keeps local changes to the service', () => {
  run('taos -h hadoop1 -s "create database kept;"');
  run('systemctl cat taosd >/etc/systemd/system/tarbitratord.service'); // a unit written by the administrator
  run('systemctl disable taosd');
  expect(run('scripts/install.sh -y')).toContain('kept /etc/systemd/system/tarbitratord.service');
  run('systemctl restart taosd');
  expect(run('systemctl show --property RestartUSec taosd')).toBe('RestartUSec=50ms\n');
  expect(run('taos -h hadoop1 -s "show databases;"')).toContain('kept');
  expect(machines.run('hadoop1', 'systemctl is-enabled taosd').output).toBe('disabled\n');
});

onHost('the service waits for the mounts of its data folders', () => {
  const mounts = (): string => run('systemctl show --property RequiresMountsFor taosd');
  expect(mounts()).toContain('/var/lib/taos');
  run('cp /etc/taos/taos.cfg /root/taos.cfg');
  run(`echo 'dataDir "/mnt/50%h disk"' >>/etc/taos/taos.cfg`);
  run('scripts/install.sh -y');
  expect(mounts()).not.toContain('/mnt');
  const awaited = run('systemctl show --property After taosd').replaceAll('\\', '');
  expect(awaited).toContain('var-lib-taos.mount');
  expect(awaited).toContain('mnt-50x25hx20disk.mount');
  run('cp /root/taos.cfg /etc/taos/taos.cfg');
});

onHost('a Node.js that the service cannot reach is refused, and the service stays usable', () => {
  run('mkdir -p /home/ann/bin && cp "$(command -v node)" /home/ann/bin/');
  // A Node.js with shared libraries finds them relative to itself.
  run('ln -s "$(dirname "$(readlink -f "$(command -v node)")")/../lib" /home/ann/lib');
  expect(machines.run('hadoop1', 'PATH=/home/ann/bin:$PATH scripts/install.sh -y')).toMatchObject({
    status: 1,
    output: expect.stringContaining('the service cannot access /home/ann/bin/node'),
  });
  run('systemctl restart taosd');
});

onHost('uninstalling keeps the data and configuration', () => {
  run('rmtaos');
  expect(machines.run('hadoop1', 'systemctl is-active taosd').output).toBe('inactive\n');
  run('test -d /var/lib/taos/mnode -a -e /etc/taos/taos.cfg -a ! -e /usr/local/taos');
});

onHost('a later purge removes those, the overrides and the user', () => {
  run('scripts/remove.sh --purge -y');
  run(`test ! -e /var/lib/taos -a ! -e /etc/taos -a ! -e ${DROP_IN} && ! getent passwd taos`);
});
