# Remembers the sources with which each phase has passed. A pass is an empty file that is named for the
# fingerprint of these sources, so it holds in every checkout and on every branch that has them. Passes reach
# other machines through a file of the repository, whose lines name a system, a phase and a fingerprint.
#
# REQUIRES: `cache` names a folder, `last_checked` a commit, and the array `definitions` the scripts that define
# the phases. `unread_by PHASE`, `also_read_by PHASE` and `watched_by PHASE` print paths of the repository,
# separated by blanks.

system=$(source /etc/os-release && echo "$ID-${VERSION_ID:-}")
passes=$cache/passes/$system
shared_passes=tests/passes.txt
prose=(':!*.md' ':!docs' ':!tests/marks.sh' ":!$shared_passes")  # A change of these files alone repeats no phase.

# in_snapshot GIT_ARGUMENT...: runs Git on the files as they were at the last take_snapshot.
in_snapshot() {
  GIT_INDEX_FILE=$snapshot git "$@"
}

# Notes the content of all files that Git does not ignore, in an index of its own.
take_snapshot() {
  cp -p "$(git rev-parse --git-path index)" "$snapshot"
  git ls-files -z --modified --others --exclude-standard |
    in_snapshot update-index --add --remove --replace --info-only -z --stdin
}

# Ninja goes by dates, and would not compile a file that `mv` or `cp -p` has brought back with an old one.
redate_restored_files() {
  local changed modified file
  git ls-files -z --cached --others --exclude-standard |
    { find -files0-from - -prune -type f -printf '%Cs %Ts %p\0' 2>/dev/null || true; } |
    while read -r -d '' changed modified file; do
      ((changed <= modified + 1)) || touch -c -- "$file"
    done
}

# list_sources PHASE OPTION: lists every file that can change the phase's result, with this option of ls-files.
list_sources() {
  local unread also
  read -r -a unread <<<"$(unread_by "$1" | xargs)"
  read -r -a also <<<"$(also_read_by "$1" | xargs)"
  in_snapshot ls-files "$2" -- "${prose[@]}" "${unread[@]/#/:!}"
  [ ${#also[@]} = 0 ] || in_snapshot ls-files "$2" -- "${also[@]}"
}

sources_fingerprint() { # sources_fingerprint PHASE
  list_sources "$1" --stage | sha256sum | cut -c -32
}

# watched_fingerprint PHASE: covers only the folders that the phase is there for.
watched_fingerprint() {
  # shellcheck disable=SC2046
  in_snapshot ls-files --stage -- "${prose[@]}" $(watched_by "$1") | sha256sum | sed -E 's/(.{32}).*/watched-\1/'
}

fingerprints() { # fingerprints PHASE
  sources_fingerprint "$1"
  [ -z "$(watched_by "$1")" ] || watched_fingerprint "$1"
}

is_known_pass() { # is_known_pass PHASE FINGERPRINT
  [ -e "$passes/$1/$2" ] || grep -qsxF "$system $1 $2" $shared_passes
}

has_passed() { # has_passed PHASE
  is_known_pass "$1" "$(sources_fingerprint "$1")" && [ -z "$(failed_seed "$1")" ]
}

# has_changed_folders PHASE: whether its folders differ from the commit `last_checked`. They do if this
# clone lacks that commit.
has_changed_folders() {
  local changed
  [ -n "$(watched_by "$1")" ] || return 1
  # shellcheck disable=SC2046
  changed=$(in_snapshot diff-index --cached --name-only "$last_checked" -- "${prose[@]}" $(watched_by "$1")) || return 0
  [ -n "$changed" ]
}

has_passed_with_folders() { # has_passed_with_folders PHASE
  is_known_pass "$1" "$(watched_fingerprint "$1")"
}

# share_passes PHASE...: replaces this system's shared passes by those that hold for the present sources.
share_passes() {
  local name fingerprint lines
  lines=$(
    grep -sv "^$system " $shared_passes || true
    for name in "$@"; do
      [ -z "$(failed_seed "$name")" ] || continue
      for fingerprint in $(fingerprints "$name"); do
        ! is_known_pass "$name" "$fingerprint" || echo "$system $name $fingerprint"
      done
    done
  )
  mkdir -p "${shared_passes%/*}"
  printf '%s' "$lines" | LC_ALL=C sort >$shared_passes
  echo "$shared_passes has $(wc -l <$shared_passes) passes."
}

# forget_pass PHASE: a phase that starts, and then fails or is interrupted, has not passed.
forget_pass() {
  local fingerprint
  for fingerprint in $(fingerprints "$1"); do
    rm -f "$passes/$1/$fingerprint"
  done
}

# was_edited PHASE RUN_STAMP PHASE_STAMP: also notices an edit that has been undone. The definitions count from
# the start of the run, because they are read only then.
was_edited() {
  [ -n "$(find "${definitions[@]}" -cnewer "$2")$(list_sources "$1" -z | find -files0-from - -prune -cnewer "$3")" ]
}

# remember_pass PHASE FINGERPRINTS RUN_STAMP PHASE_STAMP: takes the fingerprints from before the phase. Nothing is
# known about sources that were edited meanwhile.
remember_pass() {
  local fingerprint
  take_snapshot
  if [ "$(fingerprints "$1")" != "$2" ] || was_edited "$1" "$3" "$4"; then
    echo "== $1 is not remembered, because its sources have changed meanwhile"
    return
  fi
  mkdir -p "$passes/$1"
  find "$passes/$1" -type f -mtime +90 -delete
  for fingerprint in $2; do
    touch "$passes/$1/$fingerprint"
  done
  echo "$(date '+%F %R') at $(git describe --always --dirty)" >"$passes/$1/last"
}

last_pass() { # last_pass PHASE
  cat "$passes/$1/last" 2>/dev/null || echo never
}

# A phase repeats a seed with which it has failed until it passes, because a fresh seed could hide the fault.
# The seed also stays with the failed sources, which may return after a pass on others, as with `git stash`.
remember_seed() { # remember_seed PHASE SEED FAILED_CHECKS
  local file
  mkdir -p "$passes/$1"
  for file in "$passes/$1"/failed-seed{"-$(sources_fingerprint "$1")",}; do
    if [ "$3" != 0 ]; then
      grep -qsx "$2" "$file" || echo "$2" >>"$file"
    elif grep -qsx "$2" "$file"; then
      sed -i "/^$2\$/d" "$file"
      [ -s "$file" ] || rm "$file"
    fi
  done
}

failed_seed() { # failed_seed PHASE
  compgen -G "$passes/$1/failed-seed*" >/dev/null || return 0
  head -n 1 "$passes/$1/failed-seed-$(sources_fingerprint "$1")" || head -n 1 "$passes/$1/failed-seed" || true
} 2>/dev/null
