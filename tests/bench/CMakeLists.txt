# coney-bench. Everything but main.cc is a library, so that its pure parts have unit tests.
file(GLOB sources CONFIGURE_DEPENDS *.cc)
list(FILTER sources EXCLUDE REGEX "/main\\.cc$")
add_library(coney_bench STATIC ${sources})
coney_in_batches(coney_bench)
target_link_libraries(coney_bench PUBLIC coney_client coney_protocols fmt::fmt PkgConfig::openssl PkgConfig::libisal)
coney_precompile(coney_bench <tests/bench/precompiled.h>)
add_executable(coney-bench main.cc)
target_link_libraries(coney-bench PRIVATE coney_bench CLI11::CLI11)

file(GLOB sources CONFIGURE_DEPENDS mqtt/*.cc)
add_executable(coney-mqtt-bench ${sources})
coney_in_batches(coney-mqtt-bench ALONE main.cc)
target_link_libraries(coney-mqtt-bench PRIVATE coney_bench CLI11::CLI11)

file(GLOB sources CONFIGURE_DEPENDS stream/*.cc)
add_executable(coney-stream-bench ${sources})
coney_in_batches(coney-stream-bench ALONE main.cc)
target_link_libraries(coney-stream-bench PRIVATE coney_bench CLI11::CLI11)

add_executable(log-benchmark log/log_benchmark.cc)
target_link_libraries(log-benchmark PRIVATE coney_persistence fmt::fmt)

add_executable(history-fill history/fill.cc)
target_link_libraries(history-fill PRIVATE coney_management)

add_executable(segment-benchmark segments/segment_benchmark.cc)
target_link_libraries(segment-benchmark PRIVATE coney_persistence fmt::fmt)
