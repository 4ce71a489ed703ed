#!/bin/sh
# A sensor that publishes a temperature with its time every second. The arguments go to mosquitto_pub, such as -h and -p.
while sleep 1; do
  message=$(LC_ALL=C awk -v t="$(date +%s)" 'BEGIN { printf "{\"time\": %s, \"temp\": %.1f}", t, 60 + 15 * sin(t / 10) }')
  mosquitto_pub "$@" -q 1 -t hall/pump1 -m "$message"
done
