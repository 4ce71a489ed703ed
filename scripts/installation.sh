# shellcheck shell=bash
# Sourced by install.sh and remove.sh: tells TDnode's files from the others in the same folders, which TDengine uses too.
# The caller sets destdir, which is empty for this host.
PROGRAMS='taosd taos taosdemo taosdump tarbitrator'
# In $target: the files that install.sh has put there, one relative path per line.
FILE_LIST=installed-files
target=${destdir?}/usr/local/taos

is_installed() {
  [ -f "$target/$FILE_LIST" ] || { [ -f "$target/bin/remove.sh" ] && grep -qs '"name": "tdnode"' "$target/package.json"; }
}

# Prints the files of the installed release, relative to $target.
own_files() (
  is_installed || exit 0
  cd "$target" || exit
  [ ! -f $FILE_LIST ] || exec cat $FILE_LIST
  # Releases up to 0.3.0 wrote no list. These are the places that any of them filled.
  for place in dist node_modules package.json README.md docker/entrypoint.sh packages/*/{bin,dist,package.json} \
    bin/{taosd,taos,taosdemo,taosdump,tarbitrator,taosd.sh,remove.sh,entrypoint.sh} \
    scripts/{program.mjs,copy-package.mjs,install.sh,remove.sh,taosd.sh} \
    scripts/service/{taos.cfg,taosd.service,tarbitratord.service}; do
    [ ! -e "$place" ] || find "$place" ! -type d
  done
)

# Removes the files that standard input names relative to $target, and the folders that this leaves empty.
remove_files() (
  cd "$target" || exit
  while IFS= read -r file; do
    rm -f -- "$file"
    folder=$file
    while [[ $folder == */* ]]; do
      folder=${folder%/*}
      remove_if_empty "$folder" || break
    done
  done
)

# Fails if the folder stays: it has other files, or is a link or a mount point.
remove_if_empty() { rmdir -- "$1" 2>/dev/null; }

# Prints the name of each command in /usr/bin, and the text of its link. TDengine's links are absolute.
links() {
  local program
  for program in $PROGRAMS; do echo "$program ../local/taos/bin/$program"; done
  echo 'rmtaos ../local/taos/bin/remove.sh'
}

is_own_unit() { grep -qs '^Description=.*(TDnode)' "$1"; }

# Whether TDengine 2 or 3 wrote the data folder $1. taosd makes the same check at its start (disk-files.ts).
has_tdengine_data() { grep -qs '"dnodeFqdn"' "$1/dnode/dnodeEps.json" || [ -e "$1/dnode/dnode.json" ]; }
