#!/usr/bin/env bash
# Installs TDnode from this checkout or installed package into TDengine's standard locations:
#   /usr/local/taos        programs and libraries        /usr/bin/{taosd,taos,taosdemo,taosdump,tarbitrator,rmtaos}
#   /etc/taos/taos.cfg     configuration                  /var/lib/taos, /var/log/taos   data and logs
#   /usr/local/lib/systemd/system   taosd.service, tarbitratord.service (on hosts with systemd)
# Running it again upgrades the programs and units. It keeps existing configuration, data, logs and unit overrides
# in /etc/systemd/system (`systemctl edit taosd`). It does not start the service.
# taos.cfg may hold secrets, so only root and the group taos can read it. Other users' shells read client.cfg beside it.
# It replaces and removes only TDnode's files, and stops before any change if others are in the way.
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
[ "$(uname -s)" = Linux ] || die "the system service needs Linux; on $(uname -s), install the package with npm and run taosd"
while [ $# -gt 0 ]; do
  case $1 in
    -y) ask=no ;;
    -e) [ "${2:-}" = no ] && ask=no; shift ;; # 2.1.2's spelling of -y
    --first-ep) first_ep=${2:?--first-ep needs host:port}; shift ;;
    --fqdn) fqdn=${2:?--fqdn needs a name}; shift ;;
    --destdir) destdir=$(realpath -m -- "${2:?--destdir needs a folder}"); shift ;;
    -h | --help) sed -n '2,/^set/s/^# \{0,1\}//p' "$0"; exit 0 ;;
    *) die "unknown option $1 (see --help)" ;;
  esac
  shift
done
[ -n "$destdir" ] || [ "$(id -u)" = 0 ] || die 'needs root, or --destdir'
[ -t 0 ] || ask=no
# shellcheck source-path=SCRIPTDIR source=installation.sh
. "$here/scripts/installation.sh"
config=$destdir/etc/taos/taos.cfg
upgrade=no with_systemd=no is_new_config=no
! is_installed || upgrade=yes
[ -n "$destdir" ] || [ ! -d /run/systemd/system ] || with_systemd=yes
units=/usr/local/lib/systemd/system

# --- the runtime ----------------------------------------------------------------------------------------------------
node=$(command -v node) || die 'needs Node.js 26 or later: node is not on the PATH'
node=$(readlink -f "$node")
"$node" -e 'process.exit(parseInt(process.versions.node) >= 26 ? 0 : 1)' ||
  die "needs Node.js 26 or later, $node is $("$node" --version)"

# The unit hides home folders, unless an override says otherwise.
service_reaches_home() {
  [ $upgrade = yes ] && [[ $(systemctl show --property ProtectHome --value taosd) =~ ^(no|read-only)$ ]] &&
    runuser -u taos -- test -x "$node"
}
if [ $with_systemd = yes ] && [[ $node =~ ^/(root|home|run/user)/ ]]; then
  service_reaches_home || die "the service cannot access $node: install Node.js for all users"
fi

cd "$here"
if [ ! -e dist/launcher.js ]; then
  echo 'building …'
  npm install --no-audit --no-fund
fi

# --- checks of the configuration and the host -------------------------------------------------------------------------
if [ ! -e "$config" ] && [ $ask = yes ] && [ -z "$first_ep" ]; then
  echo 'End point (fqdn:port) of a dnode of the cluster to join, or Enter to create a new cluster:'
  read -r first_ep
fi
case $first_ep in '' | *:*) ;; *) first_ep=$first_ep:6030 ;; esac
for address in "$first_ep" "$fqdn"; do
  [[ $address != *[^][:alnum:].:%_[-]* ]] || die "'$address' is not a host name or an end point"
done

understood=''
# Prints the values that the existing configuration gives to parameter $1.
setting() { sed -n "s/^line [0-9]*: $1 = //p" <<<"$understood"; }
require_setting() {
  [ -z "$2" ] || [ "$(setting "$1")" = "$2" ] ||
    die "$config is kept, and does not have '$1 $2': edit that file, or leave out $3"
}
if [ -e "$config" ]; then
  # Problems are printed but stop nothing, since the service may have variables that override the file.
  understood=$("$node" packages/taosd/bin/taosd.mjs -c "$config" --check-config || true)
  require_setting firstEp "$first_ep" --first-ep
  require_setting fqdn "$fqdn" --fqdn
fi

MIGRATION='docs/start/migration.md'
data_folders=$(setting dataDir)
: "${data_folders:=/var/lib/taos}"
while IFS= read -r folder; do
  ! has_tdengine_data "$destdir$folder" ||
    die "$destdir$folder holds TDengine's data, which TDnode cannot open: see $MIGRATION"
done <<<"$data_folders"

in_the_way() { die "$1 is in the way and is not TDnode's: move it or, if it is TDengine's, see $MIGRATION"; }
exists() { [ -e "$1" ] || [ -L "$1" ]; }
require_room_for_folder() { [ -d "$1" ] || ! exists "$1" || in_the_way "$1"; }
for folder in "$target" "$destdir"/{usr/bin,etc/taos,var/lib/taos,var/log/taos}; do
  require_room_for_folder "$folder"
done
while read -r name link; do
  command=$destdir/usr/bin/$name
  # A link into $target is judged by its file, below. Where npm's prefix is /usr, the links are those of `npm install -g`.
  [ ! -e "$command" ] || [ "$command" -ef "$destdir/usr/bin/$link" ] ||
    [[ $(readlink "$command") == */node_modules/tdnode/* ]] || in_the_way "$command"
done < <(links)
for unit in "$units"/{taosd,tarbitratord}.service; do
  [ $with_systemd = no ] || [ ! -e "$unit" ] || is_own_unit "$unit" || in_the_way "$unit"
done

# --- programs and libraries -------------------------------------------------------------------------------------------
# The new files are assembled on the disk of the old ones, so that a full disk stops this before any is replaced.
mkdir -p "$target"
work=$(mktemp -d "$target/.install.XXXXXX")
trap 'rm -rf "$work"' EXIT
fresh=$work/files
mkdir -p "$fresh/bin"
"$node" scripts/copy-package.mjs "$fresh"
install -m 755 scripts/taosd.sh scripts/remove.sh docker/entrypoint.sh "$fresh/bin/"
for program in $PROGRAMS; do
  entry=packages/$program/bin/$program
  # Pin the runtime that was checked above, whatever the service manager's PATH; the folder may be moved or mounted elsewhere.
  start="exec $node" name=$entry.mjs
  [ ! -x "$fresh/$entry" ] || start="NODE=$node exec" name=$entry
  # shellcheck disable=SC2016 # expands when the program runs
  printf '#!/bin/sh\n%s "$(dirname "$(readlink -f "$0")")/../%s" "$@"\n' "$start" "$name" >"$fresh/bin/$program"
  chmod 755 "$fresh/bin/$program"
done
own_files | sort -u >"$work/old"
find "$fresh" ! -type d -printf '%P\n' | sort >"$work/new"
find "$fresh" -mindepth 1 -type d -printf '%P\n' >"$work/folders"
while IFS= read -r folder; do require_room_for_folder "$target/$folder"; done <"$work/folders"
while IFS= read -r file; do
  ! exists "$target/$file" || in_the_way "$target/$file"
done < <(comm -13 "$work/old" "$work/new")

# The changes begin here. Until they end, the list has the files of both releases, so an interrupted run can be repeated.
sort -u "$work/old" "$work/new" >"$work/both"
mv "$work/both" "$target/$FILE_LIST"
while IFS= read -r folder; do mkdir -p "$target/$folder"; done <"$work/folders"
while IFS= read -r file; do mv -fT "$fresh/$file" "$target/$file"; done <"$work/new"
comm -23 "$work/old" "$work/new" | remove_files
mv "$work/new" "$target/$FILE_LIST"
mkdir -p "$destdir/usr/bin"
while read -r name link; do ln -sfn "$link" "$destdir/usr/bin/$name"; done < <(links)

# --- configuration, data, logs --------------------------------------------------------------------------------------
mkdir -p "$destdir"/etc/taos "$destdir"/var/lib/taos "$destdir"/var/log/taos
if [ -e "$config" ]; then
  echo "kept $config"
else
  [ -n "$fqdn" ] || fqdn=$(hostname -f 2>/dev/null || hostname)
  install -m 640 /dev/null "$config"
  sed -e "s|@FIRST_EP@|${first_ep:-$fqdn:6030}|" -e "s|@FQDN@|$fqdn|" scripts/service/taos.cfg >"$config"
  is_new_config=yes
fi
"$node" packages/taosd/bin/taosd.mjs -c "$config" --write-client-config

if [ -z "$destdir" ]; then
  getent passwd taos >/dev/null || useradd --system --user-group --home-dir /var/lib/taos --shell /usr/sbin/nologin taos
  taos_group=$(getent group taos | cut -d: -f3 || true)
else
  taos_group=$(grep -s '^taos:' "$destdir/etc/group" | cut -d: -f3 || true)
fi
# Whether the server could lose its access with other users: it runs under another name, or the file is managed elsewhere.
must_stay_public() {
  [ -L "$config" ] || [ ! -w "$config" ] ||
    { [ $with_systemd = yes ] && [[ ! $(systemctl show --property User --value taosd) =~ ^(|root|taos)$ ]]; }
}
give_to_group() { [ -z "$taos_group" ] || [ "$(id -u)" != 0 ] || chgrp "$taos_group" "$config"; }
if [ $is_new_config = yes ]; then
  give_to_group
elif [ -n "$(find -L "$config" -perm -o=r)" ]; then
  if must_stay_public; then
    echo "Warning: every user can read $config. Before it holds a secret, let only the server's user read it." >&2
  else
    give_to_group
    chmod g+r,g-w,o= "$config"
    echo "$config is now closed to users outside the group taos; their shells read client.cfg"
  fi
fi

# --- user and service -----------------------------------------------------------------------------------------------
# Checksums of the unmodified units that older releases put in /etc, where they would override the new ones.
SHIPPED_IN_ETC='badb16f7b9d9ff2f 82ae9893d6005f2e'
# Prints the unit's lines for the data folders. The service runs in /, and systemd does not follow links to find a mount.
required_mounts() {
  local folder
  if [[ $data_folders != *$'\n'* ]]; then
    folder=$(realpath -m -- "/$data_folders" | sed -e 's/["\\]/\\&/g' -e 's/%/%%/g')
    echo "RequiresMountsFor=\"$folder\""
    return
  fi
  # A dnode with several disks runs without a secondary one, so their mounts are awaited but not required.
  while IFS= read -r folder; do
    folder=$(realpath -m -- "/$folder")
    while [ "$folder" != / ]; do
      echo "After=$(systemd-escape --path --suffix=mount "$folder")"
      folder=$(dirname "$folder")
    done
  done <<<"$data_folders"
}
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
  required_mounts >"$work/mounts"
  sed -e "/^RequiresMountsFor=/{r $work/mounts" -e 'd}' scripts/service/taosd.service >"$work/taosd.service"
  install -m 644 "$work/taosd.service" scripts/service/tarbitratord.service $units/
  systemctl daemon-reload
  # Re-enable, since the links may point to the units' old location. A disabled service stays disabled.
  [ ${#enabled[@]} = 0 ] || systemctl reenable --quiet "${enabled[@]}"
}
if [ -z "$destdir" ]; then
  for folder in /var/lib/taos /var/log/taos; do
    ! has_tdengine_data $folder || continue # taos.cfg names another dataDir
    chown taos:taos $folder
    # Only the service and its group may read rows, password hashes and statements.
    chmod 750 $folder
    # What a root-run server or an earlier build left there must be readable by the service's user.
    find $folder ! -user taos -exec chown -h taos:taos {} +
  done
  if [ $with_systemd = yes ]; then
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
