# Runs phases, and prints their times and the number of checks that passed and failed.
#
# REQUIRES: the arrays `gate_phases` and `further_phases`, whose rows are a name and a description, and
# a function `phase_NAME` for each row. A phase runs in a subshell that stops at the first error, with
# its name in `phase`. Each line of its output that starts with "N passed, N failed" is added to the
# totals; a phase without such a line counts as one check.

logs=build/logs
gate_seed=1

names_of() { # names_of ROW...
  printf '%s\n' "${@%% *}"
}

list_phases() {
  echo "The gate, ./dev test:"
  printf '  %s\n' "${gate_phases[@]}"
  echo "./dev test all runs these as well:"
  printf '  %s\n' "${further_phases[@]}"
}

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

# run_phase NAME SEED: adds a row to `report`, and the phase's counts to `passed` and `failed`.
run_phase() {
  local phase=$1 began=$SECONDS code good bad outcome=ok
  echo "== $phase, seed $2"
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
  passed=$((passed + good))
  failed=$((failed + bad))
  [ "$bad" = 0 ] || outcome="FAILED: see $logs/$phase.log; repeat with CONEY_SEED=$2 ./dev test $phase"
  report+=("$(printf '%-16s %6s  %s' "$phase" "$(minutes $((SECONDS - began)))" "$outcome")")
  echo "== ${report[-1]}"
}

# run_tests [all | list | PHASE...]: without arguments it runs the gate.
# The gate's phases use a fixed seed and the others a fresh one, unless CONEY_SEED gives the seed.
run_tests() {
  local gate known chosen=("$@") name seed passed=0 failed=0 report=() began=$SECONDS
  local fresh_seed=$((SRANDOM % 1000000000 + 2))
  gate=$(names_of "${gate_phases[@]}")
  known=$gate$'\n'$(names_of "${further_phases[@]}")
  case "$*" in
    list) list_phases && return ;;
    all) mapfile -t chosen <<<"$known" ;;
    '') mapfile -t chosen <<<"$gate" ;;
  esac
  for name in "${chosen[@]}"; do
    grep -qxF -- "$name" <<<"$known" && continue
    { echo "dev: there is no phase '$name'" && list_phases; } >&2
    return 2
  done
  if [[ ! ${CONEY_SEED:-1} =~ ^[1-9][0-9]{0,17}$ ]]; then
    echo "dev: CONEY_SEED must be a positive number of at most 18 digits" >&2
    return 2
  fi
  mkdir -p $logs
  for name in "${chosen[@]}"; do
    seed=$fresh_seed
    ! grep -qxF -- "$name" <<<"$gate" || seed=$gate_seed
    local failed_before=$failed
    run_phase "$name" "${CONEY_SEED:-$seed}"
    # Every later phase would only repeat the compiler's errors.
    [ "$name" != build ] || [ $failed = "$failed_before" ] || break
  done
  printf '\n'
  printf '%s\n' "${report[@]}"
  printf '%-16s %6s\n' total "$(minutes $((SECONDS - began)))"
  echo "$passed passed, $failed failed"
  [ $failed = 0 ]
}
