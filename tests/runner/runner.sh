# Chooses and runs phases, and prints their times and the number of checks that passed and failed.
#
# REQUIRES: the arrays `gate_phases`, `feature_phases` and `further_phases`, whose rows are a name and a
# description; the array `waiting_phases` with names; a function `phase_NAME` for each row; and what
# passes.sh requires. A phase runs in a subshell that stops at the first error, with its name in `phase`.
# Each line of its output that starts with "N passed, N failed" is added to the totals; a phase without such
# a line counts as one check.

source "$(dirname "${BASH_SOURCE[0]}")/passes.sh"

logs=build/logs
gate_seed=1
most_at_once=$(($(nproc) + 1))  # This limits the phases that run side by side.

names_of() { # names_of ROW...
  printf '%s\n' "${@%% *}"
}

all_names() {
  names_of "${gate_phases[@]}" "${feature_phases[@]}" "${further_phases[@]}"
}

is_among() { # is_among NAME ROW...
  grep -qxF -- "$1" <<<"$(names_of "${@:2}")"
}

list_phases() {
  echo "The gate, ./dev test:"
  printf '  %s\n' "${gate_phases[@]}"
  echo "./dev test feature:"
  printf '  %s\n' "${feature_phases[@]}"
  echo "Further phases. ./dev test all runs them too, and ./dev test feature those whose folders have changed:"
  printf '  %s\n' "${further_phases[@]}"
}

# --- choosing ------------------------------------------------------------------------------------

# Whether `./dev test feature` has to run this further phase.
is_due() { # is_due PHASE
  [ -z "$(watched_by "$1")" ] || [ -z "$(failed_seed "$1")" ] || return 0
  has_changed_folders "$1" && { [ "$again" = yes ] || ! has_passed_with_folders "$1"; }
}

feature_names() {
  local name
  names_of "${feature_phases[@]}"
  for name in $(names_of "${further_phases[@]}"); do
    ! is_due "$name" || echo "$name"
  done
}

print_status() {
  local name command count=0 of_feature
  of_feature=$(feature_names)
  for name in $(all_names); do
    ! has_passed "$name" || continue
    command='./dev test all'
    ! grep -qxF "$name" <<<"$of_feature" || command='./dev test feature'
    ! is_among "$name" "${gate_phases[@]}" || command='./dev test'
    [ $((count++)) != 0 ] || printf '%-16s %-20s %s\n' phase 'run by' 'last pass'
    printf '%-16s %-20s %s\n' "$name" "$command" "$(last_pass "$name")"
  done
  echo "$count of $(all_names | wc -l) phases have not passed on these sources."
}

# --- running -------------------------------------------------------------------------------------

minutes() { # minutes SECONDS
  printf '%d:%02d' $(($1 / 60)) $(($1 % 60))
}

# counts_of LOG EXIT_CODE: prints the numbers of passed and failed checks.
counts_of() {
  awk -v code="$2" '
    /^[0-9]+ passed, [0-9]+ failed/ { passed += $1; failed += $3 }
    END {
      if (code != 0 && !failed) failed = 1
      if (!passed && !failed) passed = 1
      print passed + 0, failed + 0
    }' "$1"
}

# note_result PHASE PASSED FAILED TIME OUTCOME
note_result() {
  printf '%d %d %-16s %6s  %s\n' "$2" "$3" "$1" "$4" "$5" >"$results/$1"
  echo "== $(cut -d ' ' -f 3- "$results/$1")"
}

# Prints the names of the variables that are set and make a phase check less.
weakening_variables() {
  compgen -e | awk '/^(GTEST_(FILTER|FLAGFILE|REPEAT|TOTAL_SHARDS)|CONEY_(STEPS|WRITE_GOLDEN))$/' | xargs
}

# run_phase NAME SEED
run_phase() {
  local phase=$1 began=$SECONDS snapshot=$results/$1.index before code good bad outcome=ok
  echo "== $phase, seed $2"
  redate_restored_files
  touch "$results/$phase.began"
  take_snapshot
  before=$(fingerprints "$phase")
  forget_pass "$phase"
  # Inside `if` or before `||`, the subshell would not stop at an error.
  set +e
  (
    set -e
    export CONEY_SEED=$2
    "phase_$phase"
  ) </dev/null 2>&1 | tee "$logs/$phase.log"
  code=${PIPESTATUS[0]}
  set -e
  read -r good bad < <(counts_of "$logs/$phase.log" "$code")
  if [ "$bad" = 0 ] && [ -n "$(weakening_variables)" ]; then
    echo "== $phase is not remembered, because it has run with $(weakening_variables)"
  elif [ "$bad" = 0 ]; then
    remember_seed "$phase" "$2" "$bad"
    remember_pass "$phase" "$before" "$results/.began" "$results/$phase.began"
  else
    is_among "$phase" "${gate_phases[@]}" || remember_seed "$phase" "$2" "$bad"  # The gate's seed is fixed.
    outcome="FAILED: see $logs/$phase.log; repeat with CONEY_SEED=$2 ./dev test $phase"
  fi
  note_result "$phase" "$good" "$bad" "$(minutes $((SECONDS - began)))" "$outcome"
}

# in_background COMMAND...: unlike a plain `&`, it lets Ctrl-C end the command.
in_background() {
  (
    trap - INT QUIT
    "$@"
  ) &
}

# run_phase_quietly NAME SEED: prints the phase's output in one piece when it has ended.
run_phase_quietly() {
  run_phase "$@" >"$results/$1.output"
  flock "$results" cat "$results/$1.output"
}

start_beside_others() { # start_beside_others NAME SEED
  while [ "$(jobs -rp | wc -l)" -ge "$most_at_once" ]; do
    wait -n || true
  done
  echo "== $1 starts; its output is in $logs/$1.log until it ends"
  in_background run_phase_quietly "$@"
}

has_failed() { # has_failed PHASE
  [ "$(cut -d ' ' -f 2 "$results/$1")" != 0 ]
}

# run_phases NAME...: phases that mostly wait run side by side, and every other phase runs alone.
# The gate's phases use a fixed seed and the others a fresh or a failed one, unless CONEY_SEED gives the seed.
run_phases() {
  local name seed fresh_seed=$((SRANDOM % 1000000000 + 2))
  for name in "$@"; do
    take_snapshot
    seed=$(failed_seed "$name")
    seed=${seed:-$fresh_seed}
    ! is_among "$name" "${gate_phases[@]}" || seed=$gate_seed
    echo "0 1 $name did not end" >"$results/$name"
    if [ "$again" = no ] && has_passed "$name"; then
      note_result "$name" 0 0 - "has passed on these sources"
    elif is_among "$name" "${waiting_phases[@]}" && [ $# != 1 ]; then
      start_beside_others "$name" "${CONEY_SEED:-$seed}"
    else
      wait
      run_phase "$name" "${CONEY_SEED:-$seed}"
      # Every later phase would only repeat the compiler's errors.
      [[ $name != build* ]] || ! has_failed "$name" || break
    fi
  done
  wait
}

# print_report NAME...: fails if a check has failed.
print_report() {
  local name good bad row passed=0 failed=0
  printf '\n'
  for name in "$@"; do
    [ -e "$results/$name" ] || continue
    read -r good bad row <"$results/$name"
    passed=$((passed + good))
    failed=$((failed + bad))
    echo "$row"
  done
  printf '%-16s %6s\n' total "$(minutes $((SECONDS - run_began)))"
  echo "$passed passed, $failed failed"
  [ $failed = 0 ]
}

check_request() { # check_request PHASE...
  local name
  for name in "$@"; do
    grep -qxF -- "$name" <<<"$(all_names)" && continue
    { echo "dev: there is no phase '$name'" && list_phases; } >&2
    return 2
  done
  if [[ ! ${CONEY_SEED:-1} =~ ^[1-9][0-9]{0,17}$ ]]; then
    echo "dev: CONEY_SEED must be a positive number of at most 18 digits" >&2
    return 2
  fi
}

# run_tests [list | status | share | feature [--again] | all [--again] | PHASE...]: without arguments it runs the gate.
# Only `feature` and `all` skip what has passed, and they do not in CI.
run_tests() {
  local chosen=("$@") again=yes run_began=$SECONDS snapshot
  [ "$*" != list ] || { list_phases && return; }
  mkdir -p $logs
  results=$(mktemp -d)
  trap 'wait; rm -r "$results"' EXIT
  [[ $* =~ ^(status|share)$ ]] || redate_restored_files
  touch "$results/.began"
  snapshot=$results/index
  take_snapshot
  case "$*" in
    status) again=no ;;
    feature | all) [ -n "${CI:-}" ] || again=no ;;
  esac
  case "$*" in
    status) print_status && return ;;
    share)
      mapfile -t chosen < <(names_of "${feature_phases[@]}" "${further_phases[@]}")  # The gate always runs.
      share_passes "${chosen[@]}"
      return
      ;;
    feature | 'feature --again') mapfile -t chosen < <(feature_names) ;;
    all | 'all --again') mapfile -t chosen < <(all_names) ;;
    '') mapfile -t chosen < <(names_of "${gate_phases[@]}") ;;
    *) mapfile -t chosen < <(printf '%s\n' "$@" | awk '!seen[$0]++') ;;
  esac
  check_request "${chosen[@]}"
  run_phases "${chosen[@]}"
  print_report "${chosen[@]}"
}
