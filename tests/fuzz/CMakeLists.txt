# libFuzzer programs over the entry functions of tests/fuzz/*_entry.h (preset fuzz, clang only):
#   build/fuzz/bin/fuzz_table -max_total_time=60 CORPUS_DIR tests/fuzz/seeds/table
# Here every target of the project gets sanitizers and coverage counters, so that they see it all.
target_compile_options(coney_options INTERFACE
  -fsanitize=fuzzer-no-link,address,undefined -fno-sanitize-recover=all -fno-omit-frame-pointer)
target_link_options(coney_options INTERFACE -fsanitize=address,undefined)

foreach(target frame table properties methods)
  add_executable(fuzz_${target} ${target}.cc)
  target_link_libraries(fuzz_${target} PRIVATE coney_amqp)
  target_link_options(fuzz_${target} PRIVATE -fsanitize=fuzzer)
endforeach()

add_executable(fuzz_mqtt mqtt.cc)
target_link_libraries(fuzz_mqtt PRIVATE coney_protocols)
target_link_options(fuzz_mqtt PRIVATE -fsanitize=fuzzer)

# Files of messages.
foreach(target chunk segment log manifest export_parts)
  add_executable(fuzz_${target} ${target}.cc)
  target_link_libraries(fuzz_${target} PRIVATE coney_persistence)
  target_link_options(fuzz_${target} PRIVATE -fsanitize=fuzzer)
endforeach()

add_executable(fuzz_proxy_protocol proxy_protocol.cc
  ${PROJECT_SOURCE_DIR}/broker/transport/proxy_protocol.cc
  ${PROJECT_SOURCE_DIR}/broker/transport/socket_address.cc)
target_link_libraries(fuzz_proxy_protocol PRIVATE coney_options)
target_link_options(fuzz_proxy_protocol PRIVATE -fsanitize=fuzzer)

# The whole broker: what the other targets leave out comes with it.
# Seeds of definitions: tests/unit/broker/definitions/data.
foreach(target advanced_config changes config connection definitions link login mqtt_state websocket)
  add_executable(fuzz_${target} ${target}.cc)
  target_link_libraries(fuzz_${target} PRIVATE coney_broker)
  target_link_options(fuzz_${target} PRIVATE -fsanitize=fuzzer)
endforeach()

add_executable(fuzz_bridge_client bridge_client.cc)
target_link_libraries(fuzz_bridge_client PRIVATE coney_broker)
target_link_options(fuzz_bridge_client PRIVATE -fsanitize=fuzzer)

add_executable(fuzz_stomp stomp.cc)
target_link_libraries(fuzz_stomp PRIVATE coney_protocols)
target_link_options(fuzz_stomp PRIVATE -fsanitize=fuzzer)
add_executable(fuzz_stomp_connection stomp_connection.cc)
target_link_libraries(fuzz_stomp_connection PRIVATE coney_broker)
target_link_options(fuzz_stomp_connection PRIVATE -fsanitize=fuzzer)

add_executable(fuzz_amqp10 amqp10.cc)
target_link_libraries(fuzz_amqp10 PRIVATE coney_protocols)
target_link_options(fuzz_amqp10 PRIVATE -fsanitize=fuzzer)
add_executable(fuzz_amqp10_message amqp10_message.cc)
target_link_libraries(fuzz_amqp10_message PRIVATE coney_broker)
target_link_options(fuzz_amqp10_message PRIVATE -fsanitize=fuzzer)
add_executable(fuzz_amqp10_connection amqp10_connection.cc)
target_link_libraries(fuzz_amqp10_connection PRIVATE coney_broker)
target_link_options(fuzz_amqp10_connection PRIVATE -fsanitize=fuzzer)

add_executable(fuzz_stream_frames stream_frames.cc)
target_link_libraries(fuzz_stream_frames PRIVATE coney_protocols)
target_link_options(fuzz_stream_frames PRIVATE -fsanitize=fuzzer)
add_executable(fuzz_stream_connection stream_connection.cc ${PROJECT_SOURCE_DIR}/tests/client/stream.cc)
target_link_libraries(fuzz_stream_connection PRIVATE coney_broker)
target_link_options(fuzz_stream_connection PRIVATE -fsanitize=fuzzer)

foreach(target amqp10_management filter stream_run)
  add_executable(fuzz_${target} ${target}.cc)
  target_link_libraries(fuzz_${target} PRIVATE coney_broker)
  target_link_options(fuzz_${target} PRIVATE -fsanitize=fuzzer)
endforeach()

foreach(target management http history inbox search)
  add_executable(fuzz_${target} ${target}.cc)
  target_link_libraries(fuzz_${target} PRIVATE coney_management)
  target_link_options(fuzz_${target} PRIVATE -fsanitize=fuzzer)
endforeach()
target_sources(fuzz_history PRIVATE
  ${PROJECT_SOURCE_DIR}/mgmt-ui/cli/arguments/arguments.cc ${PROJECT_SOURCE_DIR}/mgmt-ui/cli/arguments/times.cc)
