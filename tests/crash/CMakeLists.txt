# The kill test. All but main.cc is a library: the ledger has unit tests.
find_package(CLI11 REQUIRED)
file(GLOB sources CONFIGURE_DEPENDS *.cc cluster/*.cc)
list(FILTER sources EXCLUDE REGEX "/(main|[a-z_]*_test)\\.cc$")
add_library(coney_crash STATIC ${sources})
file(GLOB support CONFIGURE_DEPENDS ${PROJECT_SOURCE_DIR}/tests/support/*.cc)
target_sources(coney_crash PRIVATE ${support} ${PROJECT_SOURCE_DIR}/tests/integration/broker.cc)
coney_in_batches(coney_crash)
target_link_libraries(coney_crash PUBLIC coney_bench coney_broker)
coney_precompile(coney_crash <tests/bench/precompiled.h>)
add_executable(coney-crash main.cc)
target_link_libraries(coney-crash PRIVATE coney_crash CLI11::CLI11)

# Adds a test of a few rounds with the label `crash`, and one of more with the label `crash-long`.
function(coney_crash_test name few more)
  add_test(NAME ${name} COMMAND coney-crash ${ARGN} --rounds ${few})
  add_test(NAME ${name}_long COMMAND coney-crash ${ARGN} --rounds ${more})
  set_tests_properties(${name} PROPERTIES LABELS crash TIMEOUT 300)
  set_tests_properties(${name}_long PROPERTIES LABELS crash-long TIMEOUT 300)
endfunction()

coney_crash_test(crash 4 10 --coney $<TARGET_FILE:coney>)


