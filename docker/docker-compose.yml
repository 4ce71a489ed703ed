# Three dnodes and an arbitrator: docker compose -f docker/docker-compose.yml up -d
#
# hadoop2 and hadoop3 join by themselves (docker/entrypoint.sh sends `create dnode`). Then:
#   docker compose -f docker/docker-compose.yml exec hadoop1 taos -h hadoop1 -s 'show dnodes'
#   curl -u root:taosdata -d 'show dnodes' http://localhost:6041/rest/sql
# The host names are the dnodes' fqdn. The data is in volumes, so containers can be recreated.
# The log volumes also record the cluster, so that hadoop1 does not found another on an empty data volume.
# The project has no `name`: existing volumes are named after this folder, as in docker_data1.

x-dnode: &dnode
  image: tdnode
  pull_policy: never
  restart: unless-stopped
  stop_grace_period: 90s

x-cluster: &cluster
  TAOS_FIRST_EP: hadoop1:6030
  TAOS_SECOND_EP: hadoop2:6030
  TAOS_ARBITRATOR: arbitrator:6042
  # Defaults for new databases: any one container may fail without losing an acknowledged row.
  TAOS_REPLICA: '3'
  TAOS_QUORUM: '2'
  # Joining containers and published ports come from Docker's private network. So publish only on 127.0.0.1, or set a password.
  TAOS_DEFAULT_PASSWORD_FROM: 10.0.0.0/8,172.16.0.0/12,192.168.0.0/16
  TAOS_POSTGRES_PORT: '6032'
  TDNODE_ROOT_PASSWORD: '${TDNODE_ROOT_PASSWORD:-}'
  TZ: ${TZ:-UTC}

services:
  hadoop1:
    <<: *dnode
    # Only this service builds the shared image: parallel builds of one tag can fail.
    build:
      context: ..
      dockerfile: docker/Dockerfile
    hostname: hadoop1
    environment:
      <<: *cluster
      TAOS_FQDN: hadoop1
    ports:
      - '127.0.0.1:6030:6030'
      - '127.0.0.1:6032:6032'
      - '127.0.0.1:6041:6041'
    volumes:
      - data1:/var/lib/taos
      - log1:/var/log/taos

  hadoop2:
    <<: *dnode
    hostname: hadoop2
    environment:
      <<: *cluster
      TAOS_FQDN: hadoop2
      TAOS_SECOND_EP: hadoop3:6030
    ports:
      - '127.0.0.1:6130:6030'
      - '127.0.0.1:6132:6032'
      - '127.0.0.1:6141:6041'
    volumes:
      - data2:/var/lib/taos
      - log2:/var/log/taos

  hadoop3:
    <<: *dnode
    hostname: hadoop3
    environment:
      <<: *cluster
      TAOS_FQDN: hadoop3
    ports:
      - '127.0.0.1:6230:6030'
      - '127.0.0.1:6232:6032'
      - '127.0.0.1:6241:6041'
    volumes:
      - data3:/var/lib/taos
      - log3:/var/log/taos

  arbitrator:
    <<: *dnode
    hostname: arbitrator
    command: tarbitrator
    environment:
      <<: *cluster
      TAOS_FQDN: arbitrator
    healthcheck:
      test: ['CMD', 'bash', '-c', 'exec 3<>/dev/tcp/arbitrator/6042']
      interval: 10s
      timeout: 3s
    volumes:
      - votes:/var/lib/taos

volumes:
  data1:
  log1:
  data2:
  log2:
  data3:
  log3:
  votes:
