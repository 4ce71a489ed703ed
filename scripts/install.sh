#!/usr/bin/env bash
# Installs TDnode from this checkout or installed package into TDengine's standard locations:
#   /usr/local/taos        programs and libraries        /usr/bin/{taosd,taos,taosdemo,taosdump,tarbitrator,rmtaos}
#   /etc/taos/taos.cfg     configuration                  /var/lib/taos, /var/log/taos   data and logs
#   /usr/local/lib/systemd/system   taosd.service, tarbitratord.service (on hosts with systemd)
# Running it again upgrades the programs and units. It keeps existing configuration, data, logs and unit overrides
# in /etc/systemd/system (`systemctl edit taosd`). It does not start the service.
#
#   scripts/install.sh [-y] [--first-ep host:port] [--fqdn name] [--destdir folder]
#     -y                 do not prompt
#     --first-ep ep      join the cluster that this end point belongs to (prompted for on a terminal)
#     --fqdn name        host name under which other hosts reach this one (default: hostname -f)
#     --destdir folder   install under this folder, for images and packages; creates no user or service
set -euo pipefail
here=$(cd "$(dirname "$0")/.." && pwd)
first_ep='' fqdn='' destdir='' ask=yes
die() { echo "install.sh: $*" >&2; exit 1; }
while [ $# -gt 0 ]; do
  case $1 in
    -y) ask=no ;;
    -e) [ "${2:-}" = no ] && ask=no; shift ;; # 2.1.2's spelling of -y
    --first-ep) first_ep=${2:?--first-ep needs host:port}; shift ;;
    --fqdn) fqdn=${2:?--fqdn needs a name}; shift ;;
    --destdir) destdir=${2:?--destdir needs a folder}; shift ;;
    -h | --help) sed -n '2,/^set/s/^# \{0,1\}//p' "$0"; exit 0 ;;
    *) die "unknown option $1 (see --help)" ;;
  esac
  shift
done
[ -n "$destdir" ] || [ "$(id -u)" = 0 ] || die 'needs root, or --destdir'
[ -t 0 ] || ask=no
programs='taosd taos taosdemo taosdump tarbitrator'
units=/usr/local/lib/systemd/system

# --- the runtime ----------------------------------------------------------------------------------------------------
node=$(command -v node) || die 'needs Node.js 20.19 or later: node is not on the PATH'
node=$(readlink -f "$node")
"$node" -e 'const [a, b] = process.versions.node.split("."); process.exit(a > 20 || (a == 20 && b >= 19) ? 0 : 1)' ||
  die "needs Node.js 20.19 or later, $node is $("$node" --version)"

case $node in
  /root/* | /home/*) [ -n "$destdir" ] || echo "install.sh: the service cannot access $node: install Node.js for all users" >&2 ;;
esac

# --- programs and libraries -----------------------------------------------------------------------------------------
cd "$here"
if [ ! -e dist/launcher.js ]; then
  echo 'building …'
  npm install --no-audit --no-fund
fi
target=$destdir/usr/local/taos
fresh=$target.new
rm -rf "$fresh"
mkdir -p "$fresh/bin"
"$node" scripts/copy-package.mjs "$fresh"
install -m 755 scripts/taosd.sh scripts/remove.sh docker/entrypoint.sh "$fresh/bin/"
for program in $programs; do
  entry=packages/$program/bin/$program
  # Pin the runtime that was checked above, whatever the service manager's PATH; the folder may be moved or mounted elsewhere.
  start="exec $node" name=$entry.mjs
  [ ! -x "$fresh/$entry" ] || start="NODE=$node exec" name=$entry
  # shellcheck disable=SC2016 # expands when the program runs
  printf '#!/bin/sh\n%s "$(dirname "$(readlink -f "$0")")/../%s" "$@"\n' "$start" "$name" >"$fresh/bin/$program"
  chmod 755 "$fresh/bin/$program"
done
rm -rf "$target.old"
upgrade=no
[ ! -e "$target" ] || { upgrade=yes; mv "$target" "$target.old"; }
mv "$fresh" "$target"
rm -rf "$target.old"
mkdir -p "$destdir/usr/bin"
for program in $programs; do
  ln -sfn "../local/taos/bin/$program" "$destdir/usr/bin/$program"
done
ln -sfn ../local/taos/bin/remove.sh "$destdir/usr/bin/rmtaos"

# --- configuration, data, logs --------------------------------------------------------------------------------------
mkdir -p "$destdir"/etc/taos "$destdir"/var/lib/taos "$destdir"/var/log/taos
config=$destdir/etc/taos/taos.cfg
if [ -e "$config" ]; then
  echo "kept $config"
else
  [ -n "$fqdn" ] || fqdn=$(hostname -f 2>/dev/null || hostname)
  if [ $ask = yes ] && [ -z "$first_ep" ]; then
    echo 'End point (fqdn:port) of a dnode of the cluster to join, or Enter to create a new cluster:'
    read -r first_ep
  fi
  case $first_ep in '') first_ep=$fqdn:6030 ;; *:*) ;; *) first_ep=$first_ep:6030 ;; esac
  sed -e "s|@FIRST_EP@|$first_ep|" -e "s|@FQDN@|$fqdn|" scripts/service/taos.cfg >"$config"
fi

# --- user and service -----------------------------------------------------------------------------------------------
# Checksums of the unmodified units that older releases put in /etc, where they would override the new ones.
SHIPPED_IN_ETC='badb16f7b9d9ff2f 82ae9893d6005f2e'
install_units() {
  local unit own enabled=()
  [ $upgrade = yes ] || enabled=(taosd)
  for unit in taosd tarbitratord; do
    own=/etc/systemd/system/$unit.service
    ! systemctl is-enabled --quiet $unit 2>/dev/null || enabled+=("$unit")
    if [ ! -f $own ]; then continue; fi
    if [[ $SHIPPED_IN_ETC == *$(sha256sum <$own | cut -c1-16)* ]]; then
      rm $own
    else
      echo "kept $own, which overrides $units/$unit.service: compare them, or remove yours" >&2
    fi
  done
  mkdir -p $units
  install -m 644 scripts/service/taosd.service scripts/service/tarbitratord.service $units/
  systemctl daemon-reload
  # Re-enable, since the links may point to the units' old location. A disabled service stays disabled.
  [ ${#enabled[@]} = 0 ] || systemctl reenable --quiet "${enabled[@]}"
}
if [ -z "$destdir" ]; then
  getent passwd taos >/dev/null || useradd --system --home-dir /var/lib/taos --shell /usr/sbin/nologin taos
  chown taos:taos /var/lib/taos /var/log/taos
  # Only the service and its group may read rows, password hashes and statements. Every user's shell reads taos.cfg.
  chmod 750 /var/lib/taos /var/log/taos
  # What a root-run server or an earlier build left there must be readable by the service's user.
  find /var/lib/taos /var/log/taos ! -user taos -exec chown -h taos:taos {} +
  if [ -d /run/systemd/system ]; then
    install_units
    begin='systemctl start taosd' status='systemctl status taosd'
  else
    begin='/usr/local/taos/bin/taosd.sh start' status='/usr/local/taos/bin/taosd.sh status'
  fi
  me=$(sed -n 's/^ *fqdn  *//p' "$config" | tail -1)
  first=$(sed -n 's/^ *firstEp  *//p' "$config" | tail -1)
  cat <<TEXT
TDnode is installed.
  configure   $config
  start       $begin
  status      $status
  shell       taos -h ${me:-localhost}
  remove      rmtaos          (keeps the data unless --purge is given)
TEXT
  getent hosts "${me:-localhost}" >/dev/null ||
    echo "Warning: the name $me does not resolve here. Add '<address of this host> $me' to /etc/hosts on all hosts."
  case $first in
    "$me":* | '') ;;
    *) echo "After starting taosd here, run on any dnode of the cluster:  taos> create dnode '$me:6030';" ;;
  esac
else
  echo "installed under $destdir"
fi
