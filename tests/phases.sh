# The phases of `./dev test`. `dev` sources this file and provides `need`, `build` and their like.
#
# A phase is a function `phase_NAME` and a row in one of the three tables. It installs and builds what it
# needs, so it can run alone. Phases run one after the other, apart from `waiting_phases`.
# folders.sh says which files matter to each phase.

gate_phases=(
  "format          clang-format on changed C++ sources"
  "build           the one build of the gate, with assertions"
  "lint            clang-tidy, ruff and eslint on changed files"
  "types           mypy and tsc"
  "layers          the include graph, the calls to the system, and the tests of the build and of this runner"
  "unit            unit and property tests"
  "integration     brokers and a cluster with clients on their sockets"
  "simulator       whole clusters, Raft groups and crashes of one node in a simulation"
  "crash           one node is killed under load, and while it moves messages"
  "wire            the rules of the protocol, and RabbitMQ's recorded answers"
  "pika            a real client"
  "mqtt            MQTT over raw sockets, without its timers and settings"
  "http            the HTTP API and who may use it, against RabbitMQ's recorded answers; coneyctl"
  "stomp           STOMP over raw sockets, without its timers and settings"
  "stream-wire     the stream protocol over raw sockets, without its timers and settings"
  "limits          the fixed limits of a client, in all protocols"
  "golden          the data and the backups that release 0.4.0 has written"
  "browser         one test of the dashboard in Chromium"
  "cluster         three nodes under load that are killed in turn"
)
feature_phases=(
  "build-asan      the one build for AddressSanitizer, UBSan and the fuzzers"
  "asan            unit and integration tests under AddressSanitizer and UBSan"
  "simulator-asan  simulated clusters under AddressSanitizer and UBSan"
  "protocols-asan  the quick suites of all protocols and of HTTP under AddressSanitizer and UBSan"
  "fuzz            10 seconds for each fuzzer"
)
further_phases=(
  "lint-all        clang-format and the linters on every file that they apply to"
  "release         the release build, which must print no warning"
  "simulator-long  more simulated clusters, and the check that each Raft rule is missed when left out"
  "crash-long      more kills of one node, under more load"
  "guards          clients that do not read or finish, and the cost of ten times larger fields"
  "peers           shovels, federation, definitions and random programs with RabbitMQ; Prometheus"
  "streams         the stream protocol: the Go client's tests, three more clients, settings and a cluster"
  "mqtt-all        all of MQTT's suites: other people's tests, real clients, settings and restarts"
  "clients         the wire suite and the client libraries, against the release build"
  "amqp10          AMQP 1.0: the tests of two Go clients, and tutorials with five more clients"
  "stomp-all       all of STOMP's suites: Ruby's tests, real clients, settings and a cluster"
  "healthy         Celery, Spring and MassTransit's traffic raise no finding in a rolling restart"
  "sameness        the wire suite, the recordings and random programs on three nodes"
  "dashboard       every test of the dashboard"
  "nodes           the multi-node suites"
  "upgrade         a cluster of the last release is upgraded under load, and taken back"
  "nodes-asan      some multi-node suites and the logins under AddressSanitizer and UBSan"
  "protocols-tsan  the quick suites of all protocols with 16 shards, and unequal nodes, under ThreadSanitizer"
  "tsan            unit and integration tests under ThreadSanitizer"
  "nodes-tsan      some multi-node suites and the logins under ThreadSanitizer"
  "pods            the container image under the operator's layout, the Helm chart and Compose"
  "arm64           the storage tests, the golden files and all protocols, cross-compiled and under QEMU"
  "optimised       suites of all protocols, and kills, against the broker of the package"
)
# These run side by side.
waiting_phases=(wire pika mqtt http stomp stream-wire limits golden
  peers streams mqtt-all clients amqp10 stomp-all healthy sameness)
last_release=dce835a9  # 0.4.0

definitions=(dev cmake/{system,tools}.sh tests/{phases,folders}.sh tests/runner/{runner,passes}.sh)
source tests/marks.sh
source tests/folders.sh
source tests/runner/runner.sh

# --- what phases share ---------------------------------------------------------------------------

# use PRESET [TARGET...]: builds the broker and the targets, and makes it the broker of the suites.
use() {
  need_to_build "${test_packages[@]}"
  build "$1" coney coneyctl "${@:2}"
  export CONEY_BINARY=$PWD/build/$1/bin/coney
}

use_gate() {
  use gate coney-crash coney-sim coney_storage_model_tests unit_and_integration_tests
}

use_sanitized() {
  use sanitized coney-sim coney_storage_model_tests unit_and_integration_tests fuzzers
}

# ctest_label PRESET LABELS: counts each case of a GoogleTest program, and any other program as one.
ctest_label() {
  local result=0
  ctest --preset "$1" --no-tests=error -L "^($2)\$" || result=$?
  awk '
    /^\[  PASSED  \] [0-9]+ test/ { passed += $4; google = 1 }
    /^\[  FAILED  \] [0-9]+ test/ { failed += $4; counted = 1; google = 1 }
    /^Test (Passed\.|Pass Reason:)/ { if (!google) ++passed; google = counted = 0 }
    /^Test (Failed\.|Fail Reason:)/ { if (!counted) ++failed; google = counted = 0 }
    END { print passed + 0, "passed,", failed + 0, "failed" }' \
    "build/$1/Testing/Temporary/LastTest.log"
  return $result
}

suites() { # suites NAME...
  need_for_suites "$@"
  conformance/run "$@"
}

# side_by_side COMMAND...: runs commands that mostly wait at the same time, and prints their outputs
# in turn. Each command is one word that the shell evaluates. They must not install packages.
side_by_side() {
  local pids=() command n result=0
  for command in "$@"; do
    in_background eval "$command" >"$logs/$phase.${#pids[@]}.part" 2>&1
    pids+=($!)
  done
  for n in "${!pids[@]}"; do
    wait "${pids[n]}" || result=$?
    cat "$logs/$phase.$n.part"
    rm "$logs/$phase.$n.part"
  done
  return $result
}

# Real clients on real sockets, with each protocol and each transport.
quick_suites() {
  need_for_suites wire amqp10-messages transports stomp management http_details production
  local result=0
  side_by_side 'conformance/run wire' 'python3 -B conformance/mqtt/check.py --quick' \
    'conformance/run stomp --script=--quick' || result=$?
  side_by_side 'conformance/run amqp10-messages transports' 'python3 -B conformance/streams/check.py --quick' \
    'conformance/run management http_details production' || result=$?
  return $result
}

# These scripts reach the threads and system calls that the simulator replaces: links with TLS,
# discovery, backups, the management's files and the login backends. The last one adds load.
suites_for_sanitizers() {
  need_for_suites nodes logins
  local result=0
  side_by_side 'conformance/run logins' \
    'conformance/run nodes --script={membership,incidents,backups}.py' || result=$?
  conformance/run nodes --script=kills.py || result=$?
  return $result
}

browser_tests() { # browser_tests FILE...
  need_programs "${browser_programs[@]}"
  cd mgmt-ui/web
  CONEY=$CONEY_BINARY timeout --verbose 900 npm run --silent test:files -- "$@"
}

# sanitized COMMAND...: fails when a sanitizer has reported anything. Reports go to files, because a
# test need not notice the output or the exit code of a broker that it kills.
sanitized() {
  local reports=$PWD/$logs/$phase.reports result=0
  rm -rf "$reports"
  mkdir "$reports"
  local common="log_path=$reports/report:handle_abort=1"
  export CONEY_SLOWDOWN=5
  export ASAN_OPTIONS=$common UBSAN_OPTIONS=$common:print_stacktrace=1
  export LSAN_OPTIONS=suppressions=$PWD/tests/lsan.supp:print_suppressions=0
  export TSAN_OPTIONS=$common:second_deadlock_stack=1:suppressions=$PWD/tests/tsan.supp
  "$@" || result=$?
  rmdir "$reports" 2>/dev/null && return $result
  head -n 100 "$reports"/*
  echo "dev: the sanitizer's reports are in $reports"
  return 1
}

# --- the gate ------------------------------------------------------------------------------------

phase_format() {
  format --check $last_linted
}

phase_build() {
  use_gate
}

phase_lint() {
  use_gate
  need_clang clang-tidy
  tests/lint/lint.py build/gate --changed-since $last_linted
}

phase_types() {
  use gate
  tests/lint/lint.py build/gate --types
}

phase_layers() {
  use gate coney-sim
  ctest_label gate sources
  tests/sim/known_faults/find.py --check
  tests/layers/limits_page.py
  tests/layers/check_system_calls.py . build/gate/bin/{coney-sim,coney,coneyctl}
}

phase_unit() {
  use_gate
  ctest_label gate unit
}

phase_integration() {
  use_gate
  CTEST_PARALLEL_LEVEL=$((CTEST_PARALLEL_LEVEL + 1)) ctest_label gate integration  # They wait half of the time.
}

phase_simulator() {
  use gate coney-sim coney_storage_model_tests
  ctest_label gate simulator
  build/gate/bin/coney-sim --from "$CONEY_SEED" --seeds 400
  build/gate/bin/coney-sim cluster --from "$CONEY_SEED" --seeds 2 --twice
  build/gate/bin/coney-sim cluster --from "$CONEY_SEED" --seeds 12
  build/gate/bin/coney-sim cluster --from "$CONEY_SEED" --seeds 45 --shortage all
  build/gate/bin/coney-sim cluster --from 4 --seeds 2 --streams
  build/gate/bin/coney-sim cluster --from 1 --seeds 4 --delivery
}

phase_crash() {
  use gate coney-crash
  python3 -B conformance/nodes/kills.py --alone --faults 5
  python3 -B conformance/nodes/moves.py
}

phase_wire() {
  use gate
  suites wire specification
}

phase_pika() {
  use gate
  suites pika
}

phase_mqtt() {
  use gate
  python3 -B conformance/mqtt/check.py --quick
}

phase_http() {
  use gate
  suites management access http_details coneyctl production
}

phase_stomp() {
  use gate
  suites stomp --script=--quick
}

phase_stream-wire() {
  use gate
  python3 -B conformance/streams/check.py --quick
}

phase_limits() {
  use gate
  suites guards --script=--quick
}

phase_golden() {
  use gate
  suites golden
}

phase_browser() {
  use gate
  browser_tests test/messages.test.mjs
}

phase_cluster() {
  use gate coney-crash
  python3 -B conformance/nodes/kills.py --only kill --faults 3 --shards 2 4 6
}

# --- a feature -----------------------------------------------------------------------------------

phase_build-asan() {
  use_sanitized
}

phase_asan() {
  use sanitized unit_and_integration_tests
  CTEST_PARALLEL_LEVEL=$((CTEST_PARALLEL_LEVEL + 1)) sanitized ctest_label sanitized 'unit|integration'
}

phase_simulator-asan() {
  use sanitized coney-sim coney_storage_model_tests
  sanitized ctest_label sanitized simulator
  sanitized build/sanitized/bin/coney-sim cluster --from "$CONEY_SEED" --seeds 12 --no-shrink
  sanitized build/sanitized/bin/coney-sim cluster --from "$CONEY_SEED" --seeds 4 --streams --no-shrink
  sanitized build/sanitized/bin/coney-sim cluster --from "$CONEY_SEED" --seeds 30 --shortage all
}

phase_protocols-asan() {
  use sanitized
  sanitized quick_suites
}

phase_fuzz() {
  fuzz 10
}

# --- everything else -----------------------------------------------------------------------------

phase_lint-all() {
  use_gate
  need_clang clang-tidy
  format --check
  tests/lint/lint.py build/gate
}

# Starts without objects, because Ninja shows a warning only when it runs the compiler. The compiler
# cache repeats the warnings of the files that it has.
phase_release() {
  [ ! -d build/release ] || find build/release -name '*.o' -delete
  use release coney-bench coney-crash coney-sim
  if grep -E 'warning:|CMake Warning' "$logs/$phase.log" >/dev/null; then
    echo "dev: the release build has printed warnings"
    return 1
  fi
}

phase_simulator-long() {
  use release coney-sim
  build/release/bin/coney-sim --from "$CONEY_SEED" --seeds 2000
  build/release/bin/coney-sim --rules --seeds 100000
  use gate coney-sim coney_storage_model_tests
  CONEY_STEPS=300000 ctest_label gate simulator
  tests/sim/known_faults/find.py --compile
  build/gate/bin/coney-sim cluster --from "$CONEY_SEED" --seeds 10 --twice
  build/gate/bin/coney-sim cluster --from "$CONEY_SEED" --seeds 80 --list tests/sim/cluster/regressions.txt
  build/gate/bin/coney-sim cluster --from "$CONEY_SEED" --seeds 20 --mixed
  build/gate/bin/coney-sim cluster --from "$CONEY_SEED" --seeds 40 --streams
  build/gate/bin/coney-sim cluster --from "$CONEY_SEED" --seeds 40 --delivery
  build/gate/bin/coney-sim cluster --from "$CONEY_SEED" --seeds 90 --shortage all
  build/gate/bin/coney-sim cluster --from 81165 --seeds 1 --mixed  # A restarted node got no statistics.
  build/gate/bin/coney-sim cluster --from 83198 --seeds 1 --mixed  # A policy hid that a queue was down.
  build/gate/bin/coney-sim cluster --from 83818 --seeds 1 --mixed  # A late retained message won at a new node.
  build/gate/bin/coney-sim cluster --from 86186 --seeds 1 --mixed  # Mail went to a shard that was gone.
  build/gate/bin/coney-sim cluster --from 88730 --seeds 1 --mixed  # A backup read a leader's lagging disk.
  build/gate/bin/coney-sim cluster --from 89458 --seeds 1 --mixed  # A far node fell behind MQTT's sessions.
  build/gate/bin/coney-sim cluster --from 90657 --seeds 1 --mixed  # A watch hid that it lacked an event.
  build/gate/bin/coney-sim cluster --from 92765 --seeds 1 --mixed  # A discarded chunk hid copied messages.
  build/gate/bin/coney-sim cluster --from 94716 --seeds 1 --mixed  # An overtaken message had no flag.
  build/gate/bin/coney-sim cluster --from 95985 --seeds 1 --mixed  # A session ended with an old record.
  build/gate/bin/coney-sim cluster --from 101751 --seeds 1 --mixed  # Each get read a whole backlog again.
  build/gate/bin/coney-sim cluster --from 308606597 --seeds 1 --delivery  # A chunk lacked an announcement.
  build/gate/bin/coney-sim cluster --from 980809782 --seeds 1 --delivery  # A head on disk escaped a length limit.
}

phase_crash-long() {
  use release coney-crash
  python3 -B conformance/nodes/kills.py --alone --faults 25 --rate 200000
}

phase_guards() {
  use release
  suites guards --script=pressure
  CONEY_SLOWDOWN=5 suites guards --script=growth  # Callgrind runs only one thread at a time.
}

phase_clients() {
  use release
  suites wire transports clients go node java celery amqp-tools http-go http-node
}

phase_mqtt-all() {
  use release
  need_for_suites mosquitto gmqtt
  side_by_side 'conformance/run mqtt' 'conformance/run mosquitto' 'conformance/run gmqtt'
  suites mosquitto-clients paho mqtt-js
}

phase_peers() {
  use release
  need procps
  suites plugins artemis logins rabbitmq moving rabbitmqadmin ansible prometheus
  suites random --seeds "$CONEY_SEED-$((CONEY_SEED + 49))"
}

phase_stomp-all() {
  use release
  suites stomp ruby-stomp stomp-js spring
}

phase_amqp10() {
  use release
  need_for_suites rabbitmq-go go-amqp qpid-proton rhea qpid-jms rabbitmq-java rabbitmq-python
  side_by_side 'conformance/run rabbitmq-go' \
    'conformance/run amqp10-messages qpid-proton rhea qpid-jms rabbitmq-java rabbitmq-python'
  suites go-amqp
}

phase_streams() {
  use release
  need_for_suites streams stream-go stream-java rstream stream-js stream-nodes
  side_by_side 'conformance/run stream-go' 'conformance/run streams'
  suites stream-java rstream stream-js stream-nodes
}

phase_dashboard() {
  use release
  browser_tests $(cd mgmt-ui/web && echo test/*.test.mjs)
}

phase_nodes() {
  use release coney-bench coney-crash
  suites nodes
}

phase_healthy() {
  use release
  suites healthy
}

phase_sameness() {
  use release
  need_for_suites wire
  side_by_side 'conformance/run --nodes 3 wire' 'conformance/run --nodes 3 --mirrored wire'
  python3 -B conformance/sameness/check.py 30
}

phase_upgrade() {
  upgrade $last_release
}

phase_pods() {
  need buildah debootstrap iproute2
  need_tools kubernetes-helm actionlint
  actionlint .github/workflows/*.yml
  package
  with_python_of nodes conformance/pods/check.py build/release/coney_*.deb
}

phase_arm64() {
  need_arm64_libraries
  use arm64 coney_persistence_tests
  local emulated=$PWD/build/arm64/emulated program
  mkdir -p "$emulated"
  for program in "$PWD"/build/arm64/bin/*; do
    printf '#!/bin/bash\nexec qemu-aarch64 -L %q %q "$@"\n' "$PWD/build/packages/arm64" "$program" |
      install /dev/stdin "$emulated/${program##*/}"
  done
  "$emulated/coney_persistence_tests" --gtest_brief=1
  export CONEY_BINARY=$emulated/coney CONEY_SLOWDOWN=5
  suites golden pika amqp10-messages
  suites stomp --script=--quick
  python3 -B conformance/mqtt/check.py --quick
  python3 -B conformance/streams/check.py --quick
}

phase_optimised() {
  optimised coney-crash
  export CONEY_BINARY=$PWD/build/optimised/bin/coney
  suites wire pika amqp10-messages management
  suites stomp --script=--quick
  python3 -B conformance/mqtt/check.py --quick
  python3 -B conformance/streams/check.py --quick
  python3 -B conformance/nodes/kills.py --only kill --faults 5
}

phase_nodes-asan() {
  use sanitized coney-crash
  sanitized suites_for_sanitizers
}

phase_protocols-tsan() {
  use tsan coney-crash
  CONEY_SHARDS=16 sanitized quick_suites
  sanitized python3 -B conformance/nodes/kills.py --only kill --faults 3 --shards 4 16 7
}

phase_tsan() {
  use tsan unit_and_integration_tests
  sanitized ctest_label tsan 'unit|integration'
}

phase_nodes-tsan() {
  use tsan coney-crash
  sanitized suites_for_sanitizers
}
