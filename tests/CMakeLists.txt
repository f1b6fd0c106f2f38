# One test program per library; a new file in the folder is enough.
include(GoogleTest)

add_custom_target(unit_and_integration_tests)

# Where the repository is stands in one file only: a compiler's cache knows the others in every checkout.
file(CONFIGURE OUTPUT ${PROJECT_BINARY_DIR}/tests/source_path.cc @ONLY CONTENT [[
#include "tests/support/source_path.h"
std::string coney::test::source_path(std::string_view path) {
  return "@PROJECT_SOURCE_DIR@/" + std::string(path);
}
]])
add_library(coney_source_path STATIC ${PROJECT_BINARY_DIR}/tests/source_path.cc)
target_link_libraries(coney_source_path PRIVATE coney_options)

# Disks that fail.
file(GLOB sources CONFIGURE_DEPENDS support/*.cc)
add_library(coney_test_support STATIC ${sources})
coney_in_batches(coney_test_support)
target_link_libraries(coney_test_support PUBLIC coney_persistence)

# What the fuzzers of connections share with the tests of their seeds.
file(GLOB sources CONFIGURE_DEPENDS fuzz/harness/*.cc)
add_library(coney_fuzz_harness STATIC ${sources})
coney_in_batches(coney_fuzz_harness)
target_link_libraries(coney_fuzz_harness PUBLIC coney_broker coney_client coney_test_support)

# PARTS splits the cases of a program into so many processes, which ctest spreads over the processors.
function(coney_tests name)
  cmake_parse_arguments(arg "" "PARTS;LABEL" "SOURCES;LIBRARIES;PRECOMPILED" ${ARGN})
  if(NOT arg_PARTS)
    set(arg_PARTS 1)
  endif()
  if(NOT arg_LABEL)
    set(arg_LABEL unit)
  endif()
  if(arg_SOURCES)
    add_executable(${name} ${arg_SOURCES})
    coney_in_batches(${name} ALONE queue_core_model_test.cc queue_limits_model_test.cc queue_pages_model_test.cc)  # worlds of their own, with the same names
    target_link_libraries(${name} PRIVATE ${arg_LIBRARIES} coney_source_path GTest::gtest GTest::gmock
      GTest::gtest_main)
    get_target_property(compiled ${name} SOURCES)
    list(LENGTH compiled count)
    if(count GREATER 2)
      coney_precompile(${name} <tests/precompiled.h> ${arg_PRECOMPILED})
    endif()
    coney_compiled_plainly(${name})
    add_dependencies(unit_and_integration_tests ${name})
    foreach(part RANGE 1 ${arg_PARTS})
      math(EXPR index "${part} - 1")
      add_test(NAME ${name}_${part} COMMAND ${name})
      set_tests_properties(${name}_${part} PROPERTIES LABELS ${arg_LABEL} TIMEOUT 1200
        ENVIRONMENT "GTEST_TOTAL_SHARDS=${arg_PARTS};GTEST_SHARD_INDEX=${index}")
    endforeach()
  endif()
endfunction()

foreach(library amqp protocols persistence broker bench)
  file(GLOB_RECURSE sources CONFIGURE_DEPENDS unit/${library}/*.cc property/${library}/*.cc)
  list(FILTER sources EXCLUDE REGEX "/broker/replication/|/property/broker/queue/storage/")
  set(more)
  if(library MATCHES "persistence|broker")
    set(more coney_test_support)
  endif()
  if(library STREQUAL broker)  # the topology is tested on a disk that fails, too
    list(APPEND sources ${CMAKE_CURRENT_SOURCE_DIR}/unit/persistence/failing_vfs.cc)
    list(APPEND more PRECOMPILED <broker/shard/mail.h>)
  endif()
  if(library STREQUAL protocols)  # Only this test program links Proton, to check the codec of AMQP 1.0.
    set(more PkgConfig::libqpid-proton)
  endif()
  if(library STREQUAL bench)  # its TLS needs certificates
    list(APPEND sources ${CMAKE_CURRENT_SOURCE_DIR}/unit/broker/base/transport/test_certificates.cc)
  endif()
  coney_tests(coney_${library}_tests SOURCES ${sources} PARTS 4 LIBRARIES coney_${library} ${more})
endforeach()

# The same with another node that is quicker again and again; with a disk of its own it would have to
# fail, too.
foreach(seed 1 2 3)
  add_test(NAME topology_of_two_nodes_${seed}
           COMMAND coney_broker_tests --gtest_filter=Topology*:Administration.*:NewVhostRules*:-*Disk*)
  set_tests_properties(topology_of_two_nodes_${seed} PROPERTIES LABELS unit ENVIRONMENT CONEY_OTHER_NODE=${seed})
endforeach()

file(GLOB_RECURSE sources CONFIGURE_DEPENDS unit/mgmt-ui/*.cc)
coney_tests(coney_management_tests SOURCES ${sources} LIBRARIES coney_management coney_cli PARTS 4
  PRECOMPILED <tests/unit/mgmt-ui/api/api_fixture.h>)

# A broker with clients on its sockets.
file(GLOB sources CONFIGURE_DEPENDS integration/*.cc)
foreach(name loopback test_certificates tls_peer)
  list(APPEND sources ${CMAKE_CURRENT_SOURCE_DIR}/unit/broker/base/transport/${name}.cc)
endforeach()
coney_tests(coney_integration_tests SOURCES ${sources} LIBRARIES coney_broker coney_client
  coney_test_support coney_fuzz_harness PARTS 6 LABEL integration
  PRECOMPILED <tests/integration/broker.h> <tests/integration/client.h>)

# The include graph, and that the check finds fault with a tree that is wrong in each way it knows.
find_package(Python3 ${coney_python_version} REQUIRED COMPONENTS Interpreter)
set(check_layers ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/layers/check_layers.py)
add_test(NAME layers COMMAND ${check_layers} ${PROJECT_SOURCE_DIR})
set_tests_properties(layers PROPERTIES LABELS sources)
foreach(fault "upward.h:3: amqp may not include persistence" "absent.h is not a file"
              "may not use <boost/asio" "include cycle: persistence/"
              "body/up.h:4: mgmt-ui/base may not include mgmt-ui/http/routing/down.h"
              "body/up.h:2: mgmt-ui/base/body may not include mgmt-ui/base/events/beside.h"
              "mgmt-ui/attic has no floor" "knowing.h:2: the core may not name MQTT"
              "knowing.h:3: a client.s change has to be a PermittedCommand")
  string(MAKE_C_IDENTIFIER "layers finds ${fault}" name)
  add_test(NAME ${name} COMMAND ${check_layers} ${CMAKE_CURRENT_SOURCE_DIR}/layers/wrong)
  set_tests_properties(${name} PROPERTIES LABELS sources PASS_REGULAR_EXPRESSION ${fault})
endforeach()

foreach(script runner/runner portability/libraries portability/packages)
  add_test(NAME ${script} COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/${script}_test.py)
  set_tests_properties(${script} PROPERTIES LABELS sources)
endforeach()

add_subdirectory(client)
add_subdirectory(bench)
add_subdirectory(crash)
add_subdirectory(sim)

# A single node in the simulated system, held against naive queues.
file(GLOB sources CONFIGURE_DEPENDS property/broker/queue/storage/*.cc)
add_executable(coney_storage_model_tests ${sources})
coney_in_batches(coney_storage_model_tests)
target_link_libraries(coney_storage_model_tests PRIVATE coney_broker coney_sim_system coney_sim_libc
  coney_test_support GTest::gtest)
set_target_properties(coney_storage_model_tests PROPERTIES ENABLE_EXPORTS ON)
coney_compiled_plainly(coney_storage_model_tests)
foreach(name StorageModel.Crashes StorageModel.Damage LogFiles)
  add_test(NAME ${name} COMMAND coney_storage_model_tests --gtest_filter=${name}*)
  set_tests_properties(${name} PROPERTIES LABELS simulator TIMEOUT 1200)
endforeach()

file(GLOB sources CONFIGURE_DEPENDS unit/broker/replication/*.cc)
coney_tests(coney_replication_tests SOURCES ${sources} LIBRARIES coney_broker)
file(GLOB sources CONFIGURE_DEPENDS crash/*_test.cc crash/cluster/*_test.cc)
coney_tests(coney_crash_tests SOURCES ${sources} LIBRARIES coney_crash)
if(CONEY_FUZZ)
  add_subdirectory(fuzz)
endif()
