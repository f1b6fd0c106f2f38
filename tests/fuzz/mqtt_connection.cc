#include "tests/fuzz/harness/fuzzer_main.h"

const coney::fuzz::Dialect& coney::fuzz::fuzzed_dialect() {
  return kMqttDialect;
}
