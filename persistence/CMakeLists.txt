file(GLOB_RECURSE sources CONFIGURE_DEPENDS *.cc)
add_library(coney_persistence STATIC ${sources})
find_library(ISAL isal REQUIRED)  # CRC-32C
target_link_libraries(coney_persistence PUBLIC coney_amqp sqlite3 PRIVATE ${ISAL})
coney_in_batches(coney_persistence)
coney_precompile(coney_persistence <persistence/precompiled.h>)
