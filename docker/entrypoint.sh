#!/usr/bin/env bash
# The container's first process: environment -> taos.cfg, join the cluster, run the program.
#
#   TAOS_<UPPER_SNAKE>=value       parameter upperSnake of taos.cfg: TAOS_FIRST_EP, TAOS_FQDN, TAOS_SERVER_PORT, TAOS_DATA_DIR, …
#                                  (appended to the file's own lines, so the environment takes precedence)
#   TDNODE_ROOT_PASSWORD           password of root for `create dnode` (default taosdata)
#   TDNODE_JOIN=0                  do not send `create dnode`: the operator does
#   TAOS_CFG_DIR                   folder of taos.cfg (default /etc/taos)
#
# Arguments: a program with its options (default taosd), or `probe healthy|ready` for health checks. A link to this file that is
# named taos, taosdemo or taosdump runs that tool with the container's settings.
#
# The dnode's identity is in its data folder, so a container that is recreated on the same volume is the same dnode.
set -euo pipefail
# The programs are beside this file once it is installed; they must be found before the links to this file.
PATH=$(dirname "$(readlink -f "$0")"):$PATH
case ${0##*/} in taos | taosdemo | taosdump) set -- "${0##*/}" "$@" ;; esac
config_dir=${TAOS_CFG_DIR:-/etc/taos}
run_dir=$(mktemp -d)
config=$run_dir/taos.cfg
[ ! -e "$config_dir/taos.cfg" ] || cat "$config_dir/taos.cfg" >"$config"
echo >>"$config"
for name in "${!TAOS_@}"; do
  case $name in TAOS_CFG_DIR | TAOS_DISABLE_ADAPTER | TAOS_BACKUP_KEY | TAOS_ | TAOS_[!A-Z]*) continue ;; esac
  # Names in taos.cfg are not case-sensitive, so TAOS_MAX_SQL_LENGTH and TAOS_MINIMAL_LOG_DIR_G_B both fit.
  key=${name#TAOS_}
  key=${key//_/}
  lines=0
  while IFS= read -r value; do
    [ -n "$value" ] || continue
    if ((++lines > 1)) && [[ ! $key =~ ^(DATADIR|ALERTTARGET|MQTTBROKER|PIPETARGET)$ ]]; then
      echo "$name has several lines, which only TAOS_DATA_DIR, TAOS_ALERT_TARGET, TAOS_MQTT_BROKER and TAOS_PIPE_TARGET may have" >&2
      exit 1
    fi
    flags=
    case $key in
      FIRSTEP | SECONDEP) [[ $value == *:* ]] || value=$value:6030 ;;
      ARBITRATOR) [[ $value == *:* ]] || value=$value:6042 ;;
      DATADIR) [[ $value != *\ [0-2]\ [01] ]] || flags=${value: -4} ;;
    esac
    value=${value%"$flags"}
    printf '%s @%s@%s\n' "${key,,}" "${value//@/@@}" "$flags" >>"$config"
  done <<<"${!name//$'\r'/$'\n'}"
done
is_set() { grep -qiE "^[^#a-z]*$1[[:space:]=]+[^[:space:]=#]" "$config"; }
is_set fqdn || echo "fqdn $(hostname -f 2>/dev/null || hostname)" >>"$config"

setting() { sed -n "s/^line [0-9]*: $1 = //p" <<<"$understood"; }
# Sets fqdn, port and first as taosd reads them. The program that runs afterwards reports any problems.
read_end_points() {
  understood=$(taosd -c "$run_dir" --check-config 2>/dev/null || true)
  fqdn=$(setting fqdn)
  port=$(setting serverPort)
  port=${port:-6030}
  first=$(setting firstEp)
  first=${first:-$fqdn:$port}
}

has_identity() {
  local folder
  while IFS= read -r folder; do
    [ ! -e "${folder:-/var/lib/taos}/dnode/dnodeCfg.json" ] || return 0
  done <<<"$(setting dataDir)"
  return 1
}

# Repeats `create dnode` until the cluster accepts it or already knows this dnode. taosd waits meanwhile.
join() {
  local answer
  for _ in $(seq 300); do
    if answer=$(taos -c "$run_dir" -h "${first%:*}" -P "${first##*:}" -uroot "-p${TDNODE_ROOT_PASSWORD:-taosdata}" \
      -s "create dnode '$fqdn:$port';" 2>&1) && grep -qE 'Query OK|already exists' <<<"$answer"; then
      echo "joined the cluster of $first as $fqdn:$port"
      return 0
    fi
    sleep 1
  done
  echo "could not join the cluster of $first within five minutes; the last answer:" >&2
  tail -2 <<<"$answer" >&2
}

program=${1:-taosd}
[ $# -eq 0 ] || shift
case $program in
  taosd)
    # A check of the settings must not add a dnode to the cluster.
    case " $* " in *' -C '* | *' --check-config '*) TDNODE_JOIN=0 ;; esac
    if [ "${TDNODE_JOIN:-1}" != 0 ]; then
      read_end_points
      if [ "$first" != "$fqdn:$port" ] && ! has_identity; then join & fi
    fi
    exec taosd -c "$run_dir" "$@"
    ;;
  probe)
    trap 'rm -r "$run_dir"' EXIT
    taosd -c "$run_dir" --probe "$@"
    ;;
  tarbitrator) exec tarbitrator -c "$run_dir" "$@" ;;
  taos | taosdemo | taosdump)
    if ! is_set firstEp; then
      read_end_points
      echo "firstEp $first" >>"$config"
    fi
    exec "$program" -c "$run_dir" "$@"
    ;;
  *) exec "$program" "$@" ;;
esac
