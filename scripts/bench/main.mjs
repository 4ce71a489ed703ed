#!/usr/bin/env node
// npm run bench -- <name> [flags]: the entry point of the benchmarks (docs/reference/performance.md).

/** Each is the script of that name in this folder. compare.mjs runs all other names. */
const SCRIPTS = {
  backup: 'backup, restore and split',
  cold: 'queries on files that are not cached, and inserts beside them',
  'cold-cluster': 'inserts into replicas on slow disks, beside scans, a compaction and a backup',
  corrections: 'deletes and updates by value',
  costly: 'costly statements under a memory limit',
  'csv-import': "the shell's import of a large file",
  'drop-tables': 'dropping tables by a condition, beside creating them',
  grants: "queries of users with a grant by tag, beside root's",
  'idle-cluster': 'idle vgroups, and their failover',
  'idle-pipe': 'CPU time of a nearly idle server with a pipe, beside one without',
  limits: 'resident memory and stalls, against their limits',
  mqtt: 'a source beside mosquitto_sub',
  neighbours: "other clients' latency beside heavy statements",
  peers: 'everyday analysis, beside DuckDB and ClickHouse',
  pipe: 'copying to a second server',
  postgres: "PostgreSQL's protocol beside REST and PostgreSQL",
  'replicated-ingest': 'three replicas beside one',
  'safe-writers': "TDnode's own writers, with and without waiting for the disk",
  'scale-out': 'short requests on three hosts; one host grows to six under load',
  series: 'many series by remote write, beside VictoriaMetrics',
  'short-cluster': 'CPU time of short requests in a cluster',
  soak: 'an hour of mixed load, to find leaks',
  split: 'CPU time, disk space and bytes written by splits',
  subscribe: 'delay and throughput of consumers',
  writer: 'the writer of connect() beside taosdemo',
};

const [name = '--help'] = process.argv.slice(2);
if (Object.hasOwn(SCRIPTS, name)) {
  process.argv.splice(2, 1);
  await import(`./${name}.mjs`);
} else {
  if (name === '--help' || name === '-h') {
    console.log('npm run bench -- <name> [flags], where --help lists the flags\n');
    for (const [script, about] of Object.entries(SCRIPTS))
      console.log(`  ${script.padEnd(21)}${about}`);
    console.log();
  }
  await import('./compare.mjs');
}
