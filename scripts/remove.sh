#!/usr/bin/env bash
# Removes TDnode's programs and services from the host. Configuration, data and logs are kept for a later install.
#
#   scripts/remove.sh [--purge] [-y]
#     --purge   also delete configuration, data and logs, after a confirmation
#     -y        skip the confirmation; required for --purge without a terminal
set -euo pipefail
purge=no sure=no
for word in "$@"; do
  case $word in
    --purge) purge=yes ;;
    -y) sure=yes ;;
    -h | --help) sed -n '2,/^set/s/^# \{0,1\}//p' "$0"; exit 0 ;;
    *) echo "remove.sh: unknown option $word (see --help)" >&2; exit 1 ;;
  esac
done
[ "$(id -u)" = 0 ] || { echo 'remove.sh: needs root' >&2; exit 1; }
if [ $purge = yes ] && [ $sure = no ]; then
  [ -t 0 ] || { echo 'remove.sh: --purge deletes all data: add -y to confirm' >&2; exit 1; }
  echo 'All databases of this host (/var/lib/taos), logs and configuration will be deleted. Type yes to continue:'
  read -r answer
  [ "$answer" = yes ] || { echo 'nothing removed'; exit 1; }
fi
if [ -d /run/systemd/system ]; then
  for unit in taosd tarbitratord; do
    ! systemctl cat $unit >/dev/null 2>&1 || systemctl disable --now --quiet $unit
  done
else
  [ ! -x /usr/local/taos/bin/taosd.sh ] || /usr/local/taos/bin/taosd.sh stop
fi
rm -f /usr/local/lib/systemd/system/{taosd,tarbitratord}.service
[ $purge = no ] || rm -rf /etc/systemd/system/{taosd,tarbitratord}.service{,.d}
[ ! -d /run/systemd/system ] || systemctl daemon-reload
for program in taosd taos taosdemo taosdump tarbitrator rmtaos; do
  [ ! -L "/usr/bin/$program" ] || rm "/usr/bin/$program"
done
rm -rf /usr/local/taos
if [ $purge = yes ]; then
  rm -rf /var/lib/taos /var/log/taos /etc/taos
  ! getent passwd taos >/dev/null || userdel taos
  echo 'TDnode, its data, logs and configuration are removed.'
else
  echo 'TDnode is removed. Left in place: /etc/taos, /var/lib/taos, /var/log/taos (rmtaos --purge deletes them).'
fi
