add_subdirectory(replication)
file(GLOB_RECURSE sources CONFIGURE_DEPENDS *.cc)
add_library(coney_broker STATIC ${sources})
# Folders that call each other for each message share a batch, so that these calls can be inlined.
coney_batch(coney_broker clients PRECOMPILED client protocols/amqp091/channel protocols/amqp091 access/rules)
coney_batch(coney_broker amqp10 PRECOMPILED protocols/amqp10)
coney_batch(coney_broker amqp10_message PARSERS model/amqp10_message)
coney_batch(coney_broker filter PARSERS model/filter)
coney_batch(coney_broker mqtt PRECOMPILED protocols/mqtt)
coney_batch(coney_broker mqtt_state PRECOMPILED protocols/mqtt/state)
coney_batch(coney_broker stomp PRECOMPILED protocols/stomp)
coney_batch(coney_broker stream_protocol PRECOMPILED protocols/stream)
coney_batch(coney_broker shards PRECOMPILED shard queue/storage)
coney_batch(coney_broker queues PRECOMPILED queue/dispatch queue/core queue/local queue/interfaces queue/paging model/message
  model/dead_letter queue/stream)
coney_batch(coney_broker replicas PRECOMPILED queue/replicated queue/wire replication)
coney_batch(coney_broker topology PRECOMPILED topology model/exchange model/trace model/stats)
coney_batch(coney_broker cluster PRECOMPILED cluster)
coney_batch(coney_broker sockets base/transport bridge model/auth access/login access/login/backend base/pattern
  base services)
coney_batch(coney_broker move OPTIMISE 1 PARSERS bridge/move)
coney_batch(coney_broker websocket OPTIMISE 1 PARSERS base/websocket)
coney_batch(coney_broker server OPTIMISE 1 server topology/definitions model/policy model/arguments)
coney_batch(coney_broker backends OPTIMISE 1 PARSERS access/login/http access/login/ldap access/login/oauth
  base/log config base/erlang)
coney_batch(coney_broker configuration OPTIMISE 0 config/keys config/advanced config/loader)
coney_in_batches(coney_broker)
target_link_libraries(coney_broker PUBLIC coney_persistence coney_protocols coney_raft_engine fmt::fmt
  PkgConfig::re2 PkgConfig::libpcre2-8 PkgConfig::openssl Boost::json Boost::url PkgConfig::ldap PkgConfig::lber)
# spdlog is used from its headers, so that sanitizers see all of it.
target_link_libraries(coney_broker PUBLIC spdlog::spdlog_header_only)
coney_precompile(coney_broker <broker/precompiled.h>)
# These headers change often, so the preset `dev` does not precompile them.
if(CONEY_BATCHES)
  coney_precompile(coney_broker <broker/shard/mail.h>)
endif()
