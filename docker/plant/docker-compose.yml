# A sensor, an MQTT broker, a plant and a centre. docs/start/sensor-to-centre.md has the steps.
#
# Start the centre first: it issues the token that the plant reads from PIPE_TOKEN.
# The consoles are at http://localhost:6041 (plant) and http://localhost:7041 (centre).

name: tdnode-plant

x-dnode: &dnode
  image: tdnode
  pull_policy: never
  restart: unless-stopped
  stop_grace_period: 90s

# A published port's clients come from Docker's private network. So publish only on 127.0.0.1, or change root's password.
x-private: &private 10.0.0.0/8,172.16.0.0/12,192.168.0.0/16

services:
  sensor:
    image: eclipse-mosquitto:2
    command: sh /sensor.sh -h broker
    init: true
    depends_on: [broker]
    networks: [hall]
    volumes:
      - ./sensor.sh:/sensor.sh:ro

  broker:
    image: eclipse-mosquitto:2
    restart: unless-stopped
    networks: [hall]
    volumes:
      - ./mosquitto.conf:/mosquitto/config/mosquitto.conf:ro
      - messages:/mosquitto/data

  plant:
    <<: *dnode
    hostname: plant
    environment:
      TAOS_FQDN: plant
      TAOS_DEFAULT_PASSWORD_FROM: *private
      TAOS_MQTT_BROKER: hall mqtt://broker
      TAOS_PIPE_TARGET: centre http://centre:6041 token=${PIPE_TOKEN:-}
    networks: [hall, link]
    ports:
      - '127.0.0.1:6041:6041'
    volumes:
      - plant:/var/lib/taos

  centre:
    <<: *dnode
    # Only this service builds the shared image: parallel builds of one tag can fail.
    build:
      context: ../..
      dockerfile: docker/Dockerfile
    hostname: centre
    environment:
      TAOS_FQDN: centre
      TAOS_DEFAULT_PASSWORD_FROM: *private
    networks: [link]
    ports:
      - '127.0.0.1:7041:6041'
    volumes:
      - centre:/var/lib/taos

networks:
  hall:
  link:
    name: tdnode-link

volumes:
  messages:
  plant:
  centre:
