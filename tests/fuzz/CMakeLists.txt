# Each source of this folder is a libFuzzer program:
#   build/sanitized/bin/fuzz_table -max_total_time=60 CORPUS_DIR tests/fuzz/seeds/table
add_custom_target(fuzzers)
file(GLOB sources CONFIGURE_DEPENDS *.cc)
foreach(source ${sources})
  cmake_path(GET source STEM name)
  add_executable(fuzz_${name} ${source})
  target_link_libraries(fuzz_${name} PRIVATE coney_fuzz_harness coney_management coney_cli)
  target_link_options(fuzz_${name} PRIVATE -fsanitize=fuzzer)
  coney_guides_fuzzers(PARSERS fuzz_${name})  # Some parsers are templates in headers.
  add_dependencies(fuzzers fuzz_${name})
endforeach()
