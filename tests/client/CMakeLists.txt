# The clients of the C++ tests, the simulator and the benchmark. Each of those adds its own socket.
file(GLOB sources CONFIGURE_DEPENDS *.cc)
add_library(coney_client STATIC ${sources})
coney_in_batches(coney_client)
target_link_libraries(coney_client PUBLIC coney_protocols fmt::fmt)
