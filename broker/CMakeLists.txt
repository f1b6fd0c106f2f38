add_subdirectory(replication)
file(GLOB_RECURSE sources CONFIGURE_DEPENDS *.cc)
add_library(coney_broker STATIC ${sources})
coney_in_batches(coney_broker)
target_link_libraries(coney_broker PUBLIC coney_persistence coney_raft_engine fmt re2 pcre2-8 ssl crypto boost_json
  boost_url ldap lber)
# spdlog is used from its headers, so that sanitizers see all of it.
target_compile_definitions(coney_broker PUBLIC SPDLOG_FMT_EXTERNAL)
coney_precompile(coney_broker <broker/precompiled.h>)
# What a quarter of the files includes: all of them are compiled sooner, and each anew after a change
# there. So not where changes are tried.
if(CONEY_BATCHES)
  coney_precompile(coney_broker <amqp/methods.h> <broker/shard/mail.h>)
endif()
