cmake_minimum_required(VERSION 3.25)
project(coney VERSION 0.5.0 LANGUAGES C CXX
        DESCRIPTION "AMQP 0-9-1 broker that replaces RabbitMQ without a change to its clients")
set(coney_version ${PROJECT_VERSION}-dev)  # A release drops the suffix.

set(CMAKE_CXX_STANDARD 20)
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_CXX_EXTENSIONS OFF)
set(CMAKE_CXX_SCAN_FOR_MODULES OFF)
set(CMAKE_EXPORT_COMPILE_COMMANDS ON)
set(CMAKE_RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/bin)

option(CONEY_TESTS "Build the tests" ON)
option(CONEY_DASHBOARD "Build the dashboard into the broker, with Node.js and npm" ON)
option(CONEY_FUZZ "Build the libFuzzer targets (clang only)" OFF)
option(CONEY_MIMALLOC "Link the broker with mimalloc" ON)
set(CONEY_SANITIZE "" CACHE STRING "Value for -fsanitize=, empty for none")

include(cmake/libraries.cmake)
include(cmake/compiler.cmake)
include(cmake/batches.cmake)

add_subdirectory(amqp)
add_subdirectory(protocols)
add_subdirectory(persistence)
add_subdirectory(broker)
include(cmake/profile.cmake)
add_subdirectory(mgmt-ui)
coney_guides_fuzzers(coney_broker coney_management coney_cli PARSERS coney_amqp coney_protocols coney_persistence)
if(CONEY_TESTS)
  enable_testing()
  add_subdirectory(tests)
endif()
include(cmake/install.cmake OPTIONAL)
