#!/usr/bin/env bash
# Runs a local test cluster on loopback, with one process and one folder per dnode.
# Only this host can connect, unless `up` is given listenHost=0.0.0.0.
#
#   scripts/cluster.sh up N [parameter=value …]   start N dnodes as a cluster, or restart those that are stopped
#   scripts/cluster.sh status                     list the dnodes and their addresses
#   scripts/cluster.sh stop N | start N           stop or start dnode N
#   scripts/cluster.sh down [--purge]             stop all dnodes; --purge also removes their data
#
# Environment:
#   FOLDER     folder of the cluster (default ./var/cluster)
#   PORT       serverPort of dnode 1 (default 6030); each further dnode adds 100
#   PASSWORD   password of root (default taosdata)
set -euo pipefail
here=$(cd "$(dirname "$0")/.." && pwd)
folder=${FOLDER:-$here/var/cluster}
port=${PORT:-6030}
password=${PASSWORD:-taosdata}
host=localhost
[ -e "$here/dist/launcher.js" ] || { echo 'cluster.sh: TDnode is not built: run npm install first' >&2; exit 1; }

port_of() { echo $((port + 100 * ($1 - 1))); }
numbers() { find "$folder" -maxdepth 1 -name 'dnode*' 2>/dev/null | sed 's/.*dnode//' | sort -n; }
# Runs statements on dnode $1. `taos` reports errors in its output, not its exit status.
say() {
  "$here/node_modules/.bin/taos" -h $host -P "$(port_of "$1")" -uroot "-p$password" -s "$2"
}
configure() {
  local home=$folder/dnode$1 parameter
  mkdir -p "$home/data" "$home/log"
  {
    echo "# made by scripts/cluster.sh"
    echo "fqdn $host"
    echo "firstEp $host:$(port_of 1)"
    echo "serverPort $(port_of "$1")"
    echo "dataDir $home/data"
    echo "logDir $home/log"
    shift
    grep -qi ' listenhost=' <<<" ${*:-}" || echo "listenHost $host"
    for parameter in "$@"; do echo "${parameter%%=*} ${parameter#*=}"; done
  } >"$home/taos.cfg"
}
table() {
  local i pid state home
  printf '%-6s  %-16s  %-24s  %-10s  %s\n' dnode 'end point' REST process folder
  for i in $(numbers); do
    home=$folder/dnode$i
    state=stopped
    if pid=$(cat "$home/log/taosd.pid" 2>/dev/null) && kill -0 "$pid" 2>/dev/null; then state=$pid; fi
    printf '%-6s  %-16s  %-24s  %-10s  %s\n' "$i" "$host:$(port_of "$i")" "http://$host:$(($(port_of "$i") + 11))" "$state" "$home"
  done
}
start() { "$here/scripts/taosd.sh" start -c "$folder/dnode$1"; }
stop() { "$here/scripts/taosd.sh" stop -c "$folder/dnode$1"; }
# Prints `show dnodes` once all dnodes have reported, or after ten seconds.
dnodes() {
  local shown
  for _ in $(seq 20); do
    shown=$(say 1 'show dnodes;')
    grep -q '| offline ' <<<"$shown" || break
    sleep 0.5
  done
  sed -n '/^ *id /,$p' <<<"$shown"
}
known() { [ -e "$folder/dnode$1/taos.cfg" ] || { echo "cluster.sh: there is no dnode $1 in $folder" >&2; exit 1; }; }

action=${1:-}
[ $# -eq 0 ] || shift
case $action in
  up)
    count=${1:-3}
    [[ $count =~ ^[1-9][0-9]?$ ]] || { echo "cluster.sh: '$count' is not a valid number of dnodes (1 to 99)" >&2; exit 2; }
    [ $# -eq 0 ] || shift
    for ((i = 1; i <= count; i++)); do
      [ -e "$folder/dnode$i/taos.cfg" ] || configure "$i" "$@"
      start "$i"
      [ "$i" = 1 ] || say 1 "create dnode '$host:$(port_of "$i")';" 2>&1 | grep -E 'DB error' | grep -v 'already exists' || true
    done
    table
    dnodes
    echo "Shell: node_modules/.bin/taos -h $host -P $(port_of 1)        Stop: scripts/cluster.sh down"
    ;;
  status) table ;;
  start) known "${1:?dnode number required}"; start "$1" ;;
  stop) known "${1:?dnode number required}"; stop "$1" ;;
  down)
    for i in $(numbers); do stop "$i"; done
    if [ "${1:-}" = --purge ]; then rm -rf "$folder"; echo "removed $folder"; fi
    ;;
  -h | --help) sed -n '2,/^set/s/^# \{0,1\}//p' "$0" ;;
  *) sed -n '2,/^set/s/^# \{0,1\}//p' "$0" >&2; exit 2 ;;
esac
