# The clients of the kill tests. All but main.cc is a library: the ledger has unit tests.
file(GLOB sources CONFIGURE_DEPENDS *.cc cluster/*.cc)
list(FILTER sources EXCLUDE REGEX "/(main|[a-z_]*_test)\\.cc$")
add_library(coney_crash STATIC ${sources})
coney_in_batches(coney_crash)
target_link_libraries(coney_crash PUBLIC coney_bench)
add_executable(coney-crash main.cc)
target_link_libraries(coney-crash PRIVATE coney_crash CLI11::CLI11)
coney_compiled_plainly(coney-crash)
