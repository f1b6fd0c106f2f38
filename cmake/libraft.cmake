# Finds a libraft that fits broker/replication/engine.c, and defines the target coney_libraft.
#
# That file relies on which memory raft_step() frees, and on fields of `struct raft`. Both have changed
# upstream, so only versions that the simulator has passed with are accepted. A snapshot of the
# development branch still has the number of the last release, so a probe checks the memory as well.
set(coney_known_librafts 0.22.1)

function(coney_find_libraft)
  list(JOIN coney_known_librafts " or " wanted)
  set(wanted "libraft ${wanted} exactly, as a static library")
  set(package "libraft-dev, on Debian 12 from its backports")
  find_path(include raft.h NO_CACHE)
  find_library(library libraft.a NO_CACHE)
  if(NOT include OR NOT library)
    coney_lacks("${wanted}" "" "${package}")
    return()
  endif()

  file(STRINGS ${include}/raft.h version REGEX "^#define RAFT_VERSION_(MAJOR|MINOR|RELEASE) ")
  list(TRANSFORM version REPLACE ".* " "")
  list(JOIN version "." version)
  if(NOT version IN_LIST coney_known_librafts)
    if(version STREQUAL "")
      set(version "an older version")
    endif()
    coney_lacks("${wanted}" "${version}" "${package}")
    return()
  endif()

  if(NOT CMAKE_CROSSCOMPILING)
    try_run(exit_code compiles
      SOURCES ${CMAKE_CURRENT_FUNCTION_LIST_DIR}/libraft_probe.c ${PROJECT_SOURCE_DIR}/broker/replication/engine.c
      CMAKE_FLAGS "-DINCLUDE_DIRECTORIES=${PROJECT_SOURCE_DIR};${include}" LINK_LIBRARIES ${library}
      NO_CACHE COMPILE_OUTPUT_VARIABLE compiler_output RUN_OUTPUT_VARIABLE fault)
    if(NOT compiles)
      message(STATUS "${compiler_output}")
      coney_lacks("${wanted}" "a ${version} with which engine.c does not compile" "${package}")
    elseif(NOT exit_code EQUAL 0)
      coney_lacks("${wanted}" "a changed ${version} that fails the probe: ${fault}" "${package}")
    endif()
  endif()

  add_library(coney_libraft STATIC IMPORTED)
  set_target_properties(coney_libraft PROPERTIES IMPORTED_LOCATION ${library}
    INTERFACE_INCLUDE_DIRECTORIES ${include})
endfunction()

coney_find_libraft()
