# Profile-guided optimisation; see "The optimised build" in CONTRIBUTING.md.
#
# Only the libraries that messages pass through take part. The management is compiled as usual, because the
# compiler would make code that the training has not run small instead of fast.
set(CONEY_PROFILE_FLAGS "" CACHE STRING "The compiler's flags for collecting or using a profile")
separate_arguments(flags UNIX_COMMAND "${CONEY_PROFILE_FLAGS}")
foreach(library coney_amqp coney_protocols coney_persistence coney_broker)
  target_compile_options(${library} PRIVATE ${flags})
  target_link_options(${library} INTERFACE ${flags})
endforeach()
