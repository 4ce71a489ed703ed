#!/usr/bin/env bash
# Removes the programs and services that install.sh has put on the host. Configuration, data and logs are kept for a later
# install, and so are any other files in /usr/local/taos.
#
#   scripts/remove.sh [--purge] [-y] [--destdir folder]
#     --purge            also delete /etc/taos, /var/lib/taos and /var/log/taos, after a confirmation
#     -y                 skip the confirmation; required for --purge without a terminal
#     --destdir folder   remove the installation under this folder; touches no user or service
set -euo pipefail
purge=no sure=no destdir=''
die() { echo "remove.sh: $*" >&2; exit 1; }
while [ $# -gt 0 ]; do
  case $1 in
    --purge) purge=yes ;;
    -y) sure=yes ;;
    --destdir) destdir=$(realpath -m -- "${2:?--destdir needs a folder}"); shift ;;
    -h | --help) sed -n '2,/^set/s/^# \{0,1\}//p' "$0"; exit 0 ;;
    *) die "unknown option $1 (see --help)" ;;
  esac
  shift
done
[ -n "$destdir" ] || [ "$(id -u)" = 0 ] || die 'needs root, or --destdir'
# shellcheck source-path=SCRIPTDIR source=installation.sh
. "$(dirname "$(readlink -f "$0")")/../scripts/installation.sh"
state_folders=("$destdir"/{etc/taos,var/lib/taos,var/log/taos})

for program in "$target"/bin/{taosd,taos}; do
  is_installed || [ ! -e "$program" ] || die "$program is not TDnode's, so nothing is removed"
done
if [ $purge = yes ] && has_tdengine_data "$destdir/var/lib/taos"; then
  die "$destdir/var/lib/taos holds TDengine's data, so nothing is removed: move it, or leave out --purge"
fi
if [ $purge = yes ] && [ $sure = no ]; then
  [ -t 0 ] || die '--purge deletes all data: add -y to confirm'
  echo "Configuration, databases and logs (${state_folders[*]}) will be deleted. Type yes to continue:"
  read -r answer
  [ "$answer" = yes ] || { echo 'nothing removed'; exit 1; }
fi

remove_services() {
  local unit file
  if [ ! -d /run/systemd/system ] && [ -x "$target/bin/taosd.sh" ]; then "$target/bin/taosd.sh" stop; fi
  for unit in taosd tarbitratord; do
    if is_installed && [ -d /run/systemd/system ] && systemctl cat $unit >/dev/null 2>&1; then
      systemctl disable --now --quiet $unit
    fi
    file=/usr/local/lib/systemd/system/$unit.service
    ! is_own_unit $file || rm $file
    file=/etc/systemd/system/$unit.service
    # Overrides are configuration, unless they belong to another program's unit of this name.
    if [ $purge = yes ] && { [ ! -f $file ] || is_own_unit $file; }; then rm -rf $file $file.d; fi
  done
  [ ! -d /run/systemd/system ] || systemctl daemon-reload
}
[ -n "$destdir" ] || remove_services
while read -r name link; do
  [ "$(readlink "$destdir/usr/bin/$name")" != "$link" ] || rm "$destdir/usr/bin/$name"
done < <(links)
if is_installed; then
  files=$(own_files)
  remove_files <<<"$files"
  rm -f "$target/$FILE_LIST"
  remove_if_empty "$target" || echo "kept $target, without TDnode's programs"
fi
if [ $purge = yes ]; then
  rm -rf "${state_folders[@]}"
  [ -n "$destdir" ] || ! getent passwd taos >/dev/null || userdel taos
  echo "TDnode is removed, with ${state_folders[*]}."
else
  echo "TDnode is removed. Delete its configuration, data and logs if you no longer need them: ${state_folders[*]}"
fi
