# Several nodes in one process. All but main.cc is a library: the group's rules have unit tests on it.
find_package(CLI11 REQUIRED)
file(GLOB sources CONFIGURE_DEPENDS *.cc)
list(FILTER sources EXCLUDE REGEX "/main\\.cc$")
add_library(coney_sim STATIC ${sources})
coney_in_batches(coney_sim)
target_link_libraries(coney_sim PUBLIC coney_broker)
file(GLOB sources CONFIGURE_DEPENDS metadata/*.cc)
add_executable(coney-sim main.cc ${sources})
target_link_libraries(coney-sim PRIVATE coney_sim CLI11::CLI11)

add_test(NAME cluster_simulation COMMAND coney-sim --seeds 2000)
add_test(NAME cluster_metadata COMMAND coney-sim --metadata --seeds 60)
add_test(NAME cluster_rules COMMAND coney-sim --rules --seeds 20000)  # each has to be found missing
set_tests_properties(cluster_simulation cluster_metadata cluster_rules PROPERTIES
  LABELS crash TIMEOUT 900 PROCESSORS 2)  # on all that there are
