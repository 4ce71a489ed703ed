#!/usr/bin/env bash
# Runs a command as a container engine would: on this machine's files with a writable layer over them, with volumes, as a user.
# Call it in new mount and PID namespaces.
#
#   enter.sh <folder> <hidden folder> <uid:gid> <working folder> <host name or ''> [source:target[:ro] …] -- [NAME=value …] command …
#
# <folder>/layer is the writable layer. <hidden folder> is covered by an empty one.
set -euo pipefail
folder=$1 hidden=$2 user=$3 workdir=$4 name=$5
shift 5
root=$folder/root
rm -rf "$folder/work"
mkdir -p "$root" "$folder/work"
mount -t overlay overlay -o "lowerdir=/,upperdir=$folder/layer,workdir=$folder/work" "$root"
[ ! -d "$root$hidden" ] || mount -t tmpfs tmpfs "$root$hidden"
mount -t proc proc "$root/proc"
mount --rbind /dev "$root/dev"
while [ "$1" != -- ]; do
  IFS=: read -r source target mode <<<"$1"
  if [ -d "$source" ]; then mkdir -p "$root$target"; fi
  mount --bind ${mode:+-o "$mode"} "$source" "$root$target"
  shift
done
shift
[ -z "$name" ] || hostname "$name"
exec chroot --userspec="$user" --groups="${user#*:}" "$root" env -i -C "$workdir" "$@"
