# The toolchain of the presets that need Clang. It takes the first of these versions that is installed, and
# otherwise the system's `clang`. `./dev` reads the list too, and installs the first one that the system offers.
set(coney_clang_versions 22 23 24)
list(TRANSFORM coney_clang_versions PREPEND clang- OUTPUT_VARIABLE c_names)
list(TRANSFORM coney_clang_versions PREPEND clang++- OUTPUT_VARIABLE cxx_names)
find_program(CMAKE_C_COMPILER NAMES ${c_names} clang REQUIRED)
find_program(CMAKE_CXX_COMPILER NAMES ${cxx_names} clang++ REQUIRED)

# Clang would take Debian's libstdc++, which lacks parts of C++23. It gets that of the `g++` on the PATH instead.
if(NOT coney_gcc_folder)
  execute_process(COMMAND g++ -print-libgcc-file-name OUTPUT_VARIABLE coney_gcc_folder COMMAND_ERROR_IS_FATAL ANY)
  cmake_path(GET coney_gcc_folder PARENT_PATH coney_gcc_folder)
  cmake_path(NORMAL_PATH coney_gcc_folder)
  execute_process(COMMAND g++ -print-file-name=libstdc++.so OUTPUT_VARIABLE coney_runtime
    OUTPUT_STRIP_TRAILING_WHITESPACE)
  file(REAL_PATH ${coney_runtime} coney_runtime)
  cmake_path(GET coney_runtime PARENT_PATH coney_runtime)
  set(CMAKE_EXE_LINKER_FLAGS_INIT -Wl,-rpath,${coney_runtime})
endif()
set(CMAKE_C_FLAGS_INIT --gcc-install-dir=${coney_gcc_folder})
set(CMAKE_CXX_FLAGS_INIT --gcc-install-dir=${coney_gcc_folder})
