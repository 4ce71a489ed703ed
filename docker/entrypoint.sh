#!/usr/bin/env bash
# The container's first process: environment -> taos.cfg, join the cluster, run the program.
#
#   TAOS_<UPPER_SNAKE>=value       parameter upperSnake of taos.cfg: TAOS_FIRST_EP, TAOS_FQDN, TAOS_SERVER_PORT, TAOS_DATA_DIR, …
#                                  (appended to the file's own lines, so the environment takes precedence)
#   TDNODE_ROOT_PASSWORD           root's password: set in a new cluster, and used for `create dnode` (default taosdata,
#                                  with which a container can join only from a network in TAOS_DEFAULT_PASSWORD_FROM)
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

settings() { sed -n "s/^line [0-9]*: $1 = //p" <<<"$understood"; }
# Of several lines for one parameter, the last counts.
setting() { settings "$1" | tail -1; }

# Sets fqdn, port, first and second as taosd reads them. The program that runs afterwards reports any problems.
# Asking taosd takes about 90 MB, too much for every probe, so the answer is kept for as long as the settings stay the same.
read_end_points() {
  local kept
  kept=${run_dir%/*}/tdnode-settings-$UID-$(sha256sum <"$config" | cut -c1-32)
  if [ ! -s "$kept" ]; then
    taosd -c "$run_dir" --check-config >"$run_dir/understood" 2>/dev/null || true
    mv "$run_dir/understood" "$kept"
  fi
  understood=$(<"$kept")
  fqdn=$(setting fqdn)
  port=$(setting serverPort)
  port=${port:-6030}
  first=$(setting firstEp)
  first=${first:-$fqdn:$port}
  second=$(setting secondEp)
}

has_identity() {
  local folder
  while IFS= read -r folder; do
    [ ! -e "${folder:-/var/lib/taos}/dnode/dnodeCfg.json" ] || return 0
  done <<<"$(settings dataDir)"
  return 1
}

# Sends standard input to a host and port, and prints the response.
exchange() {
  if [ "$(setting restfulTls)" = require ]; then
    # The certificate names the fqdn, not this address, and the request has no credentials.
    timeout 4 node -e 'const [, host, port] = process.argv;
      const socket = require("tls").connect({ host, port, rejectUnauthorized: false });
      socket.on("error", (error) => console.log(error.message));
      process.stdin.pipe(socket, { end: false }).pipe(process.stdout);' "$@"
  else
    # shellcheck disable=SC2016 # the inner shell expands them
    timeout 4 bash -c 'exec 3<>"/dev/tcp/$1/$2" && cat >&3 && cat <&3' probe "$@"
  fi
}

# Succeeds if taosd is in the state $1, healthy or ready. Otherwise prints why not.
probe() {
  local host answer rest_port=$((port + 11))
  if [ "$1" = ready ] && ! has_identity; then
    echo 'taosd is not ready: it has not joined a cluster; its log says why' >&2
    return 1
  fi
  if [ "$(setting http)" = 0 ]; then
    taosd -c "$run_dir" --probe "$1"
    return
  fi
  host=$(setting listenHost)
  case $host in '' | localhost | 0.0.0.0 | ::) host=127.0.0.1 ;; esac
  answer=$(printf 'GET /-/%s HTTP/1.0\r\n\r\n' "$1" | exchange "$host" $rest_port 2>&1) || true
  [[ $answer != HTTP/1.?\ 200\ * ]] || return 0
  answer=${answer##*$'\n'}
  echo "taosd is not $1: port $rest_port: ${answer:-no answer}" >&2
  return 1
}

# Repeats `create dnode` at the given dnodes until taosd has been admitted. The answer does not tell: "already exists" is also
# what a dnode on a new volume gets while its predecessor still counts as online, and a new mnode leader forgets an invitation.
join() {
  local seed answer known_at=''
  local -A last=()
  until has_identity; do
    for seed; do
      # The password goes to standard input, because every user of the host can see a program's arguments.
      answer=$(timeout 30 taos -c "$run_dir" -h "${seed%:*}" -P "${seed##*:}" -uroot -p \
        -s "create dnode '$fqdn:$port';" 2>&1 <<<"${TDNODE_ROOT_PASSWORD:-taosdata}") || true
      if grep -qE 'Query OK|already exists' <<<"$answer"; then
        known_at=$seed
        break
      fi
      answer=$(sed -E '/^(Welcome|TDnode |Enter password|taos>|$)/d; s/ ?\([0-9.]+ ?s\)//' <<<"$answer" | paste -sd ' ' | tr -s ' ')
      if [[ $answer == *'Authentication failure'* ]]; then
        answer+=" (TDNODE_ROOT_PASSWORD must be root's current password)"
      elif ((SECONDS < 30)); then
        continue # the other dnodes are probably still starting
      fi
      [ "$answer" = "${last[$seed]:-}" ] || echo "create dnode at $seed failed, and is repeated: $answer" >&2
      last[$seed]=$answer
    done
    pause
  done
  # If no other dnode knew this one, it has founded the cluster.
  [ -n "$known_at" ] || return 0
  until probe ready 2>/dev/null; do pause; done
  echo "joined the cluster of $known_at as $fqdn:$port"
}

# Waits between two attempts, longer after the first minute. Ends the attempts if taosd has exited.
pause() {
  sleep $((SECONDS < 60 ? 2 : 10))
  kill -0 $$ 2>/dev/null || exit 0
}

# The first dnode asks secondEp, since it too may be on a new volume.
start_joining() {
  local seed seeds=()
  read_end_points
  for seed in "$first" ${second:+"$second"}; do
    [ "${seed,,}" = "${fqdn,,}:$port" ] || seeds+=("$seed")
  done
  if [ ${#seeds[@]} -gt 0 ]; then join "${seeds[@]}" & fi
}

log_to_stdout() { is_set logStdout || echo 'logStdout 1' >>"$config"; }

program=${1:-taosd}
[ $# -eq 0 ] || shift
case $program in
  taosd)
    # With options, such as a check of the settings or --new-cluster, it must not add a dnode to a cluster.
    case $#:${1:-} in 0: | 2:-c) [ "${TDNODE_JOIN:-1}" = 0 ] || start_joining ;; esac
    [[ " $* " == *' --check-config '* ]] || log_to_stdout
    exec taosd -c "$run_dir" "$@"
    ;;
  probe)
    trap 'rm -r "$run_dir"' EXIT
    if [[ ! $* =~ ^(healthy|ready)$ ]]; then
      echo "probe takes healthy or ready, not '$*'" >&2
      exit 1
    fi
    read_end_points
    probe "$1"
    ;;
  tarbitrator)
    log_to_stdout
    exec tarbitrator -c "$run_dir" "$@"
    ;;
  taos | taosdemo | taosdump)
    if ! is_set firstEp; then
      read_end_points
      echo "firstEp $first" >>"$config"
    fi
    exec "$program" -c "$run_dir" "$@"
    ;;
  *) exec "$program" "$@" ;;
esac
