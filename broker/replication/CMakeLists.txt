add_library(coney_raft_engine STATIC engine.c)
target_include_directories(coney_raft_engine PRIVATE ${PROJECT_SOURCE_DIR})
target_compile_options(coney_raft_engine PRIVATE -std=gnu11 -Wall -Wextra)
target_link_libraries(coney_raft_engine PRIVATE coney_libraft)
