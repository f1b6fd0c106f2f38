# Warnings, sanitizers and include root for every target of the project.
if((CMAKE_CXX_COMPILER_ID STREQUAL "GNU" AND CMAKE_CXX_COMPILER_VERSION VERSION_LESS 16) OR
   (CMAKE_CXX_COMPILER_ID STREQUAL "Clang" AND CMAKE_CXX_COMPILER_VERSION VERSION_LESS 22))
  message(FATAL_ERROR "Coney needs GCC 16, Clang 22 or a later version, and found "
    "${CMAKE_CXX_COMPILER_ID} ${CMAKE_CXX_COMPILER_VERSION}.")
endif()
find_program(CCACHE ccache)
if(CCACHE)
  # Without the sloppiness it takes no file that uses a precompiled header. By preprocessed text, rather
  # than by the files read, it would give out a precompiled header from before a change of comments: GCC
  # then no longer knows the file behind `#pragma once` and compiles it twice. The namespace leaves such
  # entries behind.
  set(launcher env CCACHE_SLOPPINESS=pch_defines,time_macros,include_file_mtime,include_file_ctime
    CCACHE_DEPEND=1 CCACHE_NAMESPACE=coney-depend CCACHE_BASEDIR=${PROJECT_SOURCE_DIR} CCACHE_NOHASHDIR=1
    CCACHE_PCH_EXTSUM=1 ${CCACHE})
  set(CMAKE_CXX_COMPILER_LAUNCHER ${launcher})
  set(CMAKE_C_COMPILER_LAUNCHER ${launcher})
endif()

# conda-forge's libstdc++ is configured for a glibc without this function. Its condition variables would
# wait by the wall clock, so a step of that clock would delay every timer of a thread, such as a sync.
add_compile_definitions($<$<COMPILE_LANGUAGE:CXX>:_GLIBCXX_USE_PTHREAD_COND_CLOCKWAIT=1>)

add_library(coney_options INTERFACE)
target_include_directories(coney_options INTERFACE ${PROJECT_SOURCE_DIR})
target_compile_options(coney_options INTERFACE -Wall -Wextra -Wpedantic -Wshadow -Wnon-virtual-dtor
  -Wno-missing-field-initializers)  # designated initializers leave fields at their defaults
target_compile_definitions(coney_options INTERFACE
  BOOST_ASIO_NO_DEPRECATED BOOST_ASIO_SEPARATE_COMPILATION
  CONEY_VERSION="${coney_version}")
target_link_libraries(coney_options INTERFACE Threads::Threads Boost::headers)
if(CONEY_HARDENING AND CMAKE_BUILD_TYPE STREQUAL "Release")
  add_compile_options(-fstack-protector-strong -fstack-clash-protection -U_FORTIFY_SOURCE -D_FORTIFY_SOURCE=2 -fPIE)
  add_link_options(-pie LINKER:-z,relro,-z,now,-z,noexecstack)
endif()
if(CONEY_SANITIZE)
  # Left to itself UBSan prints what it finds and lets the test pass.
  target_compile_options(coney_options INTERFACE -fsanitize=${CONEY_SANITIZE} -fno-sanitize-recover=all
    -fno-omit-frame-pointer)
  target_link_options(coney_options INTERFACE -fsanitize=${CONEY_SANITIZE})
  if(CMAKE_CXX_COMPILER_ID STREQUAL "Clang" AND CONEY_SANITIZE MATCHES "address")
    target_compile_definitions(coney_options INTERFACE __SANITIZE_ADDRESS__)  # as GCC does
  endif()
endif()
if(CMAKE_CXX_COMPILER_ID STREQUAL "Clang")
  # What Clang precompiles says the times of its files otherwise, and is of use to one checkout only.
  target_compile_options(coney_options INTERFACE "SHELL:-Xclang -fno-pch-timestamp")
  # CMake would also name the header by its absolute path, which ccache does not make relative.
  set(CMAKE_CXX_COMPILE_OPTIONS_USE_PCH -Xclang -include-pch -Xclang <PCH_FILE>)
endif()
if(CMAKE_CXX_COMPILER_ID STREQUAL "Clang")
  include(CheckLinkerFlag)
  check_linker_flag(CXX -fuse-ld=lld CONEY_HAS_LLD)
  if(CONEY_HAS_LLD)
    add_link_options(-fuse-ld=lld)  # It links the test programs several times as fast.
  endif()
  # Boost.Beast 1.81 uses std::aligned_storage, and only Clang warns of that inside a system header.
  target_compile_options(coney_options INTERFACE -Wno-deprecated-declarations)
endif()
if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU" AND CMAKE_BUILD_TYPE STREQUAL "Release")
  target_compile_options(coney_options INTERFACE -fno-plt -ffunction-sections -fdata-sections)
endif()
# GCC spends much of its time collecting garbage, unless it may use much memory first.
cmake_host_system_information(RESULT megabytes QUERY TOTAL_PHYSICAL_MEMORY)
cmake_host_system_information(RESULT cores QUERY NUMBER_OF_LOGICAL_CORES)
math(EXPR megabytes_per_core "${megabytes} / ${cores}")
if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU" AND megabytes_per_core GREATER 3500)
  target_compile_options(coney_options INTERFACE --param=ggc-min-heapsize=1500000)
endif()
# GCC sees copies out of bounds in the inlined code of Boost's small_vector, where there are none.
if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
  target_compile_options(coney_options INTERFACE -Wno-stringop-overread)
endif()

# coney_precompile(TARGET HEADER...)
# Clang's precompiled header holds absolute paths, so its bytes differ between checkouts. ccache hashes
# the file .sum instead, and so serves a fresh clone. That file can be constant, because ccache also
# hashes every header that went into the precompiled one: Clang lists them as dependencies of each object.
function(coney_precompile target)
  target_precompile_headers(${target} PRIVATE ${ARGN})
  file(CONFIGURE OUTPUT CMakeFiles/${target}.dir/cmake_pch.hxx.pch.sum CONTENT ${target})
endfunction()

# coney_guides_fuzzers([TARGET...] [PARSERS TARGET...])
# Lets libFuzzer see which branches these targets take. The test programs of the same build do without.
# Only parsers also report the numbers that they compare, because that costs a call for each comparison,
# also for those that UBSan adds.
set(coney_trace_comparisons $<$<BOOL:${CONEY_FUZZ}>:-fsanitize-coverage=trace-cmp>)
function(coney_guides_fuzzers)
  if(NOT CONEY_FUZZ)
    return()
  endif()
  cmake_parse_arguments(arg "" "" "PARSERS" ${ARGN})
  foreach(target ${arg_UNPARSED_ARGUMENTS} ${arg_PARSERS})
    target_compile_options(${target} PRIVATE -fsanitize=fuzzer-no-link
      -fno-sanitize-coverage=trace-cmp,indirect-calls)
  endforeach()
  foreach(target ${arg_PARSERS})
    target_compile_options(${target} PRIVATE ${coney_trace_comparisons})
  endforeach()
endfunction()

# Tests and what is around them spend their time in the libraries: but in what users run, where half the
# time to compile is optimisation, they go without.
function(coney_compiled_plainly target)
  if(CMAKE_BUILD_TYPE STREQUAL "Debug")
    target_compile_options(${target} PRIVATE -O0)
    if(NOT CONEY_SANITIZE AND CONEY_BATCHES)
      target_compile_options(${target} PRIVATE -g0)  # Only a sanitizer's report needs their line numbers.
    endif()
  endif()
endfunction()
