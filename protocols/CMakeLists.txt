file(GLOB_RECURSE sources CONFIGURE_DEPENDS *.cc)
add_library(coney_protocols STATIC ${sources})
target_link_libraries(coney_protocols PUBLIC coney_amqp PkgConfig::zlib PkgConfig::snappy PkgConfig::liblz4
  PkgConfig::libzstd)
coney_in_batches(coney_protocols)
