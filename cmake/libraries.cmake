# Finds every library, and ends with one error that names all that are missing or do not fit.
# The oldest accepted versions are those of Debian 12, because no older one has been tried.
find_package(Threads REQUIRED)
find_package(PkgConfig)
if(NOT PKG_CONFIG_FOUND)
  message(FATAL_ERROR "Coney needs pkg-config to find its libraries (Debian package pkgconf).")
endif()

# coney_lacks(WHAT FOUND DEBIAN_PACKAGE)
# FOUND is the version that does not fit, or empty.
function(coney_lacks what found package)
  if(found STREQUAL "")
    set(found "none")
  endif()
  set_property(GLOBAL APPEND PROPERTY coney_lacks "  ${what}: found ${found} (Debian package ${package})")
endfunction()

# coney_find_module(MODULE OLDEST DEBIAN_PACKAGE)
# Asks pkg-config, and defines the target PkgConfig::MODULE.
function(coney_find_module module oldest package)
  unset(${module}_FOUND CACHE)  # The library may have been replaced since the last run.
  pkg_check_modules(${module} QUIET IMPORTED_TARGET ${module})
  if(NOT ${module}_FOUND OR ${module}_VERSION VERSION_LESS oldest)
    coney_lacks("${module} ${oldest} or later" "${${module}_VERSION}" ${package})
  endif()
endfunction()

# coney_find_package(NAME OLDEST DEBIAN_PACKAGE)
# Reads the library's own files for CMake. Some of these refuse a later major version if they are
# asked for a version, so the comparison is made here.
macro(coney_find_package name oldest package)
  find_package(${name} CONFIG QUIET)
  if(NOT ${name}_FOUND OR ${name}_VERSION VERSION_LESS ${oldest})
    coney_lacks("${name} ${oldest} or later" "${${name}_VERSION}" ${package})
  endif()
endmacro()

# coney_find_boost(COMPONENT...)
macro(coney_find_boost)
  foreach(component ${ARGN})
    find_package(Boost CONFIG QUIET COMPONENTS ${component})
    if(NOT TARGET Boost::${component})
      coney_lacks("Boost.${component} 1.81 or later" "" libboost-${component}-dev)
    elseif(Boost_VERSION VERSION_LESS 1.81)
      coney_lacks("Boost.${component} 1.81 or later" ${Boost_VERSION} libboost-${component}1.81-dev)
    endif()
  endforeach()
endmacro()

coney_find_boost(json url)
coney_find_package(fmt 9.1 libfmt-dev)
coney_find_package(spdlog 1.10 libspdlog-dev)
coney_find_module(openssl 3.0 libssl-dev)
coney_find_module(sqlite3 3.40 libsqlite3-dev)
coney_find_module(libisal 2.30 libisal-dev)  # CRC-32C
coney_find_module(re2 0 libre2-dev)          # Debian 12's RE2 has no version number.
coney_find_module(libpcre2-8 10.42 libpcre2-dev)
coney_find_module(ldap 2.5 libldap-dev)
coney_find_module(lber 2.5 libldap-dev)
coney_find_module(zlib 1.2.13 zlib1g-dev)
coney_find_module(snappy 1.1.9 libsnappy-dev)
coney_find_module(liblz4 1.9.4 liblz4-dev)
coney_find_module(libzstd 1.5.4 libzstd-dev)
include(${CMAKE_CURRENT_LIST_DIR}/libraft.cmake)
if(CONEY_MIMALLOC)
  coney_find_package(mimalloc 2.0 libmimalloc-dev)
endif()
if(CONEY_TESTS)
  coney_find_boost(context)
  coney_find_package(CLI11 2.1 libcli11-dev)
  coney_find_package(GTest 1.12 libgtest-dev)
  if(GTest_FOUND AND NOT TARGET GTest::gmock)
    coney_lacks("GoogleMock 1.12 or later" "" libgmock-dev)
  endif()
  coney_find_module(libqpid-proton 0.37 libqpid-proton11-dev)
  if(TARGET PkgConfig::libqpid-proton AND NOT EXISTS "${libqpid-proton_INCLUDE_DIRS}")
    # Debian's file for pkg-config names a folder that does not exist.
    set_target_properties(PkgConfig::libqpid-proton PROPERTIES INTERFACE_INCLUDE_DIRECTORIES "")
  endif()
endif()
if(CONEY_DASHBOARD)
  include(${PROJECT_SOURCE_DIR}/mgmt-ui/web/find_node.cmake)
endif()

get_property(lacks GLOBAL PROPERTY coney_lacks)
if(lacks)
  list(JOIN lacks "\n" lacks)
  message(FATAL_ERROR "Coney cannot be built, because it needs:\n${lacks}\n"
    "On Debian and Ubuntu, `./dev build` installs these packages. "
    "-DCONEY_TESTS=OFF, -DCONEY_MIMALLOC=OFF and -DCONEY_DASHBOARD=OFF each need less.")
endif()
