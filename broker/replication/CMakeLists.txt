# Debian 12 itself has libraft 0.15, which loses committed entries; raft_step() tells them apart.
include(CheckSymbolExists)
find_library(RAFT libraft.a)
set(CMAKE_REQUIRED_LIBRARIES ${RAFT})
if(RAFT)
  check_symbol_exists(raft_step raft.h CONEY_RAFT_STEPS)
endif()
unset(CMAKE_REQUIRED_LIBRARIES)
if(NOT CONEY_RAFT_STEPS)
  unset(RAFT CACHE)  # so that the next run looks again
  unset(CONEY_RAFT_STEPS CACHE)
  message(FATAL_ERROR "Coney needs libraft 0.22 (raft_step), and what is installed is older or not there. "
    "`./dev build` installs the right one; by hand, on Debian 12 with its backports: apt-get install -t bookworm-backports libraft-dev")
endif()

add_library(coney_raft_engine STATIC engine.c)
target_include_directories(coney_raft_engine PRIVATE ${PROJECT_SOURCE_DIR})
target_compile_options(coney_raft_engine PRIVATE -std=gnu11 -Wall -Wextra)
target_link_libraries(coney_raft_engine PRIVATE ${RAFT})
