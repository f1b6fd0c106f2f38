# The dashboard, built by npm and embedded in the program.
set(web ${CMAKE_CURRENT_SOURCE_DIR}/web)
file(GLOB_RECURSE web_sources CONFIGURE_DEPENDS ${web}/src/* ${web}/tools/*)
add_custom_command(
  OUTPUT ${CMAKE_CURRENT_BINARY_DIR}/embedded_assets.cc
  COMMAND ${CMAKE_COMMAND} -D WEB=${web} -D OUT=${PROJECT_BINARY_DIR}/web
          -D DASHBOARD=${CONEY_DASHBOARD} -D NPM=${CONEY_NPM}
          -D WRITES=${CMAKE_CURRENT_BINARY_DIR}/embedded_assets.cc -P ${web}/build.cmake
  DEPENDS ${web_sources} ${web}/build.cmake ${web}/index.html ${web}/vite.config.ts
          ${web}/package.json ${web}/package-lock.json
  COMMENT "Building the dashboard"
  VERBATIM)
add_library(coney_web STATIC ${CMAKE_CURRENT_BINARY_DIR}/embedded_assets.cc)
target_link_libraries(coney_web PRIVATE coney_options)

file(GLOB_RECURSE sources CONFIGURE_DEPENDS base/*.cc views/*.cc http/*.cc rabbitmq/*.cc features/*.cc node/*.cc)
add_library(coney_management STATIC ${sources})
target_link_libraries(coney_management PUBLIC coney_broker PRIVATE coney_web)
coney_compiled_plainly(coney_management)
if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
  # GCC sees a coroutine's memory freed by another's rules. In a batch, it also takes the file
  # for a header, in which a coroutine's frame must not have local types.
  set_source_files_properties(http/server/session.cc PROPERTIES COMPILE_OPTIONS
    "-Wno-mismatched-new-delete;-Wno-subobject-linkage")
endif()
# It makes the rows of long lists.
coney_batch(coney_management resources rabbitmq/resources features/dashboard features/mqtt features/operations
  features/streams)
coney_batch(coney_management tables views/stats views/directory http/listing rabbitmq/prometheus)
coney_batch(coney_management services OPTIMISE 1 node node/local base/work views/services views/cluster http/routing
  http/access base/http base/body base/assets features/history features/audit base/events)
coney_batch(coney_management operations OPTIMISE 1 features/findings features/alerts features/backup)
coney_batch(coney_management messages OPTIMISE 1 features/messages features/messages/browse features/messages/replay
  features/messages/inbox features/messages/search features/messages/watch)
coney_batch(coney_management moving OPTIMISE 0 features/moving)
coney_batch(coney_management server OPTIMISE 1 http/server)
coney_in_batches(coney_management)

# The command line tool, apart from its main().
file(GLOB_RECURSE sources CONFIGURE_DEPENDS cli/*.cc)
list(FILTER sources EXCLUDE REGEX "/cli/main\\.cc$")
add_library(coney_cli STATIC ${sources})
coney_batch(coney_cli commands OPTIMISE 1 cli cli/commands cli/command cli/arguments cli/output)
coney_batch(coney_cli node OPTIMISE 0 cli/node cli/erlang)
coney_in_batches(coney_cli)
target_link_libraries(coney_cli PUBLIC coney_broker)
target_link_libraries(coney_cli PRIVATE coney_management)
coney_compiled_plainly(coney_cli)
if(NOT CONEY_BATCHES)
  coney_precompile(coney_management <mgmt-ui/precompiled.h>)
  coney_precompile(coney_cli <mgmt-ui/precompiled.h>)
endif()

add_executable(coneyctl cli/main.cc)
target_link_libraries(coneyctl PRIVATE coney_cli)
# It needs a few functions from many batches of the broker.
target_link_options(coneyctl PRIVATE $<$<CONFIG:Release>:LINKER:--gc-sections>)
# RabbitMQ's names for it.
set(coneyctl_names rabbitmqctl rabbitmq-diagnostics rabbitmq-queues rabbitmq-streams
    rabbitmq-plugins rabbitmq-upgrade)
foreach(name ${coneyctl_names})
  add_custom_command(TARGET coneyctl POST_BUILD COMMAND ${CMAKE_COMMAND} -E create_symlink coneyctl
                     $<TARGET_FILE_DIR:coneyctl>/${name})
endforeach()
set(coneyctl_names ${coneyctl_names} PARENT_SCOPE)

add_executable(coney main.cc)
# The linker keeps the first copy of a template's code, and that has to be a fully optimised one.
set(objects $<TARGET_OBJECTS:coney_amqp> $<TARGET_OBJECTS:coney_broker> $<TARGET_OBJECTS:coney_persistence>)
target_link_libraries(coney PRIVATE "$<FILTER:${objects},INCLUDE,\\.o$>" coney_management)
if(CONEY_MIMALLOC)
  target_link_libraries(coney PRIVATE mimalloc)
endif()
