#!/usr/bin/env bash
# The init process of a lab machine (lab-machine.ts). Mounts the machine's overlay and prints `up`, then either
# becomes its systemd or only reaps orphaned processes.
#
#   lab-init.sh <folder of the machine> <this checkout> systemd|nothing
set -euo pipefail
folder=$1 checkout=$2 first=$3
root=$folder/root

mount -t overlay overlay -o "lowerdir=/,upperdir=$folder/changed,workdir=$folder/work" "$root"
if [ ! -e "$root$checkout/package.json" ]; then # the checkout is on another file system
  mkdir -p "$root$checkout"
  mount -t overlay overlay -o "lowerdir=$checkout,upperdir=$folder/checkout,workdir=$folder/checkout-work" "$root$checkout"
fi
# Start without an installation.
rm -rf "$root"/{etc,var/lib,var/log,usr/local}/taos
mkdir -p "$root$checkout/var"
mount -t tmpfs tmpfs "$root$checkout/var"

# A private view of the kernel, in which it cannot change anything that it shares with this machine.
mount -t proc proc "$root/proc"
mount --bind "$root/proc/sys" "$root/proc/sys"
mount -o remount,bind,ro "$root/proc/sys"
mount -t sysfs sysfs "$root/sys" -o ro
mount -t tmpfs tmpfs "$root/run" -o mode=755
mount -t tmpfs tmpfs "$root/dev" -o mode=755
for device in null zero full random urandom tty; do
  touch "$root/dev/$device"
  mount --bind "/dev/$device" "$root/dev/$device"
done
mkdir "$root/dev/pts" "$root/dev/shm"
mount -t devpts devpts "$root/dev/pts" -o newinstance,ptmxmode=0666,mode=620,gid=5
mount -t tmpfs tmpfs "$root/dev/shm"
ln -s pts/ptmx "$root/dev/ptmx"
ln -s /proc/self/fd "$root/dev/fd"
for stream in 0:stdin 1:stdout 2:stderr; do ln -s "fd/${stream%:*}" "$root/dev/${stream#*:}"; done

if [ "$first" = systemd ]; then
  # A control group of its own for its services.
  groups=$folder/groups
  group=$groups/$(basename "$(dirname "$folder")")-$(hostname)
  mkdir "$groups"
  mount -t cgroup2 cgroup2 "$groups"
  mkdir "$group"
  echo 0 >"$group/cgroup.procs"
  umount "$groups"
  unshare --cgroup mount -t cgroup2 cgroup2 "$root/sys/fs/cgroup"
  # None of the services that this machine runs, and no clearing of /tmp, where the checkout may lie.
  find "$root/etc/systemd/system" -mindepth 1 -delete
  ln -sf /dev/null "$root/etc/tmpfiles.d/tmp.conf"
  # Small Debian hosts have no message bus; nothing here may need it.
  for unit in dbus.socket dbus.service systemd-logind.service; do ln -s /dev/null "$root/etc/systemd/system/$unit"; done
fi

cd "$root"
mkdir run/before
pivot_root . run/before
umount --lazy /run/before
rmdir /run/before
echo up
[ "$first" = systemd ] || while :; do sleep 3600 & wait $!; done
exec env -i container=lab PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin \
  unshare --cgroup /lib/systemd/systemd --unit=multi-user.target
