name: CI

on:
  push:
    branches: [main]
  pull_request:
  schedule:
    - cron: '17 2 * * *'
  workflow_dispatch:

permissions:
  contents: read

concurrency:
  group: ${{ github.event_name }}-${{ github.ref }}
  cancel-in-progress: true

jobs:
  test:
    name: httpWorkers ${{ matrix.workers }} ${{ matrix.part }}
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    strategy:
      fail-fast: false
      matrix:
        workers: [1, 2]
        # Scheduled and manual runs are full ones, with a job for each part. Only they test the package, the service and the downloaded clients.
        part: ${{ fromJSON((github.event_name == 'schedule' || github.event_name == 'workflow_dispatch') && '["features","searches","duckdb-1","duckdb-2","processes","releases","slow","packaging","clients","timed"]' || '[""]') }}
    container:
      # The client tests use the packages of Debian 12.
      image: node:26-bookworm
      # Tests create namespaces, and overlays whose upper folders, in /tmp and Podman's store, cannot be on an overlay.
      options: --privileged --init --volume /tmp --volume /var/lib/containers
    env:
      TDNODE_HTTP_WORKERS: ${{ matrix.workers }}
    steps:
      - uses: actions/checkout@v6
        with:
          # The upgrade tests build an earlier release from the history.
          fetch-depth: 0
          persist-credentials: false
      - run: git config --system --add safe.directory '*'
      - uses: mamba-org/setup-micromamba@v2
        with:
          micromamba-binary-path: /usr/local/bin/micromamba
          init-shell: none
      - run: .ci/run ${{ matrix.part && 'full' }} ${{ matrix.part }}
      - if: failure() || cancelled()
        uses: actions/upload-artifact@v6
        with:
          name: logs-workers-${{ matrix.workers }}-${{ matrix.part || 'change' }}
          path: var/test-logs

  image:
    name: Image and compose cluster
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    env:
      COMPOSE_FILE: docker/docker-compose.yml
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - run: docker build -f docker/Dockerfile -t tdnode .
      - run: docker compose up --detach --no-build --wait
      - name: Three dnodes and the arbitrator are ready
        timeout-minutes: 3
        run: |
          until [ "$(docker compose exec -T hadoop1 taos -s 'show dnodes' | grep -c '| ready ')" = 4 ]; do sleep 1; done
      - name: A row with three replicas is written through the published port, and read on another dnode
        run: |
          for statement in 'create database d replica 3 quorum 2' 'create table d.t (ts timestamp, v int)' 'insert into d.t values (now, 4711)'; do
            curl --silent --show-error --fail-with-body -u root:taosdata -d "$statement" http://localhost:6041/rest/sql
          done
          docker compose exec -T hadoop3 taos -h hadoop3 -s 'select v from d.t' | grep '4711 |'
      - if: failure()
        run: docker compose logs
      - if: always()
        run: docker compose down --volumes
