# `cmake --install build/release` and the files of a release (packaging/release.py).
include(GNUInstallDirs)

if(NOT TARGET coney)
  return()
endif()

install(TARGETS coney RUNTIME DESTINATION ${CMAKE_INSTALL_BINDIR})
if(TARGET coney-bench)
  install(TARGETS coney-bench RUNTIME DESTINATION ${CMAKE_INSTALL_BINDIR})
endif()
if(TARGET coneyctl)
  install(TARGETS coneyctl RUNTIME DESTINATION ${CMAKE_INSTALL_BINDIR})
  # RabbitMQ's own are in sbin, which comes first.
  foreach(name ${coneyctl_names})
    install(FILES ${CMAKE_RUNTIME_OUTPUT_DIRECTORY}/${name} DESTINATION ${CMAKE_INSTALL_BINDIR})
  endforeach()
  install(FILES packaging/coneyctl.bash
          DESTINATION ${CMAKE_INSTALL_DATAROOTDIR}/bash-completion/completions RENAME coneyctl)
endif()
install(FILES packaging/coney.conf DESTINATION /etc/coney)
install(FILES packaging/coney.logrotate DESTINATION /etc/logrotate.d RENAME coney)
install(FILES packaging/coney.service DESTINATION /lib/systemd/system)

# The manual keeps the repository's layout, so that its relative links work. The list has the files
# outside docs/ that it links to.
set(coney_doc_dir ${CMAKE_INSTALL_DATAROOTDIR}/doc/coney)
install(DIRECTORY docs DESTINATION ${coney_doc_dir})
foreach(file
    README.md CHANGELOG.md CONTRIBUTING.md LICENSE NOTICE SECURITY.md packaging/alerts.yml
    amqp/README.md broker/README.md broker/protocols/amqp10/README.md
    conformance/README.md conformance/expected_failures.toml mgmt-ui/README.md
    persistence/README.md persistence/FORMAT.md protocols/README.md
    tests/README.md tests/bench/README.md tests/sim/README.md)
  get_filename_component(directory ${file} DIRECTORY)
  install(FILES ${file} DESTINATION ${coney_doc_dir}/${directory})
endforeach()
install(FILES LICENSE DESTINATION ${coney_doc_dir} RENAME copyright)

find_program(GZIP gzip REQUIRED)
add_custom_command(
  OUTPUT ${PROJECT_BINARY_DIR}/coney.1.gz
  COMMAND ${GZIP} -9nc ${PROJECT_SOURCE_DIR}/packaging/coney.1 > ${PROJECT_BINARY_DIR}/coney.1.gz
  DEPENDS ${PROJECT_SOURCE_DIR}/packaging/coney.1
  VERBATIM)
add_custom_target(manual DEPENDS ${PROJECT_BINARY_DIR}/coney.1.gz)
add_dependencies(coney manual)
install(FILES ${PROJECT_BINARY_DIR}/coney.1.gz DESTINATION ${CMAKE_INSTALL_MANDIR}/man1)

# The package takes what is built; building all, tests included, is not its business.
set(CMAKE_SKIP_INSTALL_ALL_DEPENDENCY ON)
