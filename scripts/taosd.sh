#!/usr/bin/env bash
# Starts, stops or reports on one taosd, on a host without systemd or with a custom configuration folder.
# If systemd has a taosd service, commands for /etc/taos are passed to systemd.
#
#   scripts/taosd.sh start|stop|restart|status [-c folder of taos.cfg]        (default /etc/taos)
#
# start waits until taosd answers; on failure it prints the last lines of output and exits with status 1.
# stop sends TERM, waits up to a minute, then sends KILL; acknowledged writes are in the WAL either way.
# status exits with 0 if taosd is running, otherwise with 3.
set -euo pipefail
START_LIMIT_S=60
STOP_LIMIT_S=65 # taosd limits its own shutdown to 60 s
usage() { sed -n '2,/^set/s/^# \{0,1\}//p' "$0"; }
action=${1:-}
[ $# -eq 0 ] || shift
config=/etc/taos
while [ $# -gt 0 ]; do
  case $1 in
    -c) config=${2:?-c needs a folder}; shift ;;
    *) usage >&2; exit 2 ;;
  esac
  shift
done
file=$config
[ ! -d "$config" ] || file=$config/taos.cfg
# A user who may not read taos.cfg can still ask for the status.
[ "$action" != status ] || [ -r "$file" ] || [ ! -e "${file%/*}/client.cfg" ] || config=${file%/*}/client.cfg
here=$(dirname "$(readlink -f "$0" 2>/dev/null || echo "$0")") # not every readlink has -f
taosd=$here/taosd                                              # installed beside this script
[ -x "$taosd" ] || taosd=$here/../node_modules/.bin/taosd      # a checkout
understood=$("$taosd" -c "$config" --check-config 2>/dev/null || true) # a start reports the problems
# Prints the value of parameter $1, or the default $2.
setting() {
  local value
  value=$(sed -n "s/^line [0-9]*: $1 = //p" <<<"$understood")
  printf '%s\n' "${value:-$2}"
}
log_dir=$(setting logDir /var/log/taos)
port=$(setting serverPort 6030)
fqdn=$(setting fqdn "$(hostname -f 2>/dev/null || hostname)")
pid_file=$log_dir/taosd.pid
output=$log_dir/taosd.out

# Whether this server is the one that systemd's service runs.
by_systemd() {
  [ -d /run/systemd/system ] && [ "$(readlink -f "$file")" = "$(readlink -f /etc/taos/taos.cfg)" ] &&
    systemctl cat taosd.service >/dev/null 2>&1
}
# The process that systemd runs.
service_process() {
  local pid
  by_systemd && pid=$(systemctl show --property MainPID --value taosd.service) && [ "$pid" != 0 ] && echo "$pid"
}
# Prints the command line of process $1. Small images have no ps, and other systems than Linux no /proc.
command_of() {
  if [ -d /proc/self ]; then tr '\0' ' ' <"/proc/$1/cmdline"; else ps -ww -o args= -p "$1"; fi
}
# Runs a command in the background, out of reach of the terminal's signals.
detach() {
  if command -v setsid >/dev/null; then
    setsid "$@" >>"$output" 2>&1 </dev/null &
  else
    set -m # a job gets its own process group
    "$@" >>"$output" 2>&1 </dev/null &
    set +m
  fi
}
# The pid that `start` recorded, if it is still a taosd: pids are reused.
running() {
  local pid
  pid=$(cat "$pid_file" 2>/dev/null) || return 1
  [ -n "$pid" ] && command_of "$pid" 2>/dev/null | grep -q taosd && echo "$pid"
}
# Whether the server is `healthy` (it runs) or `ready` (it answers statements).
answers() { "$taosd" -c "$config" --probe "$1" 2>/dev/null; }
not_running() {
  if answers healthy; then
    echo "a server that this script did not start answers on $fqdn:$port: stop it where it was started"
  else
    echo 'taosd is not running'
  fi
}
start() {
  local pid deadline=$((SECONDS + START_LIMIT_S))
  if pid=$(service_process || running); then echo "taosd is already running (process $pid, $fqdn:$port)"; return 0; fi
  if answers healthy; then
    echo "another server already answers on $fqdn:$port: stop it, or set another serverPort in $file" >&2
    return 1
  fi
  if by_systemd; then # started directly, its files would not belong to the service's user
    systemctl start taosd.service || return 1
    echo "taosd started (process $(service_process), $fqdn:$port) by systemd"
    return 0
  fi
  # As the service does. If that fails, it says why, and the server starts all the same.
  [ ! -w "${file%/*}/client.cfg" ] || "$taosd" -c "$config" --write-client-config || true
  mkdir -p "$log_dir"
  detach "$taosd" -c "$config"
  pid=$!
  echo $pid >"$pid_file"
  while ((SECONDS < deadline)); do
    sleep 0.3
    if answers healthy; then echo "taosd started (process $pid, $fqdn:$port)"; return 0; fi
    if ! kill -0 $pid 2>/dev/null; then
      rm -f "$pid_file"
      echo "taosd did not start; last lines of $output:" >&2
      tail -5 "$output" >&2
      return 1
    fi
  done
  echo "taosd (process $pid) is running but did not answer within $START_LIMIT_S s; see $log_dir/taosdlog.0" >&2
  return 1
}
stop() {
  local pid i
  if by_systemd && ! systemctl is-active taosd.service | grep -qx 'inactive\|failed'; then # running, or in a restart loop
    systemctl stop taosd.service || return 1
    echo 'taosd stopped by systemd'
    return 0
  fi
  if ! pid=$(running); then rm -f "$pid_file"; not_running; return 0; fi
  kill -TERM "$pid"
  for ((i = 0; i < STOP_LIMIT_S * 10; i++)); do
    # Not `kill -0`, which also succeeds for a zombie.
    if ! running >/dev/null; then rm -f "$pid_file"; echo 'taosd stopped'; return 0; fi
    sleep 0.1
  done
  kill -KILL "$pid" && rm -f "$pid_file"
  echo "taosd (process $pid) did not stop within $STOP_LIMIT_S s and was killed" >&2
}
status() {
  local pid
  if ! pid=$(service_process || running); then
    not_running
    ! by_systemd || echo 'for details: systemctl status taosd; journalctl -u taosd'
    return 3
  fi
  if answers ready; then
    state=ready
  elif answers healthy; then
    state='waiting for its cluster' # a new dnode waits for `create dnode`
  else
    state='not answering yet'
  fi
  echo "taosd is running: process $pid, $fqdn:$port, $state, since $(ps -o lstart= -p "$pid")"
}
case $action in
  start) start ;;
  stop) stop ;;
  restart) stop; start ;;
  status) status ;;
  -h | --help) usage ;;
  *) usage >&2; exit 2 ;;
esac
