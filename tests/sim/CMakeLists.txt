# Several nodes in one process.
file(GLOB sources CONFIGURE_DEPENDS *.cc)
list(FILTER sources EXCLUDE REGEX "/main\\.cc$")
add_library(coney_sim STATIC ${sources})
coney_in_batches(coney_sim)
target_link_libraries(coney_sim PUBLIC coney_broker)

# The sanitizers call the C library before they are ready to check anything.
file(GLOB sources CONFIGURE_DEPENDS libc/*.cc)
add_library(coney_sim_libc OBJECT ${sources})
coney_in_batches(coney_sim_libc ALONE sockets.cc)
target_link_libraries(coney_sim_libc PRIVATE coney_options)
target_compile_options(coney_sim_libc PRIVATE -U_FORTIFY_SOURCE)
if(CONEY_SANITIZE)
  target_compile_definitions(coney_sim_libc PRIVATE CONEY_SANITIZED)
endif()
get_target_property(sources coney_sim_libc SOURCES)
set_source_files_properties(${sources} PROPERTIES COMPILE_OPTIONS -fno-sanitize=all)

file(GLOB sources CONFIGURE_DEPENDS system/*.cc)
add_library(coney_sim_system STATIC ${sources})
coney_in_batches(coney_sim_system)
target_link_libraries(coney_sim_system PUBLIC coney_options Boost::context)
if(CMAKE_CXX_COMPILER_ID STREQUAL "Clang" AND CONEY_SANITIZE MATCHES "address")
  # Boost enters a new fiber without telling the sanitizer. The fiber's first frame would be on the fake
  # stack of its creator, which may end first.
  target_compile_options(coney_sim_system PRIVATE -fsanitize-address-use-after-return=never)
endif()

file(GLOB_RECURSE sources CONFIGURE_DEPENDS cluster/*.cc)
add_library(coney_sim_cluster STATIC ${sources})
coney_in_batches(coney_sim_cluster)
coney_precompile(coney_sim_cluster <tests/sim/cluster/world.h>)
target_link_libraries(coney_sim_cluster PUBLIC coney_sim_system coney_client coney_management coney_cli)

add_executable(coney-sim main.cc)
target_link_libraries(coney-sim PRIVATE coney_sim coney_sim_cluster coney_sim_libc CLI11::CLI11)
coney_compiled_plainly(coney-sim)
# Shared libraries are to call the simulated C library, too.
set_target_properties(coney-sim PROPERTIES ENABLE_EXPORTS ON)
